// The unread count of each direct conversation. The counts are loaded from a node and then updated by events.
import { computed, signal } from '@preact/signals';

import { GetUnreadCountsResponseSchema, MessageService, type Message, type WatchResponse } from '../../gen/parley/v1/api_pb';
import type { Feed } from '../connection/event_feed';
import { Kept } from '../storage/cached_list';
import { earlier, positionAsOf, type Read, type Reading } from '../common/cluster_reader';
import type { Store } from '../storage/store';

const kPageSize = 500;
const kMostPages = 20;

const mayLower = (event: WatchResponse['event']): boolean => event.case === 'read' || event.case === 'deleted' || event.case === 'accountGone';

export class Unread {
  readonly counts = signal<ReadonlyMap<bigint, number>>(new Map()); // Keyed by conversation id.
  readonly total = computed(() => [...this.counts.value.values()].reduce((sum, count) => sum + count, 0));
  private asOf = 0n; // The log position up to which the counts are current.
  private loads = 0;
  private readonly kept;

  constructor(
    private readonly reading: Reading,
    private readonly account: bigint,
    private readonly feed: Pick<Feed, 'since' | 'hasAllSince'>,
    store: Store,
  ) {
    const counts = () => [...this.counts.peek()].map(([conversationId, unreadCount]) => ({ conversationId, unreadCount }));
    this.kept = new Kept(store, `${account.toString()}.unread`, GetUnreadCountsResponseSchema, () => ({ counts: counts() }));
  }

  close(): void {
    this.kept.close();
  }

  // Shows the counts that were cached when the web app was last used.
  async recall(): Promise<void> {
    const kept = await this.kept.recall();
    if (kept && this.asOf === 0n) this.counts.value = new Map(kept.counts.map((each) => [each.conversationId, each.unreadCount]));
  }

  private show(counts: ReadonlyMap<bigint, number>): void {
    this.counts.value = counts;
    this.kept.changed();
  }

  // Loads all counts. The result includes the id of the cluster that served them.
  async load(): Promise<Read & { readonly clusterId: string }> {
    const load = ++this.loads;
    const counts = new Map<bigint, number>();
    let token = '';
    let asOf: bigint | undefined;
    let clusterId = '';
    for (let page = 0; page < kMostPages; ++page) {
      const pageToken = token;
      const answer = await this.reading.read(MessageService.method.getUnreadCounts, (stale) => ({ pageSize: kPageSize, pageToken, stale }));
      asOf = earlier(asOf, positionAsOf(answer.asOf));
      clusterId = answer.asOf?.clusterId ?? '';
      for (const each of answer.counts) counts.set(each.conversationId, each.unreadCount);
      token = answer.nextPageToken;
      if (token === '') break;
    }
    const position = asOf ?? 0n;
    let isWhole = this.feed.hasAllSince(position);
    const events = this.feed.since(position);
    for (const { event } of events) {
      if (event.case === 'message') this.count(counts, event.value);
      else if (mayLower(event)) isWhole = false;
    }
    // An incomplete response that is no newer than the current counts would only roll them back.
    if (load === this.loads && (position > this.asOf || isWhole)) {
      this.asOf = position;
      this.show(counts);
      for (const event of events) this.heard(event);
    }
    return { position, clusterId, isWhole };
  }

  // Returns true if the event's effect cannot be computed locally, so that the counts must be reloaded.
  apply(event: WatchResponse): boolean {
    if (event.position <= this.asOf) return false;
    this.heard(event);
    if (event.event.case !== 'message') return mayLower(event.event);
    const counts = new Map(this.counts.peek());
    if (this.count(counts, event.event.value)) this.show(counts);
    return false;
  }

  // Advances `asOf` to the event's position, unless events in between were missed.
  private heard(event: WatchResponse): void {
    if (event.position > this.asOf && this.feed.hasAllSince(this.asOf)) this.asOf = event.position;
  }

  private count(counts: Map<bigint, number>, message: Message): boolean {
    if (message.recipientId !== this.account || message.senderId === this.account || message.read) return false;
    counts.set(message.conversationId, (counts.get(message.conversationId) ?? 0) + 1);
    return true;
  }
}
