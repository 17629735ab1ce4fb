/** Why a live node should not own an address, by code, with the text for users. */
export const SERVING_PROBLEMS = {
  kubeProxy: 'kube-proxy does not work, or reaches no pods',
  removal: 'an autoscaler is about to remove the node',
  apiServer: 'its speaker has lost the API server',
  notForwarded: 'kube-proxy has no rules for the address, or does not reach its pods',
  otherNetwork: 'not in the network of the address',
  onOtherNode: 'another node has the address on an interface',
} as const

export type ServingProblem = keyof typeof SERVING_PROBLEMS
/** Those that concern all addresses. */
export type NodeProblem = Extract<ServingProblem, 'kubeProxy' | 'removal' | 'apiServer'>
