// The keyboard shortcuts that work everywhere in the chat.
import type { ConversationRow } from '../model/contract/app';
import { isComposingInput, isLetter, isQuestionMark, isTextInput } from './controls/keyboard';
import type { View } from './state/view_state';
import { nextUnread } from './sidebar/sections';

function isTyping(target: EventTarget | null): boolean {
  return (
    target instanceof HTMLElement &&
    (target.isContentEditable || target.matches('input:not([type=checkbox], [type=radio]), textarea, select'))
  );
}

function focusComposer(): void {
  const find = (selector: string) => document.querySelector<HTMLElement>(selector);
  (find('.thread-panel .composer textarea') ?? find('.composer textarea'))?.focus();
}

// Escape closes the cluster view or the thread. If neither is open, it jumps to the newest message and
// focuses the composer.
function escape(view: View): void {
  if (document.querySelector('dialog:modal') !== null) return;
  // No dialog is on screen, but the user may have requested a dialog whose code is still being downloaded.
  // Cancel that request, so that the dialog does not open later.
  if ((view.dialog.peek() ?? view.profileCard.peek()) !== null) {
    view.dialog.value = null;
    view.profileCard.value = null;
    return;
  }
  if (view.clusterShown.peek()) {
    view.toggleCluster(false);
    return;
  }
  if (view.thread.peek() !== null) {
    view.closeThread();
    view.composerFocus.value += 1;
    return;
  }
  document.querySelector<HTMLButtonElement>('.to-newest')?.click();
  focusComposer();
}

// Returns the conversations in the sidebar's order. The sidebar records its order in `sidebarOrder` when it
// renders its list. A narrow window does not always render that list, so `sidebarOrder` may lack some
// conversations. Those come last.
function conversationsInSidebarOrder(view: View): ConversationRow[] {
  const places = new Map(view.sidebarOrder.peek().map((key, place) => [key, place]));
  const placeOf = (row: ConversationRow): number => places.get(row.key) ?? places.size;
  return [...view.app.conversations.peek()].sort((a, b) => placeOf(a) - placeOf(b));
}

function stepUnread(view: View, step: 1 | -1): void {
  const rows = conversationsInSidebarOrder(view);
  const row = nextUnread(
    rows,
    rows.findIndex((candidate) => view.isOpen(candidate)),
    step,
  );
  if (row === null) view.showToast('No unread messages.');
  else view.openRow(row);
}

export function handleKey(view: View, event: KeyboardEvent): void {
  const modal = document.querySelector('dialog:modal') !== null;
  if ((event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey && isLetter(event, 'k')) {
    event.preventDefault();
    view.dialog.value = view.dialog.peek() === 'switcher' ? null : 'switcher';
  } else if ((event.ctrlKey || event.metaKey) && !event.altKey && event.shiftKey && isLetter(event, 'f')) {
    event.preventDefault();
    view.showSearch();
  } else if ((event.ctrlKey || event.metaKey) && !event.altKey && event.shiftKey && isLetter(event, 'm')) {
    event.preventDefault();
    view.openScreen('activity');
  } else if (
    event.altKey &&
    event.shiftKey &&
    (event.key === 'ArrowUp' || event.key === 'ArrowDown') &&
    !modal
  ) {
    event.preventDefault();
    stepUnread(view, event.key === 'ArrowUp' ? -1 : 1);
  } else if (event.key === 'Escape' && !event.defaultPrevented && !isComposingInput(event)) {
    escape(view);
  } else if (isQuestionMark(event) && !modal && !isTyping(event.target)) {
    event.preventDefault();
    view.dialog.value = 'help';
  } else if (!modal && !isTyping(event.target) && isTextInput(event)) {
    // Move the focus to the composer, so that the browser inserts the typed character there.
    focusComposer();
  }
}
