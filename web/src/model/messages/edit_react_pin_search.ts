// Implements the `Messages` interface: editing, deleting, reactions, pins and search. A change becomes
// visible when its event arrives.
import { MessageService, type Message } from '../../gen/parley/v1/api_pb';
import type { Caller } from '../../api/caller';
import { peerOf } from '../conversations/conversation_list';
import { dateOf, type Reading } from '../common/cluster_reader';
import { answered, finished } from '../common/outcomes';
import { ShownMessages } from './shown_messages';
import type { Hit, Messages } from '../contract/team';

const kHitsAtOnce = 20;
const methods = MessageService.method;

export function createMessages(caller: Caller, reading: Reading, account: bigint): Messages {
  const shown = new ShownMessages(account, new Map());
  const hitOf = (message: Message): Hit => ({ message: shown.ofMessage(message), peer: { name: peerOf(message, account).name, conversationId: message.conversationId } });
  return {
    edit: (messageId, body) => finished(caller.write(methods.editMessage, (requestId) => ({ messageId, body, requestId }))),
    retract: (messageId) => finished(caller.write(methods.retractMessage, (requestId) => ({ messageId, requestId }))),
    react: (messageId, emoji, isWanted) => finished(caller.write(methods.react, (requestId) => ({ messageId, emoji, remove: !isWanted, requestId }))),
    pin: (messageId, isWanted) => finished(caller.write(methods.pinMessage, (requestId) => ({ messageId, remove: !isWanted, requestId }))),
    story: (messageId) => answered(caller.read(methods.getMessage, { messageId }), ({ earlier, readBy, readByCount }) => ({
      earlier: earlier.map(({ body, writtenAt }) => ({ body, at: dateOf(writtenAt) })), readBy, readByCount,
    })),
    pinned: (conversationId, pageToken) => answered(reading.read(methods.listMessages, (stale) => ({ conversationId, pinnedOnly: true, newestFirst: true, pageToken, stale })), (answer) =>
      // Nodes of older releases ignore pinned_only and list all messages.
      (answer.messages.every(({ details }) => details?.pinned) ? { items: answer.messages.map(hitOf), next: answer.nextPageToken } : { items: [] })),
    search: (query, pageToken) => answered(caller.read(methods.searchMessages, { query, pageToken, pageSize: kHitsAtOnce, utcOffsetMinutes: -new Date().getTimezoneOffset() }), (answer) => ({
      items: answer.hits.flatMap(({ message, before, after }) => (message ? { ...hitOf(message), before, after } : [])),
      next: answer.nextPageToken,
      ...(answer.incomplete && { caveat: 'Search is still catching up, so newer messages may be missing. Try again in a moment.' }),
    })),
  };
}
