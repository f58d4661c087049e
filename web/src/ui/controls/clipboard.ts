// Copies text to the clipboard, and returns false if the browser does not allow it. navigator.clipboard
// exists only on HTTPS and localhost. Elsewhere the text is put in a hidden field, selected and copied.

export async function copyText(text: string): Promise<boolean> {
  const clipboard = (navigator as Partial<Navigator>).clipboard;
  if (clipboard !== undefined) {
    try {
      await clipboard.writeText(text);
      return true;
    } catch {
      // Permission was denied. Copying a selection may still work.
    }
  }
  return copySelection(text);
}

function copySelection(text: string): boolean {
  const before = document.activeElement;
  const box = document.createElement('textarea');
  box.value = text;
  box.readOnly = true; // Keeps a phone's keyboard from opening.
  box.className = 'visually-hidden';
  // Put the field inside the topmost modal dialog if one is open, because elements behind that dialog cannot
  // be selected. A dialog that opens from another dialog comes later in the document.
  ([...document.querySelectorAll('dialog:modal')].at(-1) ?? document.body).append(box);
  box.select();
  try {
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- There is no alternative without HTTPS.
    return document.execCommand('copy');
  } finally {
    box.remove();
    if (before instanceof HTMLElement) before.focus({ preventScroll: true });
  }
}
