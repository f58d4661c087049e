// Loads the messages of an open conversation or thread: the first page, older and newer pages, the messages
// around the target of a jump, and everything again after missed events. An event can arrive while a response
// is still on its way, and that response may lack the event's change. The loader therefore applies such
// events again after it has loaded the response. A response from a lagging node never replaces messages with
// older versions.
import type { MessageInitShape } from '@bufbuild/protobuf';
import { batch, effect, signal } from '@preact/signals';

import { CallError } from '../../api/errors';
import { pause } from '../../api/failover_caller';
import {
  ListMessagesResponseSchema,
  MessageService,
  type ListMessagesRequestSchema,
  type ListMessagesResponse,
  type Message,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import {
  clusterIdOf,
  minPosition,
  kMaxPosition,
  positionAsOf,
  type ClusterReader,
  type ResponseSource,
} from '../common/cluster_reader';
import { errorMessage, toEmptyOutcome } from '../common/outcomes';
import type { TextChanges } from '../common/text_changes';
import type { EventHistory } from '../connection/event_feed';
import { StaleResponseGuard } from '../connection/stale_response_guard';
import { CachedList } from '../storage/cached_list';
import type { Store } from '../storage/store';
import { cachedPageName, withTextChanges } from './cached_pages';
import { Excerpt } from './excerpt';
import type { LoadedMessages } from './loaded_messages';
import { kPageSize, MessageWindow } from './message_window';
import type { TimelinePeer } from './timeline_peer';

export const kMaxPageSize = 500;
const kRetryDelay_ms = 1_500;
const kMaxRetryDelay_ms = 6_000;
// Cached messages are shown only if the first load fails or takes longer than this. Showing them at once
// would be slow, because every conversation would be rendered twice: from the cache, and then from the
// response.
const kCacheFallback_ms = 150;

const sourceOf = ({ asOf }: ListMessagesResponse): ResponseSource => ({
  position: positionAsOf(asOf),
  clusterId: clusterIdOf(asOf),
});

export interface LoaderContext {
  readonly account: bigint;
  readonly reader: ClusterReader;
  readonly store: Store;
  readonly feed: EventHistory;
  readonly textChanges: TextChanges;
}

// What to load, and the steps of loading that depend on the timeline.
export interface LoaderOptions {
  readonly threadId: bigint | undefined;
  readonly isPreview: boolean;
  readonly startId: bigint | undefined; // The first load also fetches the messages around this one.
  // Awaited before each reload. A thread's timeline uses it to load the thread's own state, such as its read
  // position.
  readonly prepare: () => Promise<void>;
  // Returns how many more messages a reload must fetch to reach the first unread one. `newestFirst` holds the
  // messages that the reload has fetched so far.
  readonly missingUnread: (newestFirst: readonly Message[]) => number;
  readonly onReloaded: () => void;
  readonly onOlderPage: (older: readonly Message[]) => void;
}

export class MessageLoader {
  readonly loading = signal<'older' | 'newer' | 'first' | null>('first');
  readonly error = signal<string | null>(null);
  readonly excerpt: Excerpt;
  #olderToken = '';
  #loads = 0;
  readonly #guard: StaleResponseGuard; // Covers the pages of both the main window and the excerpt.
  // True if another reload is needed, because events were missed or a reload was rejected or superseded.
  #isBehind = false;
  #isCatchingUp = false;
  #cached: CachedList<typeof ListMessagesResponseSchema> | undefined;
  readonly #lifetime = new AbortController();
  readonly #stopCaching: () => void;
  readonly #context: LoaderContext;
  readonly #peer: TimelinePeer;
  readonly #messages: LoadedMessages;
  readonly #options: LoaderOptions;

  constructor(context: LoaderContext, peer: TimelinePeer, messages: LoadedMessages, options: LoaderOptions) {
    this.#context = context;
    this.#peer = peer;
    this.#messages = messages;
    this.#options = options;
    this.#guard = new StaleResponseGuard(context.feed);
    this.excerpt = new Excerpt({
      mainWindow: messages.mainWindow,
      window: messages.excerpt,
      page: (beyondId, newestFirst, pageSize) => this.page({ beyondId, newestFirst, pageSize }),
      onRead: (page) => this.#onPage(page),
      onMerged: () => {
        this.#olderToken = '';
      },
    });
    this.#stopCaching = effect(() => {
      if (messages.mainWindow.value !== MessageWindow.empty && this.#guard.hasLoaded) this.#cache?.changed();
    });
  }

  close(): void {
    this.#lifetime.abort();
    this.#stopCaching();
    this.#cached?.close();
  }

  page(request: MessageInitShape<typeof ListMessagesRequestSchema>): Promise<ListMessagesResponse> {
    const { threadId = 0n, isPreview } = this.#options;
    const conversationId = this.#peer.conversationId.peek();
    return this.#context.reader.read(MessageService.method.listMessages, (stale) => ({
      ...(conversationId === undefined ? { peer: this.#peer.name.peek() } : { conversationId }),
      threadId,
      hideThreadReplies: threadId === 0n,
      includeJoins: threadId === 0n && this.#peer.roomId !== undefined,
      preview: isPreview,
      newestFirst: true,
      ...(request as object),
      stale,
    }));
  }

  async loadOlder(): Promise<void> {
    const { mainWindow, excerpt } = this.#messages;
    if (excerpt.peek()) return this.#extendExcerpt('older');
    if (mainWindow.peek().needsOlderPage && this.loading.peek() === null) await this.#loadOlderPage();
    else mainWindow.value = mainWindow.peek().older();
  }

  async loadNewer(): Promise<void> {
    const { mainWindow, excerpt } = this.#messages;
    if (excerpt.peek()) return this.#extendExcerpt('newer');
    mainWindow.value = mainWindow.peek().newer();
  }

  // Reloads all loaded messages, and retries until a node responds.
  async refresh(): Promise<void> {
    const timer = setTimeout(() => void this.#showCached(), kCacheFallback_ms);
    while (!this.#lifetime.signal.aborted && !(await this.reload())) {
      await this.#showCached();
      await pause(kRetryDelay_ms, this.#lifetime.signal);
    }
    clearTimeout(timer);
  }

  // Reloads from the newest message back to the oldest loaded one. Returns false if no node could serve the
  // read, with the reason in `error`.
  async reload(): Promise<boolean> {
    const load = ++this.#loads;
    const isSuperseded = (): boolean => load !== this.#loads || this.#lifetime.signal.aborted;
    // `loaded` returns the messages that this reload must fetch again. In the first load it returns no
    // messages, even if cached messages are shown. The cache may be old, and to reach the cached messages,
    // the reload would have to fetch every message that was sent after them.
    const loaded = (): readonly Message[] =>
      this.#guard.hasLoaded ? this.#messages.mainWindow.peek().all : [];
    try {
      await this.#peer.resolve();
      await this.#options.prepare();
      const pages: ListMessagesResponse[] = [];
      const newestFirst: Message[] = [];
      let asOf = kMaxPosition;
      let wanted = Math.max(this.#options.missingUnread([]), loaded().length, kPageSize);
      let pageToken = '';
      do {
        const page = await this.page({ pageToken, pageSize: Math.min(wanted, kMaxPageSize) });
        if (isSuperseded()) return this.#onSuperseded();
        asOf = minPosition(asOf, positionAsOf(page.asOf));
        if (this.#isRollback({ ...sourceOf(page), position: asOf })) return this.#keepLoaded();
        pages.push(page);
        newestFirst.push(...page.messages);
        pageToken = page.nextPageToken;
        const lacksLoaded = (newestFirst.at(-1)?.id ?? 0n) > (loaded()[0]?.id ?? kMaxPosition);
        wanted = lacksLoaded ? kMaxPageSize : this.#options.missingUnread(newestFirst);
      } while (pageToken !== '' && wanted > 0);
      const isFirst = !this.#guard.hasLoaded;
      const { startId = kMaxPosition } = this.#options;
      const needsExcerpt = isFirst && pageToken !== '' && startId < (newestFirst.at(-1)?.id ?? 0n);
      const around = needsExcerpt ? await this.excerpt.fetch(startId) : undefined;
      if (isSuperseded()) return this.#onSuperseded();
      batch(() => {
        this.#replace(pages, asOf);
        if (around) this.excerpt.show(around);
        this.#options.onReloaded();
      });
      if (!isFirst) await this.#reloadExcerpt();
      return true;
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      return isSuperseded() ? this.#onSuperseded() : this.#onFailed(error);
    }
  }

  apply(event: WatchResponse): void {
    this.#guard.recordEvent(event);
    this.#messages.apply(event);
  }

  // If a lagging node returns older data, the excerpt keeps its messages and another reload is scheduled.
  #reloadExcerpt(): Promise<void> {
    return this.excerpt.reload((page) => {
      const isRollback = this.#isRollback(sourceOf(page));
      if (isRollback) void this.#catchUp();
      return !isRollback;
    });
  }

  async #extendExcerpt(direction: 'older' | 'newer'): Promise<void> {
    if (this.loading.peek() !== null) return;
    this.loading.value = direction;
    const outcome = await toEmptyOutcome(this.excerpt[direction]());
    this.error.value = outcome.ok ? null : outcome.message;
    if (!outcome.ok) await pause(kRetryDelay_ms, this.#lifetime.signal);
    this.loading.value = null;
  }

  async #loadOlderPage(): Promise<void> {
    const load = ++this.#loads;
    const { mainWindow } = this.#messages;
    this.loading.value = 'older';
    try {
      const beyondId = this.#olderToken === '' ? (mainWindow.peek().all[0]?.id ?? 0n) : 0n;
      const page = await this.page({ pageToken: this.#olderToken, pageSize: kPageSize, beyondId });
      if (load !== this.#loads || this.#lifetime.signal.aborted) return;
      // Drop the page if a jump has opened an excerpt meanwhile. The page may hold older versions of the
      // excerpt's messages. When the excerpt is later merged into the main window, the main window's versions
      // are kept, so the page's older versions would replace the excerpt's newer ones.
      if (this.#messages.excerpt.peek()) {
        this.loading.value = null;
        return;
      }
      batch(() => {
        const older = page.messages.reverse();
        mainWindow.value = mainWindow
          .peek()
          .withOlderPage(older, page.nextPageToken !== '')
          .older();
        this.#olderToken = page.nextPageToken;
        this.error.value = null;
        this.loading.value = null;
        this.#options.onOlderPage(older);
        this.#onPage(page);
      });
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      if (load === this.#loads) this.error.value = errorMessage(error);
      // Wait before allowing another load, because the view retries immediately while the top of the list is
      // visible.
      await pause(kRetryDelay_ms, this.#lifetime.signal);
      if (load === this.#loads) this.loading.value = null;
    }
  }

  #onPage(page: ListMessagesResponse): void {
    this.#recordPage(page);
    this.#applyLaterEvents(sourceOf(page));
  }

  #recordPage(page: ListMessagesResponse): void {
    const source = sourceOf(page);
    this.#messages.addJoins(page.joins);
    this.#messages.lowestPagePosition = minPosition(this.#messages.lowestPagePosition, source.position);
    this.#guard.recordPage(source);
  }

  #applyLaterEvents({ position, clusterId }: ResponseSource): void {
    const { feed } = this.#context;
    // A page can come from a restored cluster while the event feed still holds the old cluster's events. Applying
    // those events would bring back messages that the restore lost, so skip them. The timeline is reloaded when
    // the feed moves to the restored cluster.
    if (clusterId !== feed.clusterId) return;
    for (const event of feed.since(position)) this.apply(event);
    if (!feed.hasAllSince(position)) void this.#catchUp();
  }

  // Keeps reloading, with growing pauses, until a node returns a response that is up to date. The outdated
  // messages stay on screen meanwhile.
  async #catchUp(): Promise<void> {
    this.#isBehind = true;
    if (this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    for (let round = 0; this.#isBehind && !this.#lifetime.signal.aborted; ++round) {
      await pause(Math.min(kRetryDelay_ms * 2 ** round, kMaxRetryDelay_ms), this.#lifetime.signal);
      if (this.#isBehind && this.loading.peek() !== 'older') await this.refresh();
    }
    this.#isCatchingUp = false;
  }

  // Called when a later load has superseded a reload. The later load may not cover the same messages, so
  // another reload is scheduled.
  #onSuperseded(): true {
    void this.#catchUp();
    return true;
  }

  // Whether using the response from `source` could undo a change that the timeline already shows. To decide
  // that, StaleResponseGuard must know whether the response is "complete". A response is complete if the
  // recent events that the EventFeed buffers can bring it up to date. The timeline can apply any event to its
  // messages without another request. So a response is complete whenever the EventFeed still has all events
  // after the response's position.
  #isRollback(source: ResponseSource): boolean {
    return this.#guard.isRollback({ ...source, isComplete: this.#context.feed.hasAllSince(source.position) });
  }

  #keepLoaded(): true {
    this.error.value = null;
    this.loading.value = null;
    void this.#catchUp();
    return true;
  }

  #onFailed(error: CallError): boolean {
    this.error.value = errorMessage(error);
    if (error.kind === 'unavailable') return false;
    // In a direct conversation, `#peer` is the other person. If no account has that person's name, there is
    // nothing to show and no message can be sent.
    if (error.reason === 'ACCOUNT_NOT_FOUND') this.#peer.isGone.value = true;
    this.loading.value = null;
    return true;
  }

  // Replaces the main window with the pages of a reload, which are ordered newest first. Each page was read
  // at some log position, and `asOf` is the lowest of those positions.
  #replace(pages: readonly ListMessagesResponse[], asOf: bigint): void {
    const { mainWindow } = this.#messages;
    const response = pages.flatMap(({ messages }) => messages).reverse();
    const olderToken = pages.at(-1)?.nextPageToken ?? '';
    // A cluster that was restored from a backup has a new id, and may lack the newest messages and positions.
    // Loaded messages that are newer than the response are therefore kept only if the cluster id is
    // unchanged.
    const source = { position: asOf, clusterId: clusterIdOf(pages[0]?.asOf) };
    const isSameCluster = this.#guard.isSameCluster(source.clusterId);
    const all = isSameCluster ? [...response, ...this.#newerThan(response, asOf)] : response;
    // In the first load, start from an empty window, because the main window may already show cached
    // messages. replacedBy() keeps the shown range in place, so it would hide the fetched messages that are
    // older than the first cached message on screen.
    const before = this.#guard.hasLoaded ? mainWindow.peek() : MessageWindow.empty;
    if (!isSameCluster) this.#messages.clearJoins();
    this.#guard.recordLoad(source);
    this.#messages.lowestPagePosition = asOf;
    for (const page of pages) this.#recordPage(page);
    mainWindow.value = before.replacedBy(all, olderToken !== '');
    this.#olderToken = olderToken;
    this.error.value = null;
    this.loading.value = null;
    const newest = all.at(-1);
    if (newest) this.#peer.conversationId.value = newest.conversationId;
    this.#isBehind = false;
    this.#applyLaterEvents(source);
  }

  // `response` holds the messages that a reload has fetched. Returns the loaded messages that are newer than
  // `response`, so that they are kept when `response` replaces the list. Applying later events would not
  // restore all of them. For example, the user may have just sent a message that the node has acknowledged,
  // but whose event has not arrived yet.
  #newerThan(response: readonly Message[], asOf: bigint): readonly Message[] {
    const newest = response.at(-1)?.id ?? 0n;
    return this.#messages.mainWindow.peek().all.filter((message) => message.id > asOf && message.id > newest);
  }

  // The cached newest page, which lets the conversation open while no node is reachable. Threads and previews
  // are not cached.
  get #cache(): CachedList<typeof ListMessagesResponseSchema> | undefined {
    const id = this.#peer.conversationId.peek();
    if (id === undefined || this.#options.threadId !== undefined || this.#options.isPreview) return undefined;
    return (this.#cached ??= new CachedList(
      this.#context.store,
      cachedPageName(this.#context.account, id),
      ListMessagesResponseSchema,
      () => ({ messages: this.#messages.mainWindow.peek().all.slice(-kPageSize) }),
    ));
  }

  async #showCached(): Promise<void> {
    const { mainWindow } = this.#messages;
    const isNeeded = (): boolean => this.loading.peek() === 'first' && mainWindow.peek().all.length === 0;
    const cached = isNeeded() ? await this.#cache?.loadCached() : undefined;
    if (!cached || !isNeeded()) return;
    // An edit or a deletion may have arrived while the page was being read from IndexedDB.
    mainWindow.value = MessageWindow.of(withTextChanges(cached.messages, this.#context.textChanges), false);
  }
}
