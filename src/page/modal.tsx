/** Modal dialog. Escape and a click on the backdrop close it, and the focus returns to where it was. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'

interface Props {
  /** The element with the id `ID-title` names the dialog. */
  readonly id: string
  readonly onClose: () => void
  /** Must cover the dialog, so that only events on the backdrop have the dialog as their target. */
  readonly children: ComponentChildren
}

export function Modal({ id, onClose, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null)
  // A selection of text that begins or ends on the backdrop is a click on it, too.
  const isOnBackdrop = useRef(false)
  useLayoutEffect(() => {
    const element = dialog.current
    const opener = document.activeElement as HTMLElement | null
    const region = opener?.closest('form, section')
    element?.showModal()
    return () => {
      element?.close()
      if (document.activeElement === opener) return
      // A search result is hidden until its field has the focus, and a report can remove a link.
      region?.querySelector<HTMLElement>('input, a, button')?.focus({ preventScroll: true })
      opener?.focus({ preventScroll: true })
    }
  }, [])
  return (
    <dialog
      id={id}
      ref={dialog}
      aria-labelledby={`${id}-title`}
      onCancel={(event) => (event.preventDefault(), onClose())}
      onPointerDown={({ target }) => (isOnBackdrop.current = target === dialog.current)}
      onPointerUp={({ target }) => (isOnBackdrop.current &&= target === dialog.current)}
      onClick={({ target }) => isOnBackdrop.current && target === dialog.current && onClose()}
    >
      {children}
    </dialog>
  )
}
