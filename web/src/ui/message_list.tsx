// The messages of one conversation: a log that is scrolled, followed at its end, and loaded on at both ends.
import { useSignalEffect } from '@preact/signals';
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { ShownMessage, Timeline } from '../model/contract';
import type { Room } from '../model/team';
import { exactNow } from './clock';
import { Avatar } from './avatar';
import { Jumps, type Goal, type Sight } from './jumps';
import type { Rules } from './lib/powers';
import { rowsOf, type Row } from './lib/rows';
import { isUnsent } from './lib/words';
import { Message } from './message';
import type { MessageActions } from './message_actions';
import { AddPeopleButton } from './room_members';
import { ScrollKeeper } from './scroll';
import { SeenWatcher } from './seen';
import { useView } from './view';

const kLoadAhead = 1.5;                          // viewports before an end at which more is asked for
const kQuietAfterLoad_ms = 600;
const kAway_px = 240;                            // from the end, where a way back to it is offered

export interface MessageListProps { readonly timeline: Timeline; readonly room: Room | undefined; readonly actions: MessageActions; readonly rules: Rules }

// Additions are announced, but not the older messages that are put in front while somebody scrolls up.
function useAnnounced(timeline: Timeline): boolean {
  const loading = timeline.loading.value !== null;
  const [quiet, setQuiet] = useState(true);
  useEffect(() => {
    if (loading) { setQuiet(true); return; }
    const timer = setTimeout(() => { setQuiet(false); }, kQuietAfterLoad_ms);
    return () => { clearTimeout(timer); };
  }, [loading]);
  return !loading && !quiet;
}

function useLoading(timeline: Timeline, scroller: { readonly current: HTMLElement | null }): () => void {
  return useCallback(() => {
    const box = scroller.current;
    if (box === null || timeline.loading.peek() !== null) return;
    const ahead = box.clientHeight * kLoadAhead;
    if (timeline.hasOlder.peek() && box.scrollTop < ahead) void timeline.loadOlder();
    else if (timeline.hasNewer.peek() && box.scrollHeight - box.clientHeight - box.scrollTop < ahead) void timeline.loadNewer();
  }, [timeline, scroller]);
}

// Marks as seen what is before the reader's eyes.
function useSeen(timeline: Timeline, scroller: { readonly current: HTMLElement | null }, messages: readonly ShownMessage[]): void {
  const watcher = useRef<SeenWatcher | null>(null);
  const isWanted = useView().app.settings.markRead.value; // once it is wanted again, what is in view then is told again
  const isLoaded = timeline.loading.value !== 'first';     // and so it is after the first load
  // What came while one was away has its line: before it is seen, and so before the watcher hears of it.
  useEffect(() => {
    const over = new AbortController();
    const { signal } = over;
    let hadSeenAll = false;
    window.addEventListener('blur', () => {
      const { above, shown, below } = timeline.unseen.peek();
      hadSeenAll = above + shown.size + below === 0;
    }, { signal });
    window.addEventListener('focus', () => { if (hadSeenAll && timeline.unseen.peek().shown.size > 0) void timeline.jumpToFirstUnread(); }, { signal });
    return () => { over.abort(); };
  }, [timeline]);
  useEffect(() => {
    if (scroller.current === null) return;
    const made = new SeenWatcher(scroller.current, (ids) => { timeline.seen(ids); });
    watcher.current = made;
    return () => { made.stop(); watcher.current = null; };
  }, [timeline, scroller, isWanted, isLoaded]);
  useEffect(() => {
    const unread = new Map<string, bigint>();
    for (const message of messages) if (message.unread && message.id !== undefined) unread.set(message.key, message.id);
    const elements = new Map<Element, bigint>();
    if (unread.size > 0) {
      for (const element of scroller.current?.querySelectorAll<HTMLElement>('[data-key]') ?? []) {
        const id = unread.get(element.dataset['key'] ?? '');
        if (id !== undefined) elements.set(element, id);
      }
    }
    watcher.current?.watch(elements);
  }, [messages, scroller, isWanted, isLoaded]);
}

