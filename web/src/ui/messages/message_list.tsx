// The scrolling list of a conversation's or a thread's messages.
import { untracked, useSignalEffect } from '@preact/signals';
import type { ComponentChild } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { kJumpSuperseded, type ShownMessage, type Timeline } from '../../model/contract/messages';
import type { Room } from '../../model/contract/team';
import { Avatar, useRoomTitle } from '../controls/avatar';
import { exactNow } from '../state/clock';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { isUnsent, plural } from '../text/labels';
import { JoinNotice } from './join_notice';
import { JumpButtons } from './jump_buttons';
import { ListDialogs } from './list_dialogs';
import { useArrowNavigation, useFocusAfterDelete } from './list_keyboard';
import { ListViewport } from './list_viewport';
import { useMarkdownReady } from './markdown_renderer';
import { Message } from './message';
import { jumpTargetOf, type MessageActions } from './message_actions';
import { rowsOf, type Row } from './message_grouping';
import { isHiddenFirstMessage, kHiddenFirstMessage, type ConversationRules } from './message_permissions';
import { useSeen } from './seen_messages';
import { useTouchGestures } from './touch_gestures';

const kQuietAfterLoad_ms = 600;
const kNewestWithToolbar = 3;
const kScrollKeys = ['ArrowUp', 'ArrowDown', 'PageUp', 'PageDown', 'Home', 'End', ' '];
const kNoMessages: readonly ShownMessage[] = [];

export interface MessageListProps {
  readonly timeline: Timeline;
  readonly room: Room | undefined;
  readonly actions: MessageActions;
  readonly rules: ConversationRules;
}

interface ListProps extends MessageListProps {
  // A button that is shown above a room's first message, after the text "This is the beginning of …".
  readonly startAction?: ComponentChild;
}

// Whether screen readers should announce added messages. They should not announce the earlier messages that
// are loaded or rendered while scrolling.
function useAnnounced(isFilling: boolean): boolean {
  const [quiet, setQuiet] = useState(true);
  useEffect(() => {
    if (isFilling) {
      setQuiet(true);
      return;
    }
    const timer = setTimeout(() => setQuiet(false), kQuietAfterLoad_ms);
    return () => {
      clearTimeout(timer);
    };
  }, [isFilling]);
  return !isFilling && !quiet;
}

function separator(name: string, key: string, label: string) {
  return (
    <div key={key} class={name} role="separator" aria-label={label}>
      <span>{label}</span>
    </div>
  );
}

// Returns the rows for the rendered messages, with the join notices that lie among them.
function useRows(timeline: Timeline, { range }: ListViewport): Row[] {
  const { rendered, hiddenAbove, hiddenBelow } = range;
  const firstId = hiddenAbove > 0 ? (rendered[0]?.id ?? 0n) : 0n;
  const lastId = hiddenBelow > 0 ? rendered.at(-1)?.id : undefined;
  const joins = timeline.joins.value.filter(
    ({ position }) => position > firstId && (lastId === undefined || position < lastId),
  );
  return rowsOf(rendered, timeline.firstUnreadKey.value, exactNow(), { joins, threadId: timeline.threadId });
}

function useRowViews({ timeline, actions, rules }: ListProps, viewport: ListViewport, active: string | null) {
  const session = useView().app.session.value;
  const ownName = session.kind === 'signed_in' ? session.name : '';
  const savedIds = useTeam().saved.ids.value;
  const newest = viewport.range.rendered.slice(-kNewestWithToolbar);
  return useRows(timeline, viewport).map((row) => {
    switch (row.kind) {
      case 'day':
        return separator('day', row.key, row.label);
      case 'new':
        return separator('unread-divider', row.key, 'New messages');
      case 'replies':
        return separator(
          'reply-count',
          row.key,
          row.count === 0 ? 'No replies yet' : plural(row.count, 'reply', 'replies'),
        );
      case 'join':
        return <JoinNotice key={row.key} join={row.join} />;
      case 'message':
        if (isHiddenFirstMessage(row.message))
          return (
            <p key={row.key} class="log-start">
              {kHiddenFirstMessage}
            </p>
          );
        return (
          <Message
            key={row.key}
            message={row.message}
            sender={row.message.sender ?? (row.message.mine ? ownName : timeline.peer.value)}
            rules={rules}
            beginsGroup={row.beginsGroup}
            endsGroup={row.endsGroup}
            active={active === row.key}
            isSaved={savedIds.has(row.message.id ?? 0n)}
            isNewest={newest.includes(row.message)}
            actions={actions}
          />
        );
    }
  });
}

function ListStart({
  timeline,
  room,
  startAction,
  title,
  isComplete,
}: ListProps & { readonly title: string; readonly isComplete: boolean }) {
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
  if (timeline.hasOlder.value || !isComplete)
    return <div class="log-edge">{error ?? (loading === 'older' ? 'Loading older messages…' : '')}</div>;
  if (timeline.threadId !== undefined) return null;
  const peer = timeline.peer.value;
  return (
    <div class="log-start">
      <Avatar name={peer} id={timeline.peerId.value} size={56} gone={timeline.peerGone.value} room={room} />
      {room && !room.group ? (
        <>
          {room.hidesPast ? 'You can see messages sent since you joined' : 'This is the beginning of'}{' '}
          <bdi>{peer}</bdi>.{startAction}
        </>
      ) : isSelf(peer) ? (
        "Other people in this chat can't see what you write here."
      ) : (
        <>
          This is the beginning of your conversation with <bdi>{title}</bdi>.
        </>
      )}
    </div>
  );
}

