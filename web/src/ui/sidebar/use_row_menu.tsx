// Opens a conversation's context menu on a right click, a long press, the keyboard's menu key or a click on the
// row's "more" button.
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ConversationRow } from '../../model/contract/app';
import { lazyComponent } from '../state/on_demand';
import { useTeam } from '../state/team_context';

const RowMenu = lazyComponent(async () => (await import('./row_menu')).RowMenu);

const kLongPress_ms = 450;

// Returns `handlers`, the event handlers for the element that contains the rows. Also returns `menu`, which
// is defined while a row's menu is open.
export function useRowMenu(rows: readonly ConversationRow[]) {
  const { isAvailable } = useTeam().activity;
  const [opened, setOpened] = useState<{ readonly id: bigint; readonly near: DOMRect }>();
  const timer = useRef(0);
  const wasLongPress = useRef(false);
  const cancelPress = (): void => clearTimeout(timer.current);
  useEffect(() => cancelPress, []);
  // Returns false if the event's target has no menu.
  const open = ({ target, clientX, clientY }: MouseEvent): boolean => {
    const element = target instanceof Element ? target.closest<HTMLElement>('[data-conversation]') : null;
    if (!element || !isAvailable.peek()) return false;
    // The position of an event from the keyboard may lie outside the row.
    const box = element.getBoundingClientRect();
    const near = clientY >= box.top && clientY <= box.bottom ? new DOMRect(clientX, clientY) : box;
    setOpened({ id: BigInt(element.dataset['conversation'] ?? 0), near });
    return true;
  };
  const handlers = {
    onClick: (event: MouseEvent) => {
      if (event.target instanceof Element && event.target.closest('.row-more')) open(event);
    },
    // A right click with Shift held down opens the browser's own menu.
    onContextMenu: (event: MouseEvent) => {
      cancelPress();
      if (!(event.shiftKey && event.button === 2) && open(event)) event.preventDefault();
    },
    // iOS sends no contextmenu event for a long press, so the press is timed here. Scrolling cancels it.
    onPointerDown: (event: PointerEvent) => {
      cancelPress();
      wasLongPress.current = false;
      if (event.pointerType !== 'mouse')
        timer.current = window.setTimeout(() => (wasLongPress.current = open(event)), kLongPress_ms);
    },
    onPointerUp: cancelPress,
    onPointerCancel: cancelPress,
    // Lifting the finger after a long press must not click the row or the menu.
    onTouchEnd: (event: TouchEvent) => {
      if (wasLongPress.current && event.cancelable) event.preventDefault();
    },
  };
  const row = opened && rows.find(({ id }) => id === opened.id);
  return { handlers, menu: row && <RowMenu {...opened} row={row} close={() => setOpened(undefined)} /> };
}
