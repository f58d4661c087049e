// The newest page of messages of each opened conversation is cached in IndexedDB. While a conversation is
// open, its timeline keeps the cached page up to date. The functions here apply edits and deletions directly
// to a cached page, so that the page can also be updated while its conversation is closed.
import { fromBinary, toBinary } from '@bufbuild/protobuf';

import { ListMessagesResponseSchema, type Message } from '../../gen/parley/v1/api_pb';
import type { TextChanges } from '../common/text_changes';
import type { Store } from '../storage/store';

export const cachedPageName = (account: bigint, conversationId: bigint): string =>
  `${account.toString()}.c${conversationId.toString()}`;

export const withTextChanges = (messages: readonly Message[], changes: TextChanges): Message[] =>
  messages.flatMap((message) => changes.message(message) ?? []);

export function updateCachedPage(store: Store, name: string, changes: TextChanges): Promise<void> {
  return store.updateCached(name, (bytes) => {
    const page = fromBinary(ListMessagesResponseSchema, bytes);
    if (page.messages.every((message) => changes.message(message) === message)) return bytes;
    return toBinary(ListMessagesResponseSchema, {
      ...page,
      messages: withTextChanges(page.messages, changes),
    });
  });
}

export async function updateAllCachedPages(
  store: Store,
  account: bigint,
  changes: TextChanges,
): Promise<void> {
  for (const name of await store.cachedPageNames(account.toString()))
    await updateCachedPage(store, name, changes);
}
