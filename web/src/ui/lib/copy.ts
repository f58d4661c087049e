// Puts text on the clipboard. Browsers have navigator.clipboard on HTTPS and localhost only; elsewhere, as on http://chat.example.org,
// a selection is copied as the reader would. False: the browser allows neither.

export async function copyText(text: string): Promise<boolean> {
  const clipboard = (navigator as Partial<Navigator>).clipboard;
  if (clipboard !== undefined) {
    try {
      await clipboard.writeText(text);
      return true;
    } catch {
      // Not permitted: perhaps the other way is.
    }
  }
  return copySelection(text);
}

function copySelection(text: string): boolean {
  const before = document.activeElement;
  const box = document.createElement('textarea');
  box.value = text;
  box.readOnly = true;                           // no keyboard on a phone
  box.className = 'vh';
  (document.querySelector('dialog[open]') ?? document.body).append(box); // nothing behind a dialog can be selected
  box.select();
  try {
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- the one way without HTTPS
    return document.execCommand('copy');
  } finally {
    box.remove();
    if (before instanceof HTMLElement) before.focus({ preventScroll: true });
  }
}