// Arrow keys walk through the messages; the one that was walked to has its tools in the tab order.
function useWalk(scroller: { readonly current: HTMLElement | null }) {
  const [active, setActive] = useState<string | null>(null);
  const keys = (event: KeyboardEvent): void => {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const target = event.target instanceof Element ? event.target.closest('[data-key]') : null;
    const onLog = event.target === scroller.current;
    // From the composer Shift-Tab lands on a link or a tool. What was just unfolded is scrolled instead.
    const onMessage = target !== null && event.target instanceof Element && !event.target.matches('.fold, pre');
    if (step === undefined || event.altKey || event.ctrlKey || event.metaKey || (!onLog && !onMessage)) return;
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

// Where the message that has the focus is deleted, its neighbour gets it.
function useFocusKept(active: string | null, messages: readonly ShownMessage[], scroller: { readonly current: HTMLElement | null }): void {
  const before = useRef<readonly ShownMessage[]>([]);
  useLayoutEffect(() => {
    const old = before.current;
    before.current = messages;
    const left = new Set(messages.map((message) => message.key));
    if (active === null || left.has(active) || (document.activeElement !== null && document.activeElement !== document.body)) return;
    const at = old.findIndex((message) => message.key === active);
    if (at < 0) return;
    const neighbour = [...old.slice(at + 1), ...old.slice(0, at).reverse()].find((message) => left.has(message.key));
    const element = neighbour && scroller.current?.querySelector<HTMLElement>(`[data-key="${CSS.escape(neighbour.key)}"]`);
    (element ?? scroller.current)?.focus({ preventScroll: true });
  }, [messages]);
}

function RowView({ row, timeline, active, actions, rules }: MessageListProps & { readonly row: Row; readonly active: string | null }) {
  switch (row.kind) {
    case 'day': return <div class="day" role="separator" aria-label={row.label}><span>{row.label}</span></div>;
    case 'new': return <div class="new-line" role="separator" aria-label="New messages"><span>New messages</span></div>;
    case 'message':
      return <Message message={row.message} sender={row.message.mine ? 'You' : row.message.sender ?? timeline.peer.value} rules={rules} beginsGroup={row.beginsGroup} endsGroup={row.endsGroup} active={active === row.key} actions={actions} />;
  }
}

function Start({ timeline, room }: MessageListProps) {
  const { isSelf } = useView();
  const loading = timeline.loading.value;
  const error = timeline.error.value;
  if (error !== null && timeline.messages.value.length === 0) return <div class="log-start" role="status">{error}</div>;
  if (loading === 'first') return <div class="log-edge">Loading…</div>;
  if (timeline.hasOlder.value) return <div class="log-edge">{error ?? (loading === 'older' ? 'Loading older messages…' : '')}</div>;
  const peer = timeline.peer.value;
  return (
    <div class="log-start">
      <Avatar name={peer} id={timeline.peerId.value} size={56} gone={timeline.peerGone.value} room={room} />
      {room
        ? <>{room.hidesPast ? 'You see what was written since you joined' : 'This is the beginning of'} <bdi>{peer}</bdi>.<AddPeopleButton room={room} /></>
        : isSelf(peer) ? 'Only you can see what you write here.' : `This is the beginning of your conversation with ${peer}.`}
    </div>
  );
}

// Says under the last message what still waits. It has its place at all times, and is seen after a second only: a message that is sent
// at once moves nothing.
function Waiting({ messages }: { readonly messages: readonly ShownMessage[] }) {
  const waiting = messages.filter(isUnsent);
  return <div class="waiting">{waiting[0] !== undefined && <span key={waiting[0].key}>{waiting.length === 1 ? 'Not sent yet' : `${String(waiting.length)} messages not sent yet`}</span>}</div>;
}

// Puts the reader where the conversation begins for them, keeps them where they are, and takes them where they want to go.
function usePlace(timeline: Timeline, keeper: ScrollKeeper, scroller: { readonly current: HTMLElement | null }): (goal: Goal) => void {
  const isPlaced = useRef(false);
  const newestKey = useRef<string | null>(null);
  const goal = useRef<Goal | null>(null);
  const [, draw] = useState(0);
  useLayoutEffect(() => {
    const messages = timeline.messages.peek();
    const last = messages.at(-1);
    const isWritten = last !== undefined && last.key !== newestKey.current && last.mine && last.id === undefined && !timeline.hasNewer.peek();
    // What is kept from the last time is shown until a node has answered: nobody has begun to read yet.
    const isFirst = !isPlaced.current && messages.length > 0;
    const line = scroller.current?.querySelector<HTMLElement>('.new-line');
    if (line && (goal.current === 'first_unread' || (isFirst && keeper.atEnd))) keeper.show(line);
    else if (goal.current === 'newest' || (isFirst && newestKey.current === null) || isWritten) keeper.toEnd();
    else keeper.settle();
    goal.current = null;
    isPlaced.current ||= isFirst && timeline.loading.peek() !== 'first';
    newestKey.current = last?.key ?? null;
  });
  return (to) => {
    void (to === 'newest' ? timeline.jumpToNewest() : timeline.jumpToFirstUnread()).then(() => {
      goal.current = to;
      draw((count) => count + 1);
    });
  };
}

// Goes to the message that a search, a pin or a quote leads to, and points it out.
function useSought(timeline: Timeline, keeper: ScrollKeeper, scroller: { readonly current: HTMLElement | null }): void {
  const view = useView();
  const id = timeline.loading.value === 'first' ? null : view.sought.value;
  const [reached, setReached] = useState<{ readonly id: bigint }>();
  useEffect(() => {
    if (id === null) return;
    view.sought.value = null;
    void timeline.jumpTo(id).then((outcome) => { if (outcome.ok) setReached({ id }); else view.say(outcome.message); });
  }, [id]);
  useLayoutEffect(() => {
    const key = reached && timeline.messages.peek().find((message) => message.id === reached.id)?.key;
    const element = key && scroller.current?.querySelector<HTMLElement>(`[data-key="${CSS.escape(key)}"]`);
    if (!element) return;
    keeper.show(element);
    element.focus({ preventScroll: true });
    element.toggleAttribute('data-sought', true);
    return () => { element.removeAttribute('data-sought'); };
  }, [reached]);
}

// Where one is: how far from the end, and what is new out of sight.
function useSight(timeline: Timeline, keeper: ScrollKeeper, scroller: { readonly current: HTMLElement | null }) {
  const [sight, setSight] = useState<Sight>({ isAway: false, above: 0, below: 0 });
  const look = useCallback(() => {
    const box = scroller.current;
    if (box === null) return;
    keeper.measure();
    const unseen = timeline.unseen.peek();
    const { above, below } = keeper.outside(unseen.shown);
    const isAway = timeline.hasNewer.peek() || box.scrollHeight - box.clientHeight - box.scrollTop > kAway_px;
    const now: Sight = { isAway, above: above + unseen.above, below: below + unseen.below };
    setSight((before) => (before.isAway === now.isAway && before.above === now.above && before.below === now.below ? before : now));
  }, [timeline, keeper, scroller]);
  useSignalEffect(() => { if (timeline.unseen.value) look(); });
  return { sight, look };
}

export function MessageList(props: MessageListProps) {
  const { timeline, room } = props;
  const scroller = useRef<HTMLDivElement>(null);
  const content = useRef<HTMLDivElement>(null);
  const keeper = useMemo(() => new ScrollKeeper(() => !timeline.hasNewer.peek()), [timeline]);
  const messages = timeline.messages.value;
  const hasNewer = timeline.hasNewer.value;
  const announced = useAnnounced(timeline);
  const load = useLoading(timeline, scroller);
  const walk = useWalk(scroller);
  const rows = rowsOf(messages, timeline.newLineBefore.value, exactNow());
  keeper.measure();                              // before the elements change: see scroll.ts

  useLayoutEffect(() => (scroller.current !== null && content.current !== null ? keeper.attach(scroller.current, content.current) : undefined), [keeper]);
  const go = usePlace(timeline, keeper, scroller);
  useSought(timeline, keeper, scroller);
  const { sight, look } = useSight(timeline, keeper, scroller);
  useEffect(look, [messages, look]);
  useEffect(load, [messages, load]);
  useSignalEffect(() => { if (timeline.loading.value === null) load(); });
  useSeen(timeline, scroller, messages);
  useFocusKept(walk.active, messages, scroller);

  // The button that was pressed goes away, and the focus must not go with it.
  const keepFocus = (): void => { if (document.activeElement?.matches('.jump') === true) scroller.current?.focus({ preventScroll: true }); };
  const scrolled = (): void => { look(); load(); };
  return (
    <div class="log-frame">
      <div ref={scroller} class="log" role="log" aria-live={announced ? 'polite' : 'off'} aria-relevant="additions" aria-label={`Messages ${room ? 'in' : 'with'} ${timeline.peer.value}`} tabIndex={0}
        onScroll={scrolled} onKeyDown={walk.keys} onFocusIn={walk.focused}>
        <div ref={content} class="log-content">
          <Start {...props} />
          {rows.map((row) => <RowView key={row.key} {...props} row={row} active={walk.active} />)}
          {!hasNewer && <Waiting messages={messages} />}
          {hasNewer && <div class="log-edge">{timeline.loading.value === 'newer' ? 'Loading newer messages…' : timeline.error.value}</div>}
        </div>
      </div>
      <Jumps sight={sight} go={(goal) => { keepFocus(); go(goal); }} skip={() => { keepFocus(); timeline.skipUnread(); }} />
    </div>
  );
}
