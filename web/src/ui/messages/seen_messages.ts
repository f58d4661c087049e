// Connects a message list to its SeenWatcher, which detects the messages that the user has seen on screen.
import { useEffect, useRef } from 'preact/hooks';
import type { ShownMessage, Timeline } from '../../model/contract/messages';
import { useView } from '../state/view_state';
import { SeenWatcher } from './seen_watcher';

// Reports the unread messages on screen to the timeline as seen.
export function useSeen(
  timeline: Timeline,
  scroller: { readonly current: HTMLElement | null },
  messages: readonly ShownMessage[],
): void {
  const watcher = useRef<SeenWatcher | null>(null);
  // When one of the next three values changes, the effects below report the visible messages again. That is
  // needed when marking as read is switched on, when the first load ends, and when the pause after a jump
  // ends.
  const isMarkReadOn = useView().app.settings.markRead.value;
  const isLoaded = timeline.loading.value !== 'first';
  const isPaused = timeline.isReadingPaused.value;
  // When the window regains the focus, put the "New messages" divider above the messages that arrived meanwhile, if the
  // user had seen all earlier ones. This listener must be added before the focus listener of the SeenWatcher below,
  // because that listener marks the visible messages as seen.
  useEffect(() => {
    const lifetime = new AbortController();
    const { signal } = lifetime;
    let hadSeenAll = false;
    window.addEventListener(
      'blur',
      () => {
        const { above, shown, below } = timeline.unseen.peek();
        hadSeenAll = above + shown.size + below === 0;
      },
      { signal },
    );
    window.addEventListener(
      'focus',
      () => {
        if (hadSeenAll && !timeline.isReadingPaused.peek() && timeline.unseen.peek().shown.size > 0)
          void timeline.jumpToFirstUnread();
      },
      { signal },
    );
    return () => {
      lifetime.abort();
    };
  }, [timeline]);
  useEffect(() => {
    if (scroller.current === null) return;
    const created = new SeenWatcher(scroller.current, (ids) => {
      timeline.markSeen(ids);
    });
    watcher.current = created;
    return () => {
      created.stop();
      watcher.current = null;
    };
  }, [timeline, scroller, isMarkReadOn, isLoaded, isPaused]);
  useEffect(() => {
    const unread = new Map<string, bigint>();
    for (const message of messages)
      if ((message.unread || message.unreadActivity) && message.id !== undefined)
        unread.set(message.key, message.id);
    const elements = new Map<Element, bigint>();
    if (unread.size > 0) {
      for (const element of scroller.current?.querySelectorAll<HTMLElement>('[data-key]') ?? []) {
        const id = unread.get(element.dataset['key'] ?? '');
        if (id !== undefined) elements.set(element, id);
      }
    }
    watcher.current?.watch(elements);
  }, [messages, scroller, isMarkReadOn, isLoaded, isPaused]);
}
