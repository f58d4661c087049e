// Moves the keyboard focus within a message list.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ShownMessage } from '../../model/contract/messages';

// Lets the arrow keys move the focus between messages. `active` identifies the message that has the focus or
// had it last, by its `data-key` attribute. The other messages keep their toolbars and reactions out of the
// tab order.
export function useArrowNavigation(scroller: { readonly current: HTMLElement | null }) {
  const [active, setActive] = useState<string | null>(null);
  const keys = (event: KeyboardEvent): void => {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const target = event.target instanceof Element ? event.target.closest('[data-key]') : null;
    const onLog = event.target === scroller.current;
    // The arrow keys also work when a link or button inside a message has the focus, as it does after
    // Shift-Tab from the composer. On the "Show more" button and in code blocks they scroll instead.
    const onMessage =
      target !== null && event.target instanceof Element && !event.target.matches('.fold-button, pre');
    if (step === undefined || event.altKey || event.ctrlKey || event.metaKey || (!onLog && !onMessage))
      return;
    const all = [...(scroller.current?.querySelectorAll<HTMLElement>('[data-key]') ?? [])];
    const next = onLog ? all.at(-1) : all[all.findIndex((element) => element === target) + step];
    if (next === undefined) return;
    event.preventDefault();
    next.focus();
    next.scrollIntoView({ block: 'nearest' });
  };
  const focused = (event: FocusEvent): void => {
    const message = event.target instanceof Element ? event.target.closest<HTMLElement>('[data-key]') : null;
    setActive(message?.dataset['key'] ?? null);
  };
  return { active, keys, focused };
}

// Moves the focus to a neighboring message when the focused message is deleted.
export function useFocusAfterDelete(
  active: string | null,
  messages: readonly ShownMessage[],
  scroller: { readonly current: HTMLElement | null },
): void {
  const before = useRef<readonly ShownMessage[]>([]);
  useLayoutEffect(() => {
    const old = before.current;
    before.current = messages;
    const remaining = new Set(messages.map((message) => message.key));
    if (
      active === null ||
      remaining.has(active) ||
      (document.activeElement !== null && document.activeElement !== document.body)
    )
      return;
    const at = old.findIndex((message) => message.key === active);
    if (at < 0) return;
    const neighbor = [...old.slice(at + 1), ...old.slice(0, at).reverse()].find((message) =>
      remaining.has(message.key),
    );
    const element =
      neighbor && scroller.current?.querySelector<HTMLElement>(`[data-key="${CSS.escape(neighbor.key)}"]`);
    (element ?? scroller.current)?.focus({ preventScroll: true });
  }, [messages]);
}
