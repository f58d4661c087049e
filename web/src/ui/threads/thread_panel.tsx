// An open thread: its first message, the replies and a composer. It stands beside its conversation, or
// replaces the conversation if the pane is narrow.
import { useLayoutEffect, useMemo } from 'preact/hooks';
import type { ThreadTimeline, Timeline } from '../../model/contract/messages';
import type { Room } from '../../model/contract/team';
import { Composer } from '../composer/composer';
import { useRoomTitle } from '../controls/avatar';
import { BackIcon, CloseIcon } from '../controls/icons';
import { actionsFor } from '../messages/message_actions';
import { MessageList } from '../messages/message_list';
import type { ConversationRules } from '../messages/message_permissions';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import '../styles/thread_panel.css';

function FollowButton({ thread }: { readonly thread: ThreadTimeline }) {
  const view = useView();
  const isFollowing = thread.isFollowing.value;
  const toggle = (): void => {
    void thread.setFollowing(!isFollowing).then((outcome) => {
      const success = isFollowing
        ? "You won't be notified of new replies."
        : 'The thread is now in your Activity.';
      view.showToast(outcome.ok ? success : outcome.message);
    });
  };
  return (
    <button type="button" class="button button-small" onClick={toggle}>
      {isFollowing ? 'Unfollow' : 'Follow'}
    </button>
  );
}

function ThreadHeader({
  thread,
  room,
}: {
  readonly thread: ThreadTimeline;
  readonly room: Room | undefined;
}) {
  const view = useView();
  const title = useRoomTitle(room) || thread.peer.value;
  return (
    <header class="bar thread-bar">
      <div class="bar-title">
        <h2>Thread</h2>
        <div class="bar-sub">
          <bdi>{title}</bdi>
        </div>
      </div>
      {thread.isInRoom && thread.firstMessage.value && <FollowButton thread={thread} />}
      <button
        type="button"
        class="icon-button thread-close"
        aria-label="Close thread"
        onClick={() => {
          view.closeThread();
          view.composerFocus.value += 1;
        }}
      >
        <BackIcon />
        <CloseIcon />
      </button>
    </header>
  );
}

interface ThreadPanelProps {
  readonly threadId: bigint;
  readonly conversation: Timeline;
  readonly room: Room | undefined;
  // The rules of the thread's conversation, which decide what actions its messages offer.
  readonly rules: ConversationRules;
}

export function ThreadPanel({ threadId, conversation, room, rules: conversationRules }: ThreadPanelProps) {
  const view = useView();
  const team = useTeam();
  const thread = useMemo(() => {
    const at = view.threadJumpTarget.peek();
    const [id, conversationId] = [conversation.peerId.peek(), conversation.conversationId.peek()];
    const peer = {
      name: conversation.peer.peek(),
      ...(id !== undefined && { id }),
      ...(conversationId !== undefined && { conversationId }),
    };
    return view.app.openThread(
      peer,
      threadId,
      at === null ? {} : { at, isActivity: view.jumpIsActivity.peek() },
    );
  }, [view, conversation, threadId]);
  useLayoutEffect(() => () => thread.close(), [thread]);
  const actions = useMemo(() => actionsFor(view, team, thread), [view, team, thread]);
  const rules = useMemo(() => ({ ...conversationRules, threadId }), [conversationRules, threadId]);
  const props = { timeline: thread, room, actions, rules };
  const isMissing =
    thread.loading.value === null &&
    !thread.firstMessage.value &&
    (thread.error.value !== null || !thread.isInRoom);
  return (
    <section class="thread-panel" aria-label="Thread">
      <ThreadHeader thread={thread} room={room} />
      <MessageList {...props} />
      {isMissing && thread.error.value === null && (
        <p class="list-note">The first message of this thread was deleted, so you can't reply in it.</p>
      )}
      {!rules.isClosed && !isMissing && <Composer {...props} inThread />}
    </section>
  );
}
