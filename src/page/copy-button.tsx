/** Button that copies a text. Browsers offer the clipboard only to HTTPS and localhost: elsewhere, there is none. */
import { useState } from 'preact/hooks'

interface Props {
  readonly label: string
  readonly text: string
}

export function CopyButton({ label, text }: Props) {
  const [result, setResult] = useState<string>()
  if (!isSecureContext) return null
  const copy = () =>
    navigator.clipboard.writeText(text).then(
      () => setResult('Copied'),
      () => setResult('Not allowed'),
    )
  return (
    <button
      class="copy"
      type="button"
      aria-live="polite"
      onClick={() => void copy()}
      onBlur={() => setResult(undefined)}
    >
      {result ?? label}
    </button>
  )
}
