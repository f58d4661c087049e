// The unread thread-only replies that the user has received in direct conversations. These replies are
// ordinary unread direct messages and have no activity items. A conversation does not show its thread-only
// replies, so the views need this list to lead the user to the threads that contain them.
import { computed, signal } from '@preact/signals';

import { MessageService, type Message, type WatchResponse } from '../../gen/parley/v1/api_pb';
import {
  clusterIdOf,
  kMaxPosition,
  minPosition,
  positionAsOf,
  type ClusterReader,
} from '../common/cluster_reader';
import { newerCopy, threadIdOf } from '../common/message_versions';
import { Refetcher, type Fetched } from '../common/refetcher';
import type { EventHistory } from '../connection/event_feed';
import { StaleResponseGuard } from '../connection/stale_response_guard';
import { markedUnreadBy } from './read_state';

const kPageSize = 500;

export interface DirectRepliesContext {
  readonly reader: ClusterReader;
  readonly account: bigint;
  readonly feed: EventHistory;
  readonly lifetime: AbortSignal;
}

export class DirectReplies {
  // The replies of each thread, oldest first, by the id of the thread's first message.
  readonly byThread = computed(() => {
    const threads = new Map<bigint, Message[]>();
    for (const reply of this.#replies.value) {
      const id = threadIdOf(reply);
      if (!threads.get(id)?.push(reply)) threads.set(id, [reply]);
    }
    return threads;
  });
  readonly #replies = signal<readonly Message[]>([]); // Oldest first.
  readonly #refetcher: Refetcher<readonly Message[]>;
  readonly #guard: StaleResponseGuard;
  readonly #context: DirectRepliesContext;

  constructor(context: DirectRepliesContext) {
    this.#context = context;
    this.#guard = new StaleResponseGuard(context.feed);
    this.#refetcher = new Refetcher({
      lifetime: context.lifetime,
      load: () => this.#load(),
      accept: ({ position, clusterId }) => {
        const isComplete = context.feed.hasAllSince(position) && this.#refetcher.isCurrent(position);
        return this.#guard.accept({ position, clusterId, isComplete });
      },
      onLoaded: (loaded, position) => {
        const later = context.feed.since(position);
        this.#replies.value = later.reduce((replies, event) => this.#withEvent(replies, event), loaded);
        // `apply` skips every event at or below the position at which the list was last loaded. A cluster
        // that was restored from a backup can have lower positions than that, so `apply` may have skipped its
        // new events until this response arrived. Check the events again here, because a skipped "Mark
        // unread" must still cause a reload.
        for (const event of later) this.#reloadIfMarkedUnread(event);
      },
    });
  }

  restart(position: bigint): void {
    void this.#refetcher.restart(position);
  }

  apply(event: WatchResponse): void {
    this.#guard.recordEvent(event);
    if (this.#guard.isLate(event)) return;
    this.#replies.value = this.#withEvent(this.#replies.peek(), event);
    this.#reloadIfMarkedUnread(event);
  }

  #reloadIfMarkedUnread(event: WatchResponse): void {
    if (markedUnreadBy(event)) void this.#refetcher.request(event.position);
  }

  #withEvent(replies: readonly Message[], { event }: WatchResponse): readonly Message[] {
    if (event.case === 'message') {
      const { id, recipientId, read, details } = event.value;
      const isNew = recipientId === this.#context.account && !read && id > (replies.at(-1)?.id ?? 0n);
      return isNew && details?.threadOnly ? [...replies, event.value] : replies;
    }
    if (replies.length === 0) return replies;
    if (event.case === 'read' || event.case === 'deleted')
      return replies.filter(({ id }) => !event.value.messageIds.includes(id));
    const changed = event.case === 'messageChanged' && event.value.message;
    return changed ? replies.map((reply) => newerCopy(reply, changed)) : replies;
  }

  async #load(): Promise<Fetched<readonly Message[]>> {
    const data: Message[] = [];
    let position = kMaxPosition;
    let clusterId: string;
    let pageToken = '';
    do {
      const page = await this.#context.reader.read(MessageService.method.listMessages, (stale) => ({
        unreadOnly: true,
        onlyThreadReplies: true,
        pageSize: kPageSize,
        pageToken,
        stale,
      }));
      position = minPosition(position, positionAsOf(page.asOf));
      clusterId = clusterIdOf(page.asOf);
      // A node of an older release ignores `onlyThreadReplies`, and returns ordinary messages. Stop in that case: a
      // cluster with such a node has no thread-only replies.
      if (page.messages.some(({ details }) => !details?.threadOnly)) break;
      data.push(...page.messages);
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    return { data, position, clusterId };
  }
}
