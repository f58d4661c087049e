// Changes the text in the composer's textarea.

// Replaces a range as if the user had typed the text, so that the browser's Undo can revert the change.
export function replaceRange(box: HTMLTextAreaElement, text: string, start: number, end: number): void {
  box.focus();
  box.setSelectionRange(start, end);
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- No other function records an undo step.
  if (document.activeElement === box && document.execCommand('insertText', false, text)) return;
  box.setRangeText(text, start, end, 'end');
  box.dispatchEvent(new Event('input', { bubbles: true }));
}

export const replaceSelection = (box: HTMLTextAreaElement, text: string): void =>
  replaceRange(box, text, box.selectionStart, box.selectionEnd);
