// A search result, a pinned message or a saved message. A click opens the message in its conversation.
import type { ComponentChildren } from 'preact';
import { isRoom } from '../../model/common/names';
import type { ListedMessage } from '../../model/contract/activity';
import type { ConversationRef, QuotedMessage } from '../../model/contract/messages';
import type { SearchHit } from '../../model/contract/team';
import { useRoomTitle } from '../controls/avatar';
import { MessageCard } from '../messages/message_card';
import { useView, type MessagePlace } from '../state/view_state';
import { splitAtMatches } from '../text/search_highlighting';
import { plainText } from '../text/plain_text';

export const placeOf = ({ peer, message }: ListedMessage): MessagePlace => ({
  peer,
  messageId: message.id ?? 0n,
  threadId: message.threadOnly ? message.threadId : undefined,
});

// Shows the conversation's name. For a room or a group, the name comes from the conversation list. That list
// has a room's current name, and also a group's members, whose names form the group's title.
export function ConversationName({ peer }: { readonly peer: ConversationRef }) {
  const room = useView().app.conversations.value.find(({ id }) => id === peer.conversationId)?.room;
  const title = useRoomTitle(room) || (isRoom(peer.name) ? peer.name : `With ${peer.name}`);
  return title.startsWith('#') ? (
    <>
      #<bdi>{title.slice(1)}</bdi>
    </>
  ) : (
    <bdi>{title}</bdi>
  );
}

export function QuotedLine({ of }: { readonly of: QuotedMessage | undefined }) {
  return of?.sender ? (
    <span class="hit-context">
      {of.sender}: <bdi>{plainText(of.text)}</bdi>
    </span>
  ) : null;
}

interface HitRowProps {
  readonly hit: SearchHit;
  readonly query?: string;
  readonly isCurrent?: boolean; // Marks the result that the user opened last.
  readonly opened?: () => void;
  readonly children?: ComponentChildren; // A button beside the message.
}

export function HitRow({ hit, query = '', isCurrent = false, opened, children }: HitRowProps) {
  const view = useView();
  const { message, peer, before, after } = hit;
  // If the next message is the last reply in the result's thread, the thread's summary already shows it.
  const isNextInSummary = after?.messageId === message.thread?.lastReply?.messageId;
  const mark = (text: string) =>
    splitAtMatches(text, query).map((part, at) => (at % 2 ? <mark>{part}</mark> : part));
  return (
    <li class="hit-row">
      <button
        type="button"
        class="hit"
        aria-current={isCurrent || undefined}
        onClick={() => {
          view.openMessage(placeOf(hit));
          opened?.();
        }}
      >
        <span class="hit-header">
          <b>
            <ConversationName peer={peer} />
          </b>
          {message.threadOnly && ' · in a thread'}
        </span>
        <QuotedLine of={before} />
        <MessageCard
          message={message}
          {...(query !== '' && { markName: mark })}
          {...(query !== '' && !message.hasOnlyFiles && { body: mark(plainText(message.body)) })}
        />
        {!isNextInSummary && <QuotedLine of={after} />}
      </button>
      {children}
    </li>
  );
}
