// Implements the `Activity` interface. The model holds all of the user's unread activity items, and derives
// the unread counts and the unread state of messages from them. It also updates the activity lists that the
// views have opened.
import { computed, effect } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import * as api from '../../gen/parley/v1/api_pb';
import { toEmptyOutcome } from '../common/outcomes';
import { stableList } from '../common/stable_list';
import type {
  Activity,
  ActivityItem,
  ActivityKind,
  ActivityList,
  DirectThread,
  ListedMessage,
} from '../contract/activity';
import type { Outcome } from '../contract/common';
import { ActivityEvents } from './activity_events';
import { ActivityPages } from './activity_pages';
import { DirectReplies, type DirectRepliesContext } from './direct_replies';
import { markDirectRead, markRoomRead } from './mark_conversation_read';
import type { ReadState } from './read_state';

const kPageSize = 30;
const kKinds: Readonly<Partial<Record<api.ActivityKind, ActivityKind>>> = {
  [api.ActivityKind.REPLY]: 'reply',
  [api.ActivityKind.ALL]: 'all',
  [api.ActivityKind.THREAD]: 'thread',
};
const methods = api.ActivityService.method;

type Item = api.ActivityItem & { readonly message: api.Message };

const isThread = (item: api.ActivityItem): boolean => item.kind === api.ActivityKind.THREAD;
const itemsOf = (pages: ActivityPages): readonly Item[] =>
  pages.loaded.value?.items.filter((item): item is Item => item.message !== undefined) ?? [];
const byMessageId = (items: readonly Item[]): ReadonlyMap<bigint, Item> =>
  new Map(items.map((item) => [item.message.id, item]));

export interface ActivityContext extends DirectRepliesContext {
  readonly caller: FailoverCaller;
  readonly readState: ReadState;
  readonly listed: (message: api.Message) => ListedMessage;
}

