/** Names and addresses of the nodes, by their numbers. */

export const ipv4 = (network: string, i: number): string => `${network}.${i >> 8}.${i & 255}`
export const nodeName = (i: number): string => `w${i}`
export const nodeAddress = (i: number): string => ipv4('10.0', i + 1)
/** Node of the measured speaker. */
export const SELF = nodeName(0)
