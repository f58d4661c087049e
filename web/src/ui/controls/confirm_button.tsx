// Buttons that open a dialog before they act.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { ConfirmDialog, type ConfirmProps } from './dialog';
import { SmallButton } from './form_controls';

// A button that opens the dialog which `children` renders.
export function DialogButton({
  label,
  children,
}: {
  readonly label: string;
  readonly children: (close: () => void) => ComponentChildren;
}) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <SmallButton click={() => setOpen(true)}>{label}</SmallButton>
      {isOpen && children(() => setOpen(false))}
    </>
  );
}

export function ConfirmButton({
  label,
  ...question
}: Omit<ConfirmProps, 'close'> & { readonly label: string }) {
  return (
    <DialogButton label={label}>{(close) => <ConfirmDialog {...question} close={close} />}</DialogButton>
  );
}
