// The entries of the Activity screen. One click on an entry opens its message.
import type { ActivityItem, ActivityKind, DirectThread } from '../../model/contract/activity';
import type { ConversationRow } from '../../model/contract/app';
import { Avatar, Name } from '../controls/avatar';
import { IconButton } from '../controls/form_controls';
import { InboxIcon, ReadIcon } from '../controls/icons';
import { MessageCard } from '../messages/message_card';
import { ConversationName, placeOf, QuotedLine } from '../search/hit_row';
import { LastMessage } from '../sidebar/conversation_row';
import { nowSignal } from '../state/clock';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { badgeText, plural } from '../text/labels';

const kReasons: Readonly<Record<ActivityKind, string>> = {
  mention: 'Mention',
  all: 'Mention of everyone',
  reply: 'Reply to you',
  thread: 'Thread',
};

export function ItemRow({ item }: { readonly item: ActivityItem }) {
  const view = useView();
  const { activity } = useTeam();
  const { kind, message, peer, unread } = item;
  const open = (): void => {
    view.openMessage({
      ...placeOf(item),
      ...(kind === 'thread' && { threadId: message.id }),
      isActivity: true,
    });
  };
  // In a thread item only the replies can be unread, so a thread without replies cannot be marked as read or unread.
  const canToggle = kind !== 'thread' || message.thread !== undefined;
  const toggleRead = async (): Promise<void> => {
    const outcome = await (unread ? activity.markRead(item) : activity.markUnread(item));
    if (!outcome.ok) view.showToast(outcome.message);
  };
  return (
    <li class={unread ? 'hit-row activity-unread' : 'hit-row'}>
      <button type="button" class="hit activity-item" onClick={open}>
        <span class="hit-header">
          {unread && <span class="visually-hidden">Unread: </span>}
          {kReasons[kind]} in {message.threadOnly && 'a thread in '}
          <b>
            <ConversationName peer={peer} />
          </b>
        </span>
        {kind === 'reply' && <QuotedLine of={message.replyTo} />}
        <MessageCard message={message} />
      </button>
      {canToggle && (
        <IconButton label={unread ? 'Mark as read' : 'Mark as unread'} click={() => void toggleRead()}>
          {unread ? <ReadIcon /> : <InboxIcon />}
        </IconButton>
      )}
    </li>
  );
}

// The entry for a direct conversation's thread that has unread replies. A click opens the thread.
export function DirectThreadRow({ thread }: { readonly thread: DirectThread }) {
  const view = useView();
  const { peer, threadId, message, unreadReplies } = thread;
  const open = (): void => view.openMessage({ peer, threadId, messageId: threadId });
  return (
    <li class="hit-row activity-unread">
      <button type="button" class="hit activity-item" onClick={open}>
        <span class="hit-header">{plural(unreadReplies, 'new reply', 'new replies')} in a thread</span>
        <MessageCard message={message} />
      </button>
    </li>
  );
}

// The entry for a conversation with unread messages. A click opens the conversation.
export function UnreadConversationRow({ row }: { readonly row: ConversationRow }) {
  const view = useView();
  const named = { name: row.peer, id: row.peerId, room: row.room };
  return (
    <li class="hit-row activity-unread">
      <button type="button" class="hit activity-conversation" onClick={() => view.openRow(row)}>
        <Avatar {...named} size={36} gone={row.peerGone} />
        <span class="row-name">
          <Name {...named} />
        </span>
        <LastMessage row={row} now={nowSignal.value} />
        <span class="row-end">
          <span class="badge badge-for-me">
            {badgeText(row.forMe)}
            <span class="visually-hidden"> unread</span>
          </span>
        </span>
      </button>
    </li>
  );
}
