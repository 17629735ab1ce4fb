/**
 * The passages in which the README of a release differs from that of a branch. Other pages mark theirs with comments
 * (pages.ts), but many people read the README as raw text, where these would show a second way to install.
 */
const sh = (...lines: readonly string[]) => ['```sh', ...lines, '```'].join('\n')

/** No pattern matches the result, because `make release` also converts the README of a tag. */
const PASSAGES: readonly (readonly [branch: RegExp, release: string])[] = [
  [/^No image is published yet[^]*?^```$/m, sh('kubectl apply -f {url}/bellwether-full.yaml')],
  [
    /^Put unused addresses/m,
    [
      'Download the examples:',
      sh(
        'mkdir bellwether && cd bellwether',
        'curl -fsSL {url}/bellwether-files.tar.gz | tar -xzf -',
      ),
      'Then put unused addresses',
    ].join('\n\n'),
  ],
  [
    /^make plugin .*/m,
    [
      'curl -fsSL {url}/kubectl-bellwether_linux_amd64.tar.gz | tar -xzf -   # or linux_arm64, darwin_arm64',
      'sudo install kubectl-bellwether/kubectl* /usr/local/bin               # as root, omit sudo',
    ].join('\n'),
  ],
  [/published images or /, ''],
]

/** Returns the README with the passages of a release, which still have their placeholders. */
export const releaseReadme = (text: string): string =>
  PASSAGES.reduce((page, [branch, release]) => page.replace(branch, release), text)
