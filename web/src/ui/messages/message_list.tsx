// The scrolling list of a conversation's messages. It follows new messages while it is scrolled to the end,
// and loads more messages near either end.
import { useSignalEffect } from '@preact/signals';
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { ShownMessage, Timeline } from '../../model/contract/messages';
import type { Room } from '../../model/contract/team';
import { Avatar } from '../controls/avatar';
import { AddPeopleButton } from '../rooms/room_members';
import { exactNow } from '../state/clock';
import { useView } from '../state/view_state';
import { isUnsent } from '../text/labels';
import { JumpButtons, type JumpTarget, type ScrollState } from './jump_buttons';
import { Message } from './message';
import type { MessageActions } from './message_actions';
import { rowsOf, type Row } from './message_grouping';
import type { ConversationRules } from './message_permissions';
import { ScrollController } from './scroll_controller';
import { SeenWatcher } from './seen_watcher';

const kLoadAhead = 1.5; // More messages are loaded within this many viewport heights of an end.
const kQuietAfterLoad_ms = 600;
const kAway_px = 240; // Beyond this distance from the end, the "Newest" button appears.

export interface MessageListProps {
  readonly timeline: Timeline;
  readonly room: Room | undefined;
  readonly actions: MessageActions;
  readonly rules: ConversationRules;
}

// Whether screen readers should announce added messages. They should not announce the messages that are
// loaded while scrolling.
function useAnnounced(timeline: Timeline): boolean {
  const loading = timeline.loading.value !== null;
  const [quiet, setQuiet] = useState(true);
  useEffect(() => {
    if (loading) {
      setQuiet(true);
      return;
    }
    const timer = setTimeout(() => setQuiet(false), kQuietAfterLoad_ms);
    return () => {
      clearTimeout(timer);
    };
  }, [loading]);
  return !loading && !quiet;
}

function useLoading(timeline: Timeline, scroller: { readonly current: HTMLElement | null }): () => void {
  return useCallback(() => {
    const box = scroller.current;
    if (box === null || timeline.loading.peek() !== null) return;
    const ahead = box.clientHeight * kLoadAhead;
    if (timeline.hasOlder.peek() && box.scrollTop < ahead) void timeline.loadOlder();
    else if (timeline.hasNewer.peek() && box.scrollHeight - box.clientHeight - box.scrollTop < ahead)
      void timeline.loadNewer();
  }, [timeline, scroller]);
}

// Reports the unread messages on screen to the timeline as seen.
function useSeen(
  timeline: Timeline,
  scroller: { readonly current: HTMLElement | null },
  messages: readonly ShownMessage[],
): void {
  const watcher = useRef<SeenWatcher | null>(null);
  // When this setting is switched on, the visible messages are reported again.
  const isMarkReadOn = useView().app.settings.markRead.value;
  const isLoaded = timeline.loading.value !== 'first'; // They are also reported again after the first load.
  // When the window regains the focus, put the "New messages" divider above the messages that arrived
  // meanwhile. This listener is added before the watcher's, which marks those messages as seen.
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
        if (hadSeenAll && timeline.unseen.peek().shown.size > 0) void timeline.jumpToFirstUnread();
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
  }, [timeline, scroller, isMarkReadOn, isLoaded]);
  useEffect(() => {
    const unread = new Map<string, bigint>();
    for (const message of messages)
      if (message.unread && message.id !== undefined) unread.set(message.key, message.id);
    const elements = new Map<Element, bigint>();
    if (unread.size > 0) {
      for (const element of scroller.current?.querySelectorAll<HTMLElement>('[data-key]') ?? []) {
        const id = unread.get(element.dataset['key'] ?? '');
        if (id !== undefined) elements.set(element, id);
      }
    }
    watcher.current?.watch(elements);
  }, [messages, scroller, isMarkReadOn, isLoaded]);
}

