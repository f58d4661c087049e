// The unread count of each direct conversation. The counts are loaded from a node and then updated by events.
import { signal } from '@preact/signals';

import {
  GetUnreadCountsResponseSchema,
  MessageService,
  PersonalChangeKind,
  type Message,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import {
  clusterIdOf,
  minPosition,
  positionAsOf,
  type LoadResult,
  type ClusterReader,
  type ResponseSource,
} from '../common/cluster_reader';
import type { EventHistory } from '../connection/event_feed';
import { StaleResponseGuard } from '../connection/stale_response_guard';
import { CachedList } from '../storage/cached_list';
import type { Store } from '../storage/store';

const kPageSize = 500;
const kMaxPages = 20;

// The counts are loaded in pages, and each page can be read at a different log position. This maps each
// conversation's id to the position of the page that held its count. The count already includes all messages
// up to that position, so the events of those messages must not increase it again.
type CountedAt = ReadonlyMap<bigint, bigint>;

// Whether the event may change the counts in a way that only a reload reveals.
const needsReload = (event: WatchResponse['event']): boolean =>
  event.case === 'personalChange'
    ? event.value.kind === PersonalChangeKind.MARKED_UNREAD
    : event.case === 'read' || event.case === 'deleted' || event.case === 'accountGone';

export class DirectUnreadCounts {
  readonly counts = signal<ReadonlyMap<bigint, number>>(new Map()); // Keyed by conversation id.
  readonly isLoaded = signal(false);
  readonly #guard: StaleResponseGuard;
  #loads = 0;
  #countedAt: CountedAt = new Map();
  readonly #cached;
  readonly #reader: ClusterReader;
  readonly #account: bigint;
  readonly #feed: EventHistory;

  constructor(reader: ClusterReader, account: bigint, feed: EventHistory, store: Store) {
    this.#reader = reader;
    this.#account = account;
    this.#feed = feed;
    this.#guard = new StaleResponseGuard(feed);
    const counts = () =>
      [...this.counts.peek()].map(([conversationId, unreadCount]) => ({ conversationId, unreadCount }));
    this.#cached = new CachedList(
      store,
      `${account.toString()}.unread`,
      GetUnreadCountsResponseSchema,
      () => ({ counts: counts() }),
    );
  }

  close(): void {
    this.#cached.close();
  }

  // Shows the counts that were cached when the web app was last used.
  async loadCached(): Promise<void> {
    const cached = await this.#cached.loadCached();
    if (cached && !this.#guard.hasLoaded)
      this.counts.value = new Map(cached.counts.map((each) => [each.conversationId, each.unreadCount]));
  }

  #setCounts(counts: ReadonlyMap<bigint, number>): void {
    this.counts.value = counts;
    this.#cached.changed();
  }

  // Loads the counts, in at most kMaxPages pages. The result includes the id of the cluster that served them.
  async load(): Promise<LoadResult & ResponseSource> {
    const load = ++this.#loads;
    const counts = new Map<bigint, number>();
    const countedAt = new Map<bigint, bigint>();
    let token = '';
    let asOf: bigint | undefined;
    let clusterId = '';
    for (let page = 0; page < kMaxPages; ++page) {
      const pageToken = token;
      const response = await this.#reader.read(MessageService.method.getUnreadCounts, (stale) => ({
        pageSize: kPageSize,
        pageToken,
        stale,
      }));
      asOf = minPosition(asOf, positionAsOf(response.asOf));
      clusterId = clusterIdOf(response.asOf);
      for (const each of response.counts) {
        counts.set(each.conversationId, each.unreadCount);
        countedAt.set(each.conversationId, positionAsOf(response.asOf));
      }
      token = response.nextPageToken;
      if (token === '') break;
    }
    const position = asOf ?? 0n;
    let isComplete = this.#feed.hasAllSince(position);
    for (const { event } of this.#feed.since(position)) {
      if (event.case === 'message') this.#count(counts, countedAt, event.value);
      else if (needsReload(event)) isComplete = false;
    }
    const result = { position, clusterId, isComplete };
    if (load !== this.#loads) return result;
    if (!this.#guard.accept(result)) return { ...result, isComplete: false };
    this.#countedAt = countedAt;
    this.#setCounts(counts);
    this.isLoaded.value = true;
    return result;
  }

  // Updates the counts for one event. Returns true if the event's effect cannot be computed locally, so that
  // the counts must be reloaded.
  apply(event: WatchResponse): boolean {
    this.#guard.recordEvent(event);
    if (this.#guard.isLate(event)) return false;
    if (event.event.case !== 'message') return needsReload(event.event);
    const counts = new Map(this.counts.peek());
    if (this.#count(counts, this.#countedAt, event.event.value)) this.#setCounts(counts);
    return false;
  }

  #count(counts: Map<bigint, number>, countedAt: CountedAt, message: Message): boolean {
    if (message.recipientId !== this.#account || message.senderId === this.#account || message.read)
      return false;
    if (message.id <= (countedAt.get(message.conversationId) ?? 0n)) return false;
    counts.set(message.conversationId, (counts.get(message.conversationId) ?? 0) + 1);
    return true;
  }
}
