/**
 * The termination message: the kubelet copies this file into the status of the pod, where the plugin reads it. More users can
 * read a pod than its log, so the message has only known causes, and no values of flags or files.
 */
import { writeFileSync } from 'node:fs'
import { limitMessage } from '../../core/event-message.ts'
import { formatAdvice } from '../../core/reasons/advice.ts'
import type { Advice } from '../../core/reasons/advice.ts'

/** Default of `terminationMessagePath`. */
const FILE = '/dev/termination-log'

export function leaveTerminationMessage(advice: Advice, file = FILE): void {
  try {
    writeFileSync(file, limitMessage(formatAdvice(advice)), { flag: 'r+' })
  } catch {
    // The file exists only in a pod. The log has the cause, too.
  }
}

/** Leaves a message if an error that ends the program has a known cause. */
export function explainCrash(error: unknown, file = FILE): void {
  const advice = error instanceof Error ? findCause(error) : undefined
  if (advice) leaveTerminationMessage(advice, file)
}

/** Calls `explainCrash` for each error that is not caught. */
export function explainCrashes(file = FILE): void {
  process.on('uncaughtExceptionMonitor', (error) => explainCrash(error, file))
}

interface SystemError extends NodeJS.ErrnoException {
  readonly address?: string
  readonly port?: number
}

function findCause({
  code,
  syscall,
  address,
  port,
  path,
  message,
}: SystemError): Advice | undefined {
  const isBind = syscall === 'listen' || syscall === 'bind'
  if (isBind && code === 'EADDRINUSE') {
    return {
      text: `port ${port} on ${address} is in use`,
      remedy: 'stop the program that has this port on the node (ss -lntup), or set another port',
    }
  }
  if (isBind && code === 'EADDRNOTAVAIL') {
    return {
      text: `no interface has the address ${address}`,
      remedy: 'correct the address of the node (--node-ip of the kubelet), and delete the pod',
    }
  }
  if (message === 'socket(AF_PACKET): EPERM') {
    return {
      text: 'the container may not open a packet socket',
      remedy: 'run it as root with the capability NET_RAW, as the manifest does',
    }
  }
  if (code === 'ERR_WORKER_INIT_FAILED') {
    return {
      text: 'a thread could not start',
      remedy: 'raise the limits of the pod for processes (podPidsLimit) and open files',
    }
  }
  if (code !== undefined && path !== undefined) {
    return { text: `cannot read ${path} (${code})`, remedy: 'check the volumes of the pod' }
  }
  return undefined
}

/** `problems`: of flags and mounted files. */
export const explainInvalidOptions = (problems: readonly string[]): Advice => ({
  text: problems.map(removeValue).join('; '),
  remedy: 'correct this; the log of the container has the details (kubectl logs --previous)',
})

/** Cuts a problem where it begins to quote its input: a variable may come from a Secret. */
function removeValue(problem: string): string {
  const named = problem
    .replace(/^unknown argument "(--?[\w-]+)/, 'unknown argument $1"')
    .replace(/ such as "(\w+)"/, ' such as $1')
  const [start = ''] = named.split(/, got |["'\n]/)
  return start.replace(/[:\s]+$/, '')
}