// Lets the arrow keys move the focus between messages. Only the focused message's buttons are in the tab
// order.
function useArrowNavigation(scroller: { readonly current: HTMLElement | null }) {
  const [active, setActive] = useState<string | null>(null);
  const keys = (event: KeyboardEvent): void => {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const target = event.target instanceof Element ? event.target.closest('[data-key]') : null;
    const onLog = event.target === scroller.current;
    // The arrows also work from a link or button inside a message, where Shift-Tab from the composer lands.
    // On the "Show more" button and in code blocks they scroll instead.
    const onMessage =
      target !== null && event.target instanceof Element && !event.target.matches('.fold, pre');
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
function useFocusAfterDelete(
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

function RowView({
  row,
  timeline,
  active,
  actions,
  rules,
}: MessageListProps & { readonly row: Row; readonly active: string | null }) {
  switch (row.kind) {
    case 'day':
      return (
        <div class="day" role="separator" aria-label={row.label}>
          <span>{row.label}</span>
        </div>
      );
    case 'new':
      return (
        <div class="unread-divider" role="separator" aria-label="New messages">
          <span>New messages</span>
        </div>
      );
    case 'message':
      return (
        <Message
          message={row.message}
          sender={row.message.mine ? 'You' : (row.message.sender ?? timeline.peer.value)}
          rules={rules}
          beginsGroup={row.beginsGroup}
          endsGroup={row.endsGroup}
          active={active === row.key}
          actions={actions}
        />
      );
  }
}

function ListStart({ timeline, room }: MessageListProps) {
  const { isSelf } = useView();
  const loading = timeline.loading.value;
  const error = timeline.error.value;
  if (error !== null && timeline.messages.value.length === 0)
    return (
      <div class="log-start" role="status">
        {error}
      </div>
    );
  if (loading === 'first') return <div class="log-edge">Loading…</div>;
  if (timeline.hasOlder.value)
    return <div class="log-edge">{error ?? (loading === 'older' ? 'Loading older messages…' : '')}</div>;
  const peer = timeline.peer.value;
  return (
    <div class="log-start">
      <Avatar name={peer} id={timeline.peerId.value} size={56} gone={timeline.peerGone.value} room={room} />
      {room ? (
        <>
          {room.hidesPast ? 'You can see messages sent since you joined' : 'This is the beginning of'}{' '}
          <bdi>{peer}</bdi>.<AddPeopleButton room={room} />
        </>
      ) : isSelf(peer) ? (
        'Only you can see what you write here.'
      ) : (
        `This is the beginning of your conversation with ${peer}.`
      )}
    </div>
  );
}

// Shows below the last message how many messages are unsent. Its space is always reserved and its text
// appears only after a second, so a quick send moves nothing.
function UnsentCount({ messages }: { readonly messages: readonly ShownMessage[] }) {
  const waiting = messages.filter(isUnsent);
  return (
    <div class="waiting">
      {waiting[0] !== undefined && (
        <span key={waiting[0].key}>
          {waiting.length === 1 ? 'Not sent yet' : `${String(waiting.length)} messages not sent yet`}
        </span>
      )}
    </div>
  );
}

// Sets the initial scroll position and preserves it across renders. Returns a function that scrolls to the
// newest or the first unread message.
function useScrollPosition(
  timeline: Timeline,
  controller: ScrollController,
  scroller: { readonly current: HTMLElement | null },
): (target: JumpTarget) => void {
  const isPlaced = useRef(false);
  const newestKey = useRef<string | null>(null);
  const target = useRef<JumpTarget | null>(null);
  const [, rerender] = useState(0);
  useLayoutEffect(() => {
    const messages = timeline.messages.peek();
    const last = messages.at(-1);
    const isJustSent =
      last !== undefined &&
      last.key !== newestKey.current &&
      last.mine &&
      last.id === undefined &&
      !timeline.hasNewer.peek();
    // The initial position is not final while only cached messages are shown. It is set again after the first
    // load.
    const isFirst = !isPlaced.current && messages.length > 0;
    const line = scroller.current?.querySelector<HTMLElement>('.unread-divider');
    if (line && (target.current === 'first_unread' || (isFirst && controller.atEnd)))
      controller.scrollTo(line);
    else if (target.current === 'newest' || (isFirst && newestKey.current === null) || isJustSent)
      controller.toEnd();
    else controller.restore();
    target.current = null;
    isPlaced.current ||= isFirst && timeline.loading.peek() !== 'first';
    newestKey.current = last?.key ?? null;
  });
  return (to) => {
    void (to === 'newest' ? timeline.jumpToNewest() : timeline.jumpToFirstUnread()).then(() => {
      target.current = to;
      rerender((count) => count + 1);
    });
  };
}

// Scrolls to the target of a search result, pin or quote, and highlights it.
function useJumpTarget(
  timeline: Timeline,
  controller: ScrollController,
  scroller: { readonly current: HTMLElement | null },
): void {
  const view = useView();
  const id = timeline.loading.value === 'first' ? null : view.jumpTarget.value;
  const [reached, setReached] = useState<{ readonly id: bigint }>();
  useEffect(() => {
    if (id === null) return;
    view.jumpTarget.value = null;
    void timeline.jumpTo(id).then((outcome) => {
      if (outcome.ok) setReached({ id });
      else view.showToast(outcome.message);
    });
  }, [id]);
  useLayoutEffect(() => {
    const key = reached && timeline.messages.peek().find((message) => message.id === reached.id)?.key;
    const element = key && scroller.current?.querySelector<HTMLElement>(`[data-key="${CSS.escape(key)}"]`);
    if (!element) return;
    controller.scrollTo(element);
    element.focus({ preventScroll: true });
    element.toggleAttribute('data-jump-target', true);
    return () => {
      element.removeAttribute('data-jump-target');
    };
  }, [reached]);
}

// Tracks whether the list is scrolled away from its end, and how many unseen messages are outside the
// viewport.
function useScrollState(
  timeline: Timeline,
  controller: ScrollController,
  scroller: { readonly current: HTMLElement | null },
) {
  const [scrollState, setScrollState] = useState<ScrollState>({ isAway: false, above: 0, below: 0 });
  const updateScrollState = useCallback(() => {
    const box = scroller.current;
    if (box === null) return;
    controller.measure();
    const unseen = timeline.unseen.peek();
    const { above, below } = controller.countOutside(unseen.shown);
    const isAway = timeline.hasNewer.peek() || box.scrollHeight - box.clientHeight - box.scrollTop > kAway_px;
    const now: ScrollState = { isAway, above: above + unseen.above, below: below + unseen.below };
    setScrollState((before) =>
      before.isAway === now.isAway && before.above === now.above && before.below === now.below ? before : now,
    );
  }, [timeline, controller, scroller]);
  useSignalEffect(() => {
    if (timeline.unseen.value) updateScrollState();
  });
  return { scrollState, updateScrollState };
}

// Creates the list's ScrollController, and records the positions before each render changes the DOM.
function useScrollController(timeline: Timeline) {
  const scroller = useRef<HTMLDivElement>(null);
  const content = useRef<HTMLDivElement>(null);
  const controller = useMemo(() => new ScrollController(() => !timeline.hasNewer.peek()), [timeline]);
  controller.measure();
  useLayoutEffect(
    () =>
      scroller.current !== null && content.current !== null
        ? controller.attach(scroller.current, content.current)
        : undefined,
    [controller],
  );
  return { scroller, content, controller };
}

export function MessageList(props: MessageListProps) {
  const { timeline, room } = props;
  const { scroller, content, controller } = useScrollController(timeline);
  const messages = timeline.messages.value;
  const hasNewer = timeline.hasNewer.value;
  const announced = useAnnounced(timeline);
  const load = useLoading(timeline, scroller);
  const navigation = useArrowNavigation(scroller);
  const rows = rowsOf(messages, timeline.firstUnreadKey.value, exactNow());

  const go = useScrollPosition(timeline, controller, scroller);
  useJumpTarget(timeline, controller, scroller);
  const { scrollState, updateScrollState } = useScrollState(timeline, controller, scroller);
  useEffect(updateScrollState, [messages, updateScrollState]);
  useEffect(load, [messages, load]);
  useSignalEffect(() => {
    if (timeline.loading.value === null) load();
  });
  useSeen(timeline, scroller, messages);
  useFocusAfterDelete(navigation.active, messages, scroller);

  // The pressed jump button disappears, so move the focus to the list.
  const keepFocus = (): void => {
    if (document.activeElement?.matches('.jump') === true) scroller.current?.focus({ preventScroll: true });
  };
  const scrolled = (): void => {
    updateScrollState();
    load();
  };
  return (
    <div class="log-frame">
      <div
        ref={scroller}
        class="log"
        role="log"
        aria-live={announced ? 'polite' : 'off'}
        aria-relevant="additions"
        aria-label={`Messages ${room ? 'in' : 'with'} ${timeline.peer.value}`}
        tabIndex={0}
        onScroll={scrolled}
        onKeyDown={navigation.keys}
        onFocusIn={navigation.focused}
      >
        <div ref={content} class="log-content">
          <ListStart {...props} />
          {rows.map((row) => (
            <RowView key={row.key} {...props} row={row} active={navigation.active} />
          ))}
          {!hasNewer && <UnsentCount messages={messages} />}
          {hasNewer && (
            <div class="log-edge">
              {timeline.loading.value === 'newer' ? 'Loading newer messages…' : timeline.error.value}
            </div>
          )}
        </div>
      </div>
      <JumpButtons
        scrollState={scrollState}
        go={(target) => {
          keepFocus();
          go(target);
        }}
        markAllRead={() => {
          keepFocus();
          timeline.markAllSeen();
        }}
      />
    </div>
  );
}
