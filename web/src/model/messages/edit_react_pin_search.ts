// Implements the `Messages` interface: editing, deleting, reactions, pins, search and permanent links. A change
// becomes visible when its event arrives.
import { create } from '@bufbuild/protobuf';

import type { FailoverCaller } from '../../api/failover_caller';
import { MessageSchema, MessageService, type AsOf, type Hit } from '../../gen/parley/v1/api_pb';
import { dateOf, positionAsOf, type ClusterReader } from '../common/cluster_reader';
import { toOutcome, toEmptyOutcome } from '../common/outcomes';
import type { TextChanges } from '../common/text_changes';
import type { LiveHit } from '../contract/common';
import type { MessageLocation, Messages, SearchHit } from '../contract/team';
import type { LinkedMessages } from './linked_messages';
import { messageLister } from './shown_messages';

const kSearchPageSize = 20;
const methods = MessageService.method;

type IsMember = (roomId: bigint) => Promise<boolean>;

// Finds a message that the user can see, or one in a public room that the user could preview.
async function locate(
  caller: FailoverCaller,
  account: bigint,
  isMember: IsMember,
  messageId: bigint,
): Promise<MessageLocation> {
  const { message = create(MessageSchema) } = await caller.read(methods.getMessage, {
    messageId,
    preview: true,
  });
  return {
    peer: messageLister(account)(message).peer,
    ...(message.details?.threadOnly && { threadId: message.details.threadId }),
    isPreview: message.roomId !== 0n && !(await isMember(message.roomId)),
  };
}

// Returns a function that converts a search result or a pin into a list entry. A retraction removes the entry, because
// a retracted message loses its pin and matches no search.
function hitLister(account: bigint, changes: TextChanges) {
  const listed = messageLister(account);
  return ({ message: copy, before, after }: Partial<Hit>, asOf: AsOf | undefined): LiveHit<SearchHit> => {
    if (copy) changes.recordListed(copy);
    return changes.live(() => {
      const readAt = positionAsOf(asOf);
      const message = copy && changes.message(copy, readAt);
      if (!message || message.details?.retracted) return undefined;
      return {
        ...listed(message),
        before: before && changes.quote(before, readAt),
        after: after && changes.quote(after, readAt),
      };
    });
  };
}

export function createMessages(
  caller: FailoverCaller,
  reader: ClusterReader,
  account: bigint,
  isMember: IsMember,
  linked: LinkedMessages,
  textChanges: TextChanges,
): Messages {
  const hitOf = hitLister(account, textChanges);
  return {
    listGeneration: textChanges.generation,
    locate: (messageId) => toOutcome(locate(caller, account, isMember, messageId), (location) => location),
    linked: (messageId) => linked.get(messageId),
    edit: (messageId, body) =>
      toEmptyOutcome(caller.write(methods.editMessage, (requestId) => ({ messageId, body, requestId }))),
    retract: (messageId) =>
      toEmptyOutcome(caller.write(methods.retractMessage, (requestId) => ({ messageId, requestId }))),
    react: (messageId, emoji, isOn) =>
      toEmptyOutcome(
        caller.write(methods.react, (requestId) => ({ messageId, emoji, remove: !isOn, requestId })),
      ),
    pin: (messageId, isOn) =>
      toEmptyOutcome(
        caller.write(methods.pinMessage, (requestId) => ({ messageId, remove: !isOn, requestId })),
      ),
    history: (messageId) =>
      toOutcome(caller.read(methods.getMessage, { messageId }), ({ earlier, readBy, readByCount }) => ({
        edits: earlier.map(({ body, writtenAt }) => ({ body, at: dateOf(writtenAt) })),
        readBy,
        readByCount,
      })),
    pinned: (conversationId, pageToken) =>
      toOutcome(
        reader.read(methods.listMessages, (stale) => ({
          conversationId,
          pinnedOnly: true,
          newestFirst: true,
          pageToken,
          stale,
        })),
        ({ messages, nextPageToken, asOf }) =>
          // Nodes of older releases ignore pinned_only and list all messages. If the response has a message
          // that is not pinned, it came from such a node, so report no pins.
          messages.every(({ details }) => details?.pinned)
            ? { items: messages.map((message) => hitOf({ message }, asOf)), next: nextPageToken }
            : { items: [] },
      ),
    search: (query, pageToken) =>
      toOutcome(
        caller.read(methods.searchMessages, {
          query,
          pageToken,
          pageSize: kSearchPageSize,
          utcOffsetMinutes: -new Date().getTimezoneOffset(),
        }),
        (response) => ({
          items: response.hits.map((hit) => hitOf(hit, response.asOf)),
          next: response.nextPageToken,
          ...(response.incomplete && {
            warning: 'Search is still catching up, so newer messages may be missing. Try again in a moment.',
          }),
        }),
      ),
  };
}
