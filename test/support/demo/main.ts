/** `make demo`: runs on the lab if this machine can start one, and otherwise, or with SIMULATE=1, on the simulated cluster. */
import { lab } from '../runner/machine.ts'

const { SIMULATE, BGP } = process.env
const isRequested = SIMULATE === '1'
const lack = isRequested ? undefined : await lab()

if (isRequested || lack !== undefined) {
  if (lack !== undefined) console.log(`The demo on real Kubernetes needs ${lack}.`)
  if (BGP) console.log('BGP=1 works only on real Kubernetes. This demo shows layer 2.')
  await import('./simulated.ts')
} else if (BGP) await import('./lab-bgp.ts')
else await import('./lab.ts')
