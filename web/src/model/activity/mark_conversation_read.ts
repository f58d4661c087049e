// Marks a whole conversation as read without opening it.
import type { FailoverCaller } from '../../api/failover_caller';
import { ActivityService, MessageService, RoomService } from '../../gen/parley/v1/api_pb';

const kMaxPageSize = 500;
const kMaxItemIds = 200;

// The unread activity items of one room.
export interface UnreadItems {
  readonly messageIds: readonly bigint[];
  readonly threads: readonly { readonly threadId: bigint; readonly upTo: bigint }[];
}

// Marks a room's messages and its activity items as read. A room's read position does not affect its activity
// items, so the items are marked separately.
export async function markRoomRead(caller: FailoverCaller, roomId: bigint, items: UnreadItems) {
  const options = { token: caller.token };
  const { markActivityRead, markThreadRead } = ActivityService.method;
  await caller.write(RoomService.method.markRoomRead, (requestId) => ({ roomId, requestId }), options);
  for (let start = 0; start < items.messageIds.length; start += kMaxItemIds) {
    const messageIds = items.messageIds.slice(start, start + kMaxItemIds);
    await caller.write(markActivityRead, (requestId) => ({ messageIds, requestId }), options);
  }
  for (const thread of items.threads)
    await caller.write(markThreadRead, (requestId) => ({ ...thread, requestId }), options);
}

export async function markDirectRead(caller: FailoverCaller, conversationId: bigint) {
  const options = { token: caller.token };
  const { listMessages, markRead } = MessageService.method;
  for (let hasMore = true; hasMore;) {
    const page = await caller.read(listMessages, {
      conversationId,
      unreadOnly: true,
      pageSize: kMaxPageSize,
    });
    const messageIds = page.messages.map(({ id }) => id);
    if (messageIds.length === 0) return;
    await caller.write(markRead, (requestId) => ({ messageIds, requestId }), options);
    hasMore = page.nextPageToken !== '';
  }
}
