/** Release notes: how to install and verify the release, then the section of the changelog. */
import { changelogSection } from './changelog.ts'
import type { ReleasedChart } from './chart.ts'
import type { ReleasedImage } from './image.ts'
import type { ReleaseRequest } from './request.ts'
import { SIGNATURE } from './signatures.ts'
import type { Signer } from './signatures.ts'

interface Artifacts {
  readonly image: ReleasedImage
  readonly charts: readonly ReleasedChart[]
  readonly signer: Signer | undefined
}

const verification = ({ image, charts, signer }: Artifacts): string =>
  signer === undefined
    ? ''
    : `## Verify

The signature of \`SHA256SUMS\` covers all files; image and charts have their own. These commands need cosign 3.

\`\`\`sh
cosign verify-blob ${signer.verify.join(' ')} --bundle=${SIGNATURE} SHA256SUMS
sha256sum --check --ignore-missing SHA256SUMS
${[image, ...charts].map(({ name }) => `cosign verify ${signer.verify.join(' ')} ${name}`).join('\n')}
\`\`\`

`

export const releaseNotes = (
  changelog: string,
  { version, registry, url }: ReleaseRequest,
  artifacts: Artifacts,
): string => `# Bellwether ${version}

## Install

If the cluster runs MetalLB, install the plugin instead, and run \`kubectl bellwether preflight\`.

\`\`\`sh
kubectl apply -f ${url === undefined ? '' : `${url}/`}bellwether-full.yaml
\`\`\`

or use Helm:

\`\`\`sh
kubectl create namespace metallb-system
kubectl label namespace metallb-system pod-security.kubernetes.io/enforce=privileged
helm install bellwether oci://${registry}/charts/bellwether --version ${version} -n metallb-system --set connectionForwarding=true,speaker.releaseCordoned=true,deadNodes=protect
\`\`\`

${verification(artifacts)}| artifact | digest |
| --- | --- |
${[artifacts.image, ...artifacts.charts].map(({ name, digest }) => `| \`${name}\` | \`${digest}\` |`).join('\n')}

To build this image again, give \`make release\` its base image: \`BASE=${artifacts.image.base}\`.

## Changes

${changelogSection(changelog, version)}
`