// A line below the last message that shows the number of unsent messages. The line takes up its space even
// when it is empty, so the list does not shift when the text appears. The text appears only after a second,
// so it stays hidden if a message is sent quickly.
function UnsentCount({ messages }: { readonly messages: readonly ShownMessage[] }) {
  const waiting = messages.filter(isUnsent);
  return (
    <div class="unsent-count">
      {waiting[0] !== undefined && (
        <span key={waiting[0].key}>
          {waiting.length === 1 ? 'Not sent yet' : `${String(waiting.length)} messages not sent yet`}
        </span>
      )}
    </div>
  );
}

// Carries out the jumps that other views request, for example for a search result, a link or a quote.
function useJumps(timeline: Timeline, viewport: ListViewport): void {
  const view = useView();
  const jumpTarget = jumpTargetOf(view, timeline);
  const start = timeline.start.value;
  const id = timeline.loading.value === 'first' ? null : jumpTarget.value;
  useLayoutEffect(() => {
    if (!start) return;
    const problem = start.kind === 'default' ? start.problem : undefined;
    if (problem !== undefined) view.showToast(problem);
    // Clear the jump target if the timeline has already opened at that message, or has failed to find it.
    if (problem !== undefined || (start.kind === 'message' && start.messageId === jumpTarget.peek()))
      jumpTarget.value = null;
  }, [start]);
  useLayoutEffect(() => {
    if (id === null || jumpTarget.peek() !== id) return;
    jumpTarget.value = null;
    void timeline.jumpTo(id, { isActivity: view.jumpIsActivity.peek() }).then((outcome) => {
      if (outcome.ok) viewport.go({ kind: 'message', messageId: id });
      else if (outcome.reason !== kJumpSuperseded) view.showToast(outcome.message);
    });
  }, [id]);
}

// Creates the list's ListViewport, and calls it before and after each render.
function useViewport(timeline: Timeline) {
  const view = useView();
  const scroller = useRef<HTMLDivElement>(null);
  const content = useRef<HTMLDivElement>(null);
  // ListViewport's second argument decides whether a jump in this list may take the keyboard focus. A jump in
  // a thread's list may always take the focus. A jump in the conversation's list may take it only while no
  // thread is open. An open thread thus keeps the focus when the conversation jumps to the thread's first
  // message.
  const viewport = useMemo(
    () => new ListViewport(timeline, () => timeline.threadId !== undefined || view.thread.peek() === null),
    [timeline],
  );
  const messages = timeline.messages.value;
  // If a message needs the Markdown parser, delay the first rendering of the rows until the parser has
  // loaded. Rows that were rendered earlier would change their heights when the parser arrives.
  const isReady = useMarkdownReady(messages) || viewport.range.rendered.length > 0;
  const renders = viewport.renders.value;
  const rendered = viewport.beforeRender(isReady ? messages : kNoMessages, timeline.start.value);
  useLayoutEffect(
    () =>
      scroller.current && content.current ? viewport.attach(scroller.current, content.current) : undefined,
    [viewport],
  );
  useLayoutEffect(() => viewport.afterRender());
  useEffect(() => viewport.refresh(), [viewport, rendered, renders, timeline.loading.value]);
  useSignalEffect(() => {
    if (timeline.unseen.value && timeline.unreadMentions.value) untracked(() => viewport.refresh());
  });
  return { scroller, content, viewport, rendered, isReady };
}

export function MessageList(props: ListProps) {
  const { timeline, room, actions, rules } = props;
  const { scroller, content, viewport, rendered, isReady } = useViewport(timeline);
  const { hiddenAbove, hiddenBelow } = viewport.range;
  const loading = timeline.loading.value;
  const announced = useAnnounced(loading !== null || hiddenAbove + hiddenBelow > 0);
  const navigation = useArrowNavigation(scroller);
  const rows = useRowViews(props, viewport, navigation.active);
  const title = useRoomTitle(room) || timeline.peer.value;
  useJumps(timeline, viewport);
  useSeen(timeline, scroller, rendered);
  useFocusAfterDelete(navigation.active, rendered, scroller);
  useTouchGestures(scroller, props);
  const resumeReading = (): void => timeline.resumeReading();
  return (
    <div class="log-frame">
      <div
        ref={scroller}
        class={rules.inRoom || timeline.threadId !== undefined ? 'log log-rows' : 'log'}
        role="log"
        aria-live={announced ? 'polite' : 'off'}
        aria-relevant="additions"
        aria-label={
          timeline.threadId === undefined
            ? `Messages ${room && !room.group ? 'in' : 'with'} ${title}`
            : 'Replies'
        }
        tabIndex={0}
        onScroll={() => viewport.onScroll()}
        onPointerDown={(event) => {
          viewport.clearHighlight();
          if (event.target === event.currentTarget) resumeReading(); // The scroll bar was pressed.
        }}
        onKeyDown={(event) => {
          if (kScrollKeys.includes(event.key)) resumeReading();
          navigation.keys(event);
        }}
        onFocusIn={navigation.focused}
      >
        <div ref={content} class="log-content">
          <ListStart {...props} title={title} isComplete={isReady && hiddenAbove === 0} />
          {isReady && rows}
          {timeline.hasNewer.value || hiddenBelow > 0 ? (
            <div class="log-edge">
              {loading === 'newer' ? 'Loading newer messages…' : timeline.error.value}
            </div>
          ) : (
            <UnsentCount messages={rendered} />
          )}
        </div>
      </div>
      <JumpButtons timeline={timeline} viewport={viewport} />
      <ListDialogs timeline={timeline} actions={actions} rules={rules} />
    </div>
  );
}
