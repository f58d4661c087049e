// The list of direct conversations, newest first. It is loaded in pages and then updated by events. Its first
// page is cached, so that the web app can start while no node is reachable.
import { computed, effect, signal } from '@preact/signals';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';

import {
  ConversationSchema,
  ListConversationsResponseSchema,
  MessageService,
  type Conversation,
  type ListConversationsResponse,
  type Message,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import {
  clusterIdOf,
  dateOf,
  positionAsOf,
  type LoadResult,
  type ClusterReader,
} from '../common/cluster_reader';
import { newerCopy } from '../common/message_versions';
import type { EventHistory } from '../connection/event_feed';
import { StaleResponseGuard } from '../connection/stale_response_guard';
import type { ConversationRow } from '../contract/app';
import { textOf } from '../outbox/outbox_states';
import type { OutboxEntry, Store } from '../storage/store';

const kPageSize = 50;
const kMaxPageSize = 500;
const kCacheDelay_ms = 300;
const kLastLineChars = 140;

// A row without the fields that depend on the user's preferences, drafts and activity.
export type BasicRow = Omit<ConversationRow, 'forMe' | 'hasDraft' | 'favorite' | 'level' | 'group'>;

export interface ConversationsContext {
  readonly reader: ClusterReader;
  readonly store: Store;
  readonly account: bigint;
  readonly feed: EventHistory;
  // Called when a page from `loadMore` may be outdated, so that the list must be reloaded.
  readonly onIncomplete: () => void;
  readonly unread: () => ReadonlyMap<bigint, number>;
  readonly entries: () => readonly OutboxEntry[];
}

// Returns the room of a room message, or the other account of a direct message. For a message to oneself,
// that is the user's own account.
export function peerOf(message: Message, account: bigint): { readonly name: string; readonly id: bigint } {
  if (message.roomId !== 0n) return { name: `#${message.details?.room ?? ''}`, id: message.roomId };
  return message.senderId === account
    ? { name: message.recipient, id: message.recipientId }
    : { name: message.sender, id: message.senderId };
}

export function lastLine(body: string): string {
  return body
    .slice(0, 4 * kLastLineChars)
    .replace(/[\s\u0085]+/g, ' ')
    .trim()
    .slice(0, kLastLineChars);
}

const newestFirst = (known: ReadonlyMap<bigint, Conversation>): Conversation[] =>
  [...known.values()].sort((a, b) => ((b.lastMessage?.id ?? 0n) > (a.lastMessage?.id ?? 0n) ? 1 : -1));

export const countWaiting = (entries: readonly OutboxEntry[]): number =>
  entries.filter((entry) => entry.state !== 'failed').length;

export class Conversations {
  readonly hasMore = signal(false);
  readonly isLoaded = signal(false);
  readonly rows = computed(() => this.#buildRows());
  readonly #known = signal<ReadonlyMap<bigint, Conversation>>(new Map());
  #token = '';
  readonly #guard: StaleResponseGuard;
  #loads = 0;
  readonly #stopCaching: () => void;
  #cacheTimer: ReturnType<typeof setTimeout> | undefined;
  readonly #context: ConversationsContext;

  constructor(context: ConversationsContext) {
    this.#context = context;
    this.#guard = new StaleResponseGuard(context.feed);
    this.#stopCaching = effect(() => {
      if (this.#known.value.size > 0 || this.isLoaded.peek())
        this.#cacheTimer ??= setTimeout(() => this.#saveToCache(), kCacheDelay_ms);
    });
  }

  close(): void {
    this.#stopCaching();
    if (this.#cacheTimer !== undefined) this.#saveToCache();
  }

  // Shows the list that was cached when the web app was last used.
  async loadCached(): Promise<void> {
    const bytes = await this.#context.store.getCached(this.#cacheKey);
    if (!bytes || this.isLoaded.peek()) return;
    const { conversations } = fromBinary(ListConversationsResponseSchema, bytes);
    this.#known.value = new Map(conversations.map((each) => [each.id, each]));
    this.isLoaded.value = true;
  }

  // Reloads as many conversations as are already loaded, but at least kPageSize and at most kMaxPageSize.
  async load(): Promise<LoadResult> {
    const load = ++this.#loads;
    const pageSize = Math.min(Math.max(kPageSize, this.#known.peek().size), kMaxPageSize);
    const response = await this.#context.reader.read(MessageService.method.listConversations, (stale) => ({
      pageSize,
      stale,
    }));
    const { known, position, isComplete } = this.#applyLaterEvents(response);
    // Discard the response if another load has started since. That load may be `loadMore`, which fetches only
    // the next page and leaves the existing rows outdated, so report the result as incomplete.
    if (load !== this.#loads) return { position, isComplete: false };
    if (!this.#guard.accept({ position, clusterId: clusterIdOf(response.asOf), isComplete }))
      return { position, isComplete: false };
    this.#token = response.nextPageToken;
    this.#known.value = known;
    this.hasMore.value = this.#token !== '';
    this.isLoaded.value = true;
    return { position, isComplete };
  }

  // Whether conversation `id` is not loaded and may be on a later page. Returns false once the list has
  // kMaxPageSize conversations. Loading further pages is then of little use, because `load` fetches at most
  // that many conversations, and so the next reload would drop the others. Reactive: reads signals.
  mayLoadLater(id: bigint): boolean {
    return this.hasMore.value && this.#known.value.size < kMaxPageSize && !this.#known.value.has(id);
  }

  // Loads the next page, if there is one. Returns false if the page was discarded because another load began.
  async loadMore(): Promise<boolean> {
    if (this.#token === '') return true;
    const load = ++this.#loads;
    const pageToken = this.#token;
    const response = await this.#context.reader.read(MessageService.method.listConversations, (stale) => ({
      pageSize: kPageSize,
      pageToken,
      stale,
    }));
    if (load !== this.#loads) return false;
    const page = this.#applyLaterEvents(response);
    const known = new Map(this.#known.peek());
    // Add only the conversations that are not listed yet. A conversation on this page may be listed already,
    // because the event of a new message has added it to the list. Events keep that listed copy up to date,
    // so the page's copy must not replace it.
    for (const each of response.conversations)
      if (!known.has(each.id)) known.set(each.id, page.known.get(each.id) ?? each);
    this.#token = response.nextPageToken;
    if (!page.isComplete || this.#guard.hasUndeliveredChangesAfter(page.position))
      this.#context.onIncomplete();
    this.#guard.recordPage({ position: page.position, clusterId: clusterIdOf(response.asOf) });
    this.#known.value = known;
    this.hasMore.value = this.#token !== '';
    return true;
  }

  // Returns the conversations of a response, updated with the events that came after it.
  #applyLaterEvents(
    response: ListConversationsResponse,
  ): LoadResult & { readonly known: Map<bigint, Conversation> } {
    const known = new Map(response.conversations.map((each) => [each.id, each]));
    const position = positionAsOf(response.asOf);
    let isComplete = this.#context.feed.hasAllSince(position);
    for (const event of this.#context.feed.since(position))
      if (this.#applyEvent(known, event)) isComplete = false;
    return { known, position, isComplete };
  }

  // Updates the list with an event. Returns true if the event's effect cannot be computed locally, so that the list
  // must be reloaded.
  apply(event: WatchResponse): boolean {
    this.#guard.recordEvent(event);
    if (event.event.case === 'message') {
      // Skip an event that is already reflected in the list that was loaded from the node. Applying the event
      // again could bring back a message that has since been deleted.
      if (!this.#guard.isLate(event)) this.addMessage(event.event.value);
      return false;
    }
    const known = new Map(this.#known.peek());
    if (event.event.case === 'messageChanged' && this.#updateLastMessage(known, event.event.value.message))
      this.#known.value = known;
    return this.#applyEvent(known, event);
  }

  // Records a committed message, from an event or from the response to a send.
  addMessage(message: Message): void {
    const known = new Map(this.#known.peek());
    if (!this.#putMessage(known, message)) return;
    this.#guard.recordWrite(message.id);
    this.#known.value = known;
  }

  // Applies the event to `known`. Returns true if its effect cannot be computed locally.
  #applyEvent(known: Map<bigint, Conversation>, event: WatchResponse): boolean {
    switch (event.event.case) {
      case 'message':
        this.#putMessage(known, event.event.value);
        return false;
      case 'messageChanged':
        this.#updateLastMessage(known, event.event.value.message);
        return false;
      case 'deleted': {
        const deleted = new Set(event.event.value.messageIds);
        return [...known.values()].some(
          (each) => each.lastMessage !== undefined && deleted.has(each.lastMessage.id),
        );
      }
      case 'profileChanged': {
        const { accountId, name } = event.event.value;
        return [...known.values()].some((each) => this.#peerIdOf(each) === accountId && each.peer !== name);
      }
      case 'accountGone': {
        const { accountId } = event.event.value;
        return [...known.values()].some((each) => this.#peerIdOf(each) === accountId);
      }
      default:
        return false;
    }
  }

  #updateLastMessage(known: Map<bigint, Conversation>, changed: Message | undefined): boolean {
    const before = changed && known.get(changed.conversationId);
    if (!changed || before?.lastMessage?.id !== changed.id) return false;
    known.set(before.id, { ...before, lastMessage: newerCopy(before.lastMessage, changed) });
    return true;
  }

  #putMessage(known: Map<bigint, Conversation>, message: Message): boolean {
    if (message.roomId !== 0n) return false;
    const before = known.get(message.conversationId);
    if (before?.lastMessage && before.lastMessage.id >= message.id) return false;
    known.set(
      message.conversationId,
      create(ConversationSchema, {
        id: message.conversationId,
        peer: peerOf(message, this.#context.account).name,
        peerGone: before?.peerGone ?? false,
        lastMessage: message,
      }),
    );
    return true;
  }

  find(peer: {
    readonly name?: string;
    readonly id?: bigint;
    readonly conversationId?: bigint;
  }): BasicRow | undefined {
    const rows = this.rows.peek();
    if (peer.conversationId !== undefined) return rows.find((row) => row.id === peer.conversationId);
    if (peer.id !== undefined) return rows.find((row) => row.id !== undefined && row.peerId === peer.id);
    return rows.find((row) => row.id !== undefined && row.peer === peer.name && !row.peerGone);
  }

  #saveToCache(): void {
    clearTimeout(this.#cacheTimer);
    this.#cacheTimer = undefined;
    const conversations = newestFirst(this.#known.peek()).slice(0, kPageSize);
    const bytes = toBinary(
      ListConversationsResponseSchema,
      create(ListConversationsResponseSchema, { conversations }),
    );
    this.#context.store.putCached(this.#cacheKey, bytes).catch(() => undefined);
  }

  get #cacheKey(): string {
    return `${this.#context.account.toString()}.conversations`;
  }

  #peerIdOf(conversation: Conversation): bigint | undefined {
    return conversation.lastMessage && peerOf(conversation.lastMessage, this.#context.account).id;
  }

  #buildRows(): readonly BasicRow[] {
    const unread = this.#context.unread();
    const waiting = new Map<string, OutboxEntry[]>(); // Keyed by the recipient's name.
    for (const entry of this.#context.entries())
      waiting.set(entry.recipient, [...(waiting.get(entry.recipient) ?? []), entry]);
    const rows = newestFirst(this.#known.value).map((each): BasicRow => {
      const peerId = this.#peerIdOf(each);
      const lastAt = dateOf(each.lastMessage?.sentAt);
      const queued = waiting.get(each.peer);
      if (queued && !each.peerGone) waiting.delete(each.peer);
      const newest = each.peerGone ? undefined : queued?.at(-1);
      return {
        key: `c${each.id.toString()}`,
        id: each.id,
        peer: each.peer,
        ...(peerId === undefined ? {} : { peerId }),
        peerGone: each.peerGone,
        lastLine: lastLine(textOf(newest) ?? each.lastMessage?.body ?? ''),
        ...(lastAt ? { lastAt } : {}),
        lastMine: newest !== undefined || each.lastMessage?.senderId === this.#context.account,
        unread: unread.get(each.id) ?? 0,
        queued: newest ? countWaiting(queued ?? []) : 0,
      };
    });
    // Add a row for each recipient in the outbox that has no loaded conversation. For example, the user may
    // be writing to that recipient for the first time.
    const unconfirmed = [...waiting].map(([peer, entries]): BasicRow => ({
      key: `p${peer}`,
      peer,
      ...(entries[0]?.recipientId === undefined ? {} : { peerId: BigInt(entries[0].recipientId) }),
      peerGone: false,
      lastLine: lastLine(textOf(entries.at(-1)) ?? ''),
      lastMine: true,
      unread: 0,
      queued: countWaiting(entries),
    }));
    return [...unconfirmed, ...rows];
  }
}
