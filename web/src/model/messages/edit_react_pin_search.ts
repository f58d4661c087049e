// Implements the `Messages` interface: editing, deleting, reactions, pins, search and permanent links. A change
// becomes visible when its event arrives.
import { create } from '@bufbuild/protobuf';

import type { FailoverCaller } from '../../api/failover_caller';
import { MessageSchema, MessageService } from '../../gen/parley/v1/api_pb';
import { dateOf, type ClusterReader } from '../common/cluster_reader';
import { toOutcome, toEmptyOutcome } from '../common/outcomes';
import type { MessageLocation, Messages } from '../contract/team';
import type { LinkedMessages } from './linked_messages';
import { messageLister } from './shown_messages';

const kSearchPageSize = 20;
const methods = MessageService.method;

type IsMember = (roomId: bigint) => Promise<boolean>;

// Finds a message that the user can see, or one in an open room that the user could preview.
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

export function createMessages(
  caller: FailoverCaller,
  reader: ClusterReader,
  account: bigint,
  isMember: IsMember,
  linked: LinkedMessages,
): Messages {
  const hitOf = messageLister(account);
  return {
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
        (response) =>
          // Nodes of older releases ignore pinned_only and list all messages. If the response has a message
          // that is not pinned, it came from such a node, so report no pins.
          response.messages.every(({ details }) => details?.pinned)
            ? { items: response.messages.map(hitOf), next: response.nextPageToken }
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
          items: response.hits.flatMap(({ message, before, after }) =>
            message ? { ...hitOf(message), before, after } : [],
          ),
          next: response.nextPageToken,
          ...(response.incomplete && {
            warning: 'Search is still catching up, so newer messages may be missing. Try again in a moment.',
          }),
        }),
      ),
  };
}
