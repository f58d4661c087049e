// Implements the `Messages` interface: editing, deleting, reactions, pins and search. A change becomes
// visible when its event arrives.
import type { FailoverCaller } from '../../api/failover_caller';
import { MessageService, type Message } from '../../gen/parley/v1/api_pb';
import { dateOf, type ClusterReader } from '../common/cluster_reader';
import { toOutcome, toEmptyOutcome } from '../common/outcomes';
import type { SearchHit, Messages } from '../contract/team';
import { peerOf } from '../conversations/conversation_list';
import { ShownMessages } from './shown_messages';

const kSearchPageSize = 20;
const methods = MessageService.method;

export function createMessages(caller: FailoverCaller, reader: ClusterReader, account: bigint): Messages {
  const shown = new ShownMessages(account, new Map());
  const hitOf = (message: Message): SearchHit => ({
    message: shown.ofMessage(message),
    peer: { name: peerOf(message, account).name, conversationId: message.conversationId },
  });
  return {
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
          // Nodes of older releases ignore pinned_only and list all messages.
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