export class ActivityModel implements Activity {
  readonly isAvailable;
  readonly isLoaded = computed(() => this.#unreadPages.loaded.value !== undefined);
  readonly unreadCount = computed(() => this.#unread.value.length);
  // The unread items for mentions and quotes, by message id.
  readonly unreadMessages = computed(() => byMessageId(this.#unread.value.filter((item) => !isThread(item))));
  // The number of unread items, by room id.
  readonly countsByRoom = computed(() => {
    const counts = new Map<bigint, number>();
    for (const { message } of this.#unread.value)
      counts.set(message.roomId, (counts.get(message.roomId) ?? 0) + 1);
    return counts;
  });
  readonly directThreads = computed(() =>
    [...this.#directReplies.byThread.value]
      .flatMap(([threadId, replies]): DirectThread[] =>
        replies
          .slice(-1)
          .map((newest) => ({ ...this.#context.listed(newest), threadId, unreadReplies: replies.length })),
      )
      .sort((a, b) => Number((b.message.id ?? 0n) - (a.message.id ?? 0n))),
  );
  readonly #directReplies: DirectReplies;
  readonly #unread = computed(() => itemsOf(this.#unreadPages).filter((item) => this.#isUnread(item)));
  readonly #unreadThreads = computed(() => byMessageId(this.#unread.value.filter(isThread)));
  readonly #unreadPages: ActivityPages;
  readonly #allPages = new Set<ActivityPages>();
  readonly #events: ActivityEvents;
  #changedAt = 0n; // The log position of the last event that changed the activity.
  #pending: Promise<void> = Promise.resolve();
  readonly #context: ActivityContext;

  constructor(context: ActivityContext) {
    this.#context = context;
    const { reader, account, lifetime, readState } = context;
    this.#unreadPages = new ActivityPages({ reader, lifetime, unreadOnly: true, pageSize: Infinity });
    this.#allPages.add(this.#unreadPages);
    this.#directReplies = new DirectReplies(context);
    this.isAvailable = this.#unreadPages.isAvailable;
    this.#events = new ActivityEvents(reader, account, () => [...this.#allPages].flatMap(itemsOf));
    const stopPruning = effect(() => {
      const unread = byMessageId([...this.#allPages].flatMap(itemsOf).filter((item) => item.unread));
      readState.pruneItems((id) => unread.has(id));
    });
    lifetime.addEventListener('abort', stopPruning);
  }

  // Reloads all activity lists from a state that is at least as new as `position`. Called by
  // AccountModel.#reloadAll(), for example at the start and after missed events.
  restart(position: bigint): void {
    this.#changedAt = position;
    this.#events.reset();
    this.#directReplies.restart(position);
    for (const pages of this.#allPages) this.#track(pages.refetcher.restart(position));
  }

  apply(event: api.WatchResponse): void {
    this.#directReplies.apply(event);
    const changes = this.#events.changesActivity(event);
    if (changes === false) return;
    this.#track(Promise.resolve(changes).then((yes) => (yes ? this.#reload(event.position) : undefined)));
  }

  // Resolves when all reloads that earlier events have caused have succeeded or failed.
  settled(): Promise<void> {
    return this.#pending;
  }

  unreadReplies(threadId: bigint): number {
    const item = this.#unreadThreads.value.get(threadId);
    return item?.unreadReplies ?? this.#directReplies.byThread.value.get(threadId)?.length ?? 0;
  }

  unreadInDirectThreads(conversationId: bigint | undefined): number {
    return this.directThreads.value
      .filter(({ peer }) => peer.conversationId === conversationId)
      .reduce((sum, { unreadReplies }) => sum + unreadReplies, 0);
  }

  list(unreadOnly: boolean): ActivityList {
    const closed = new AbortController();
    const close = (): void => {
      closed.abort();
      this.#allPages.delete(pages);
    };
    this.#context.lifetime.addEventListener('abort', close, { signal: closed.signal });
    const { reader } = this.#context;
    const pages = new ActivityPages({ reader, lifetime: closed.signal, unreadOnly, pageSize: kPageSize });
    this.#allPages.add(pages);
    void pages.refetcher.request(this.#changedAt);
    return {
      items: stableList(
        () =>
          itemsOf(pages)
            .map((item) => this.#shown(item))
            .filter(({ unread }) => unread || !unreadOnly),
        ({ key }) => key,
      ),
      isLoaded: computed(() => pages.loaded.value !== undefined),
      hasMore: computed(() => Boolean(pages.loaded.value?.token)),
      error: pages.error,
      loadMore: () => pages.loadMore(),
      close,
    };
  }

  markRead({ kind, message: { id = 0n, thread } }: ActivityItem): Promise<Outcome> {
    const { caller } = this.#context;
    const upTo = thread?.lastReplyId ?? 0n;
    const writing: Promise<{ position: bigint }> =
      kind === 'thread'
        ? caller.write(methods.markThreadRead, (requestId) => ({ threadId: id, upTo, requestId }))
        : caller.write(methods.markActivityRead, (requestId) => ({ messageIds: [id], requestId }));
    return toEmptyOutcome(writing.then(({ position }) => this.#reload(position)));
  }

  markUnread({ kind, message: { id = 0n, thread } }: ActivityItem): Promise<Outcome> {
    return this.#context.readState.markUnread(kind === 'thread' ? (thread?.lastReplyId ?? id) : id);
  }

  markAllRead(): Promise<Outcome> {
    const { caller } = this.#context;
    const { token } = caller;
    // Mark only up to the position of the loaded lists. Newer items stay unread, because the user cannot have
    // seen them.
    const upTo = [...this.#allPages].reduce((last, { position }) => (position > last ? position : last), 1n);
    const markRest = async (): Promise<void> => {
      const { more, position } = await caller.write(
        methods.markActivityRead,
        (requestId) => ({ upTo, requestId }),
        { token },
      );
      return more ? markRest() : this.#reload(position);
    };
    return toEmptyOutcome(markRest());
  }

  markConversationRead(id: bigint, isRoom: boolean): Promise<Outcome> {
    const { caller } = this.#context;
    if (!isRoom) return toEmptyOutcome(markDirectRead(caller, id));
    const items = this.#unread.peek().filter(({ message }) => message.roomId === id);
    const messageIds = items.filter((item) => !isThread(item)).map(({ message }) => message.id);
    const threads = items
      .filter(isThread)
      .map(({ message }) => ({ threadId: message.id, upTo: message.details?.thread?.lastReplyId ?? 0n }));
    return toEmptyOutcome(markRoomRead(caller, id, { messageIds, threads }));
  }

  #track(reload: Promise<void>): void {
    this.#pending = Promise.all([this.#pending, reload]).then(() => undefined);
  }

  async #reload(position: bigint): Promise<void> {
    if (position > this.#changedAt) this.#changedAt = position;
    await Promise.all([...this.#allPages].map((pages) => pages.refetcher.request(position)));
  }

  // Whether to show the item as unread. An item that the user has seen in this tab counts as read at once,
  // before the cluster has confirmed the read mark.
  #isUnread(item: Item): boolean {
    const { threads, seenItems } = this.#context.readState;
    const { id, details } = item.message;
    if (!item.unread) return false;
    if (!isThread(item)) return !seenItems.value.has(id);
    return (threads.seen.value.get(id) ?? -1n) < (details?.thread?.lastReplyId ?? 0n);
  }

  #shown(item: Item): ActivityItem {
    const unread = this.#isUnread(item);
    return {
      ...this.#context.listed(item.message),
      key: `${isThread(item) ? 't' : 'm'}${item.message.id.toString()}`,
      kind: kKinds[item.kind] ?? 'mention',
      unread,
      unreadReplies: unread ? item.unreadReplies : 0,
    };
  }
}
