// One open conversation. It loads the messages, applies events to them, and carries out the user's actions. A
// MessageWindow holds the loaded messages and the shown range. The conversation's outbox entries are shown
// after the newest message.
import { batch, computed, effect, signal, type Signal } from '@preact/signals';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';

import type { FailoverCaller } from '../../api/failover_caller';
import { pause } from '../../api/failover_caller';
import { CallError } from '../../api/errors';
import {
  AccountService,
  ListMessagesResponseSchema,
  MessageService,
  type Message,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import { minPosition, kMaxPosition, positionAsOf, type ClusterReader } from '../common/cluster_reader';
import { isRoom } from '../common/names';
import { done, toFailure, toEmptyOutcome, errorMessage } from '../common/outcomes';
import type { EventFeed } from '../connection/event_feed';
import type { Outcome } from '../contract/common';
import {
  kMaxShownMessages,
  type QuotedMessage,
  type ShownMessage,
  type Timeline,
  type UnseenMessages,
} from '../contract/messages';
import { peerOf, type Conversations } from '../conversations/conversation_list';
import type { ReadMarks } from '../conversations/read_marks';
import type { DraftTray } from '../files/draft_tray';
import type { Outbox } from '../outbox/outbox';
import type { RoomList } from '../rooms/room_list';
import type { RoomReadMarks } from '../rooms/room_read_marks';
import type { Attachment, OutboxEntry, Store } from '../storage/store';
import { Excerpt } from './excerpt';
import { MessageWindow } from './message_window';
import { ShownMessages } from './shown_messages';

const kPageSize = 50;
const kMaxPageSize = 500;
const kOlderPageSize = 100;
const kMaxIds = 1_000;
const kMaxLoadedOnOpen = 2_000;
const kRetryDelay_ms = 1_500;
const kMaxRetryDelay_ms = 6_000;
const kCacheDelay_ms = 300;

export interface TimelineContext {
  readonly account: bigint;
  readonly caller: FailoverCaller;
  readonly reader: ClusterReader;
  readonly store: Store;
  readonly outbox: Outbox;
  readonly conversations: Conversations;
  readonly readMarks: ReadMarks;
  readonly rooms: Pick<RoomList, 'rows' | 'membership'>;
  readonly roomReadMarks: RoomReadMarks;
  readonly unread: () => ReadonlyMap<bigint, number>;
  readonly feed: Pick<EventFeed, 'since' | 'hasAllSince'>;
  readonly draft: Signal<string>;
  readonly tray: DraftTray;
  readonly onClose: (timeline: ConversationTimeline) => void;
}

export interface Peer {
  readonly name: string;
  readonly id?: bigint;
  readonly conversationId?: bigint;
}

export class ConversationTimeline implements Timeline {
  readonly peer;
  readonly peerGone = signal(false);
  readonly conversationId = signal<bigint | undefined>(undefined);
  readonly key = computed(() =>
    this.conversationId.value === undefined
      ? `p${this.peer.value}`
      : `c${this.conversationId.value.toString()}`,
  );
  readonly loading = signal<'older' | 'newer' | 'first' | null>('first');
  readonly error = signal<string | null>(null);
  readonly firstUnreadKey = signal<string | null>(null);
  readonly draft: Signal<string>;
  readonly tray: DraftTray;
  readonly storageProblem;
  readonly peerId = signal<bigint | undefined>(undefined);
  private readonly window = signal(MessageWindow.empty);
  private readonly excerpt: Excerpt; // While an excerpt is open, it is shown instead of `window`.
  private readonly roomId: bigint | undefined;
  private readonly shown: ShownMessages;
  // The messages that the user has seen since opening the conversation. They may still be unread, because
  // marking them takes a moment or is switched off.
  private readonly seenHere = signal<ReadonlySet<bigint>>(new Set());
  private openedAt: bigint | undefined; // The id of the newest message at the first load.
  private olderToken = '';
  private loads = 0;
  private asOf: bigint | undefined; // The log position up to which the loaded messages are current.
  // True if events were missed, so that only a reload can bring the messages up to date.
  private isBehind = false;
  private isCatchingUp = false;
  private readonly lifetime = new AbortController();
  private readonly stopWatching: () => void;
  private readonly stopCaching: () => void;
  private readonly stopResettingSeen: () => void;
  private cacheTimer: ReturnType<typeof setTimeout> | undefined;
  readonly hasOlder = computed(() => (this.excerpt.window.value ?? this.window.value).hasOlder);
  readonly hasNewer = computed(() => this.excerpt.window.value !== undefined || this.window.value.hasNewer);
  readonly messages = computed(() => this.#buildShownMessages());
  readonly unseen = computed(() => this.#countUnseen());
  readonly newBelow = computed(() => this.unseen.value.below);

  constructor(
    private readonly context: TimelineContext,
    peer: Peer,
  ) {
    this.peer = signal(peer.name);
    this.draft = context.draft;
    this.tray = context.tray;
    this.storageProblem = context.outbox.storageProblem;
    this.roomId = isRoom(peer.name) ? peer.conversationId : undefined;
    const readUpTo = computed(() => context.rooms.membership(this.roomId ?? 0n)?.readUpTo ?? kMaxPosition);
    this.shown = new ShownMessages(
      context.account,
      context.outbox.keys,
      () => readUpTo.value,
      context.outbox.files,
    );
    this.excerpt = new Excerpt({
      end: this.window,
      page: (beyondId, newestFirst, pageSize) => this.#page('', pageSize, beyondId, newestFirst),
      onRead: (asOf) => this.#applyLaterEvents(asOf),
      onMerged: () => {
        this.olderToken = '';
      },
    });
    this.#updatePeer(peer);
    // Follow the conversation's row in the list, which has the current name, and the id once a first message
    // exists.
    this.stopWatching = effect(() => {
      const id = this.conversationId.value;
      const rows = (this.roomId === undefined ? context.conversations : context.rooms).rows.value;
      const row = id === undefined ? undefined : rows.find((each) => each.id === id);
      this.#updatePeer(
        row
          ? { name: row.peer, ...(row.peerId === undefined ? {} : { id: row.peerId }) }
          : { name: this.peer.peek() },
      );
      if (row?.peerGone) this.peerGone.value = true;
    });
    this.stopCaching = effect(() => {
      const { all } = this.window.value;
      if (this.loading.peek() !== 'first' || all.length > 0) this.#scheduleCacheWrite();
    });
    // When marking as read is switched on, the messages seen while it was off count as unseen again.
    this.stopResettingSeen = effect(() => {
      if (this.context.readMarks.isEnabled.value) this.seenHere.value = new Set();
    });
    void this.refresh();
  }

  close(): void {
    this.lifetime.abort();
    this.stopWatching();
    this.stopCaching();
    this.stopResettingSeen();
    if (this.cacheTimer !== undefined) this.#saveToCache();
    clearTimeout(this.cacheTimer);
    this.context.onClose(this);
  }

  // ---- Loading ----

  async loadOlder(): Promise<void> {
    if (this.excerpt.window.peek()) return this.#extendExcerpt('older');
    if (this.window.peek().needsOlderPage && this.loading.peek() === null) await this.#loadPage();
    this.window.value = this.window.peek().older();
  }

  loadNewer(): Promise<void> {
    if (this.excerpt.window.peek()) return this.#extendExcerpt('newer');
    this.window.value = this.window.peek().newer();
    return Promise.resolve();
  }

  jumpToNewest(): Promise<void> {
    this.excerpt.close();
    this.window.value = this.window.peek().newest();
    return Promise.resolve();
  }

  jumpToFirstUnread(): Promise<void> {
    const first = this.window.peek().all.find((message) => this.#isUnseen(message));
    if (first) this.#showFirstUnread(first);
    return Promise.resolve();
  }

  async jumpTo(id: bigint): Promise<Outcome> {
    if (this.window.peek().find(id)) this.excerpt.close();
    else if (!this.excerpt.window.peek()?.find(id)) {
      const outcome = await toEmptyOutcome(this.excerpt.open(id));
      if (!outcome.ok) return outcome;
    }
    this.#change((window) => (window.find(id) ? window.around(id) : window));
    const isShown = this.messages.peek().some((message) => message.id === id);
    return isShown
      ? done
      : {
          ok: false,
          unknown: false,
          reason: 'MESSAGE_NOT_FOUND',
          message: 'That message was deleted, or was sent before you joined.',
        };
  }

  async #extendExcerpt(direction: 'older' | 'newer'): Promise<void> {
    if (this.loading.peek() !== null) return;
    this.loading.value = direction;
    const outcome = await toEmptyOutcome(this.excerpt[direction]());
    this.error.value = outcome.ok ? null : outcome.message;
    if (!outcome.ok) await pause(kRetryDelay_ms, this.lifetime.signal);
    this.loading.value = null;
  }

  #showFirstUnread(first: Message): void {
    batch(() => {
      this.excerpt.close();
      this.window.value = this.window.peek().around(first.id);
      this.firstUnreadKey.value = this.shown.keyOf(first);
    });
  }

  // Reloads all loaded messages, and retries until a node responds.
  async refresh(): Promise<void> {
    await this.#loadCached().catch(() => undefined);
    while (!this.lifetime.signal.aborted && !(await this.#reload())) {
      await this.#loadCached().catch(() => undefined);
      await pause(kRetryDelay_ms, this.lifetime.signal);
    }
  }

  // Keeps reloading, with growing pauses, while the messages come from a lagging node. They stay on screen
  // meanwhile.
  async #catchUp(): Promise<void> {
    if (this.isCatchingUp) return;
    this.isCatchingUp = true;
    for (let round = 0; this.isBehind && !this.lifetime.signal.aborted; ++round) {
      await pause(Math.min(kRetryDelay_ms * 2 ** round, kMaxRetryDelay_ms), this.lifetime.signal);
      if (this.isBehind && this.loading.peek() !== 'older') await this.refresh();
    }
    this.isCatchingUp = false;
  }

  #applyLaterEvents(asOf: bigint): void {
    for (const event of this.context.feed.since(asOf)) this.apply(event);
    this.#catchUpIfIncomplete(asOf);
  }

  #catchUpIfIncomplete(position: bigint): void {
    if (this.context.feed.hasAllSince(position)) return;
    this.isBehind = true;
    void this.#catchUp();
  }

  // Reloads from the newest message back to the oldest loaded one. Returns false if no node could serve the
  // read, with the reason in `error`.
  async #reload(): Promise<boolean> {
    const load = ++this.loads;
    const { all } = this.window.peek();
    // The first load ignores cached messages, which may be far from the end by now.
    const wanted = (): bigint | undefined =>
      this.openedAt === undefined ? undefined : this.window.peek().all[0]?.id;
    const unread = this.openedAt === undefined ? this.#unreadCount : 0;
    let pageSize = Math.min(Math.max(unread + 10, all.length, kPageSize), kMaxPageSize);
    try {
      await this.#findPeer();
      let token = '';
      let asOf: bigint | undefined;
      const messages: Message[] = [];
      do {
        const response = await this.#page(token, pageSize);
        if (load !== this.loads || this.lifetime.signal.aborted) return this.#onSuperseded();
        asOf = minPosition(asOf, positionAsOf(response.asOf));
        if (this.#isRollback(asOf)) return this.#keepLoaded(asOf);
        messages.push(...response.messages);
        token = response.nextPageToken;
        pageSize = kMaxPageSize;
      } while (
        token !== '' &&
        ((messages.at(-1)?.id ?? 0n) > (wanted() ?? kMaxPosition) || this.#lacksUnread(messages, unread))
      );
      this.#replace(messages.reverse(), token, asOf ?? 0n);
      await this.excerpt.reload();
      return true;
    } catch (error) {
      return this.#loadFailed(error, load);
    }
  }

  // The conversation's unread count, or zero if marking as read is off. With that setting off, messages stay
  // unread, so the first unread message is not a useful place to open.
  get #unreadCount(): number {
    const id = this.conversationId.peek() ?? 0n;
    return this.context.readMarks.isEnabled.peek()
      ? (this.context.rooms.membership(id)?.unreadCount ?? this.context.unread().get(id) ?? 0)
      : 0;
  }

  // Whether the first unread message may be older than `messages`, which are sorted newest first. It checks
  // the oldest received message too, because `count` may not have loaded yet.
  #lacksUnread(messages: readonly Message[], count: number): boolean {
    if (
      this.openedAt !== undefined ||
      !this.context.readMarks.isEnabled.peek() ||
      messages.length >= kMaxLoadedOnOpen
    )
      return false;
    const oldestReceived = messages.findLast((message) => message.senderId !== this.context.account);
    const found = messages.filter((message) => this.shown.isUnread(message)).length;
    return found < count || (oldestReceived !== undefined && this.shown.isUnread(oldestReceived));
  }

  // Called when a later load has superseded a reload. The later load may not cover the same messages, so
  // another reload is scheduled.
  #onSuperseded(): true {
    this.isBehind = true;
    void this.#catchUp();
    return true;
  }

  // Whether a response from position `asOf` has missed events and is no newer than the loaded messages.
  #isRollback(asOf: bigint): boolean {
    return this.asOf !== undefined && asOf <= this.asOf && !this.context.feed.hasAllSince(asOf);
  }

  #keepLoaded(asOf: bigint): true {
    this.error.value = null;
    this.loading.value = null;
    this.#catchUpIfIncomplete(asOf);
    return true;
  }

  async #loadPage(): Promise<void> {
    const load = ++this.loads;
    this.loading.value = 'older';
    try {
      const response = await this.#page(
        this.olderToken,
        kOlderPageSize,
        this.olderToken === '' ? this.window.peek().all[0]?.id : 0n,
      );
      if (load !== this.loads || this.lifetime.signal.aborted) return;
      batch(() => {
        const older = response.messages.reverse();
        this.window.value = this.window.peek().withOlderPage(older, response.nextPageToken !== '');
        // The first load stopped before the first unread message, so move the "New messages" divider up.
        const first =
          this.firstUnreadKey.peek() === null ? undefined : older.find((message) => this.#isUnseen(message));
        if (first) this.firstUnreadKey.value = this.shown.keyOf(first);
        this.olderToken = response.nextPageToken;
        this.error.value = null;
      });
      this.#applyLaterEvents(positionAsOf(response.asOf));
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      if (load === this.loads) this.error.value = errorMessage(error);
      // The view retries immediately while the top of the list is visible.
      await pause(kRetryDelay_ms, this.lifetime.signal);
    } finally {
      if (load === this.loads) this.loading.value = null;
    }
  }

  #page(pageToken: string, pageSize: number, beyondId = 0n, newestFirst = true) {
    const conversationId = this.conversationId.peek();
    const conversation = conversationId === undefined ? { peer: this.peer.peek() } : { conversationId };
    return this.context.reader.read(MessageService.method.listMessages, (stale) => ({
      ...conversation,
      newestFirst,
      beyondId,
      pageSize,
      pageToken,
      stale,
    }));
  }

  #loadFailed(error: unknown, load: number): boolean {
    if (!(error instanceof CallError)) throw error;
    if (load !== this.loads || this.lifetime.signal.aborted) return this.#onSuperseded();
    this.error.value = errorMessage(error);
    if (error.kind === 'unavailable') return false;
    // No account has this name, so there is nothing to show and no message can be sent.
    if (error.reason === 'ACCOUNT_NOT_FOUND') this.peerGone.value = true;
    this.loading.value = null;
    return true;
  }

  // Looks up the account id for the peer's name, so that later messages cannot go to another account that
  // takes the name.
  async #findPeer(): Promise<void> {
    if (this.peerId.peek() !== undefined || this.conversationId.peek() !== undefined) return;
    const name = this.peer.peek();
    const response = await this.context.reader.read(AccountService.method.getAccount, (stale) => ({
      name,
      stale,
    }));
    if (response.account) this.#updatePeer({ name: response.account.name, id: response.account.id });
  }

  #updatePeer(peer: Peer): void {
    batch(() => {
      this.peer.value = peer.name;
      const known = {
        ...peer,
        ...(this.peerId.peek() === undefined ? {} : { id: this.peerId.peek() as bigint }),
      };
      const row =
        this.conversationId.peek() === undefined ? this.context.conversations.find(known) : undefined;
      this.peerId.value = peer.id ?? this.peerId.peek() ?? row?.peerId;
      this.conversationId.value = peer.conversationId ?? this.conversationId.peek() ?? row?.id;
    });
  }

  #replace(response: readonly Message[], olderToken: string, asOf: bigint): void {
    const messages = [...response, ...this.#newerThan(response, asOf)];
    this.asOf = asOf;
    batch(() => {
      this.window.value = this.window.peek().replacedBy(messages, olderToken !== '');
      this.olderToken = olderToken;
      this.error.value = null;
      this.loading.value = null;
      const newest = messages.at(-1);
      if (newest) this.conversationId.value = newest.conversationId;
      this.#moveToFirstUnread();
      for (const event of this.context.feed.since(asOf)) this.apply(event);
    });
    this.isBehind = false;
    this.#catchUpIfIncomplete(asOf);
  }

  // Returns the loaded messages that are newer than the response. A message that the user has just sent is
  // known from the send's response, possibly before its event arrives.
  #newerThan(response: readonly Message[], asOf: bigint): readonly Message[] {
    if (this.asOf === undefined || asOf < this.asOf) return [];
    const newest = response.at(-1)?.id ?? 0n;
    return this.window.peek().all.filter((message) => message.id > asOf && message.id > newest);
  }

  // After the first load, moves the window to the first unread message.
  #moveToFirstUnread(): void {
    if (this.openedAt !== undefined) return;
    const { all } = this.window.peek();
    const first = this.context.readMarks.isEnabled.peek()
      ? all.find((message) => this.shown.isUnread(message))
      : undefined;
    this.openedAt = all.at(-1)?.id ?? 0n;
    if (first) this.#showFirstUnread(first);
  }

  // ---- The cache for starting while no node is reachable ----

  get #cacheKey(): string | undefined {
    const id = this.conversationId.peek();
    return id === undefined ? undefined : `${this.context.account.toString()}.c${id.toString()}`;
  }

  async #loadCached(): Promise<void> {
    const bytes =
      this.#cacheKey === undefined ? undefined : await this.context.store.getCached(this.#cacheKey);
    if (!bytes || this.window.peek().all.length > 0 || this.loading.peek() !== 'first') return;
    this.window.value = MessageWindow.of(fromBinary(ListMessagesResponseSchema, bytes).messages, false);
  }

  #scheduleCacheWrite(): void {
    this.cacheTimer ??= setTimeout(() => {
      this.cacheTimer = undefined;
      this.#saveToCache();
    }, kCacheDelay_ms);
  }

  #saveToCache(): void {
    const messages = this.window.peek().all.slice(-kPageSize);
    if (this.#cacheKey === undefined) return;
    const bytes = toBinary(ListMessagesResponseSchema, create(ListMessagesResponseSchema, { messages }));
    this.context.store.putCached(this.#cacheKey, bytes).catch(() => undefined);
  }

  // ---- Events ----

  apply(event: WatchResponse): void {
    this.#applyEvent(event);
    // If no event was missed, the messages are now current up to this event. `asOf` keeps an older response
    // from rolling them back.
    if (this.asOf !== undefined && event.position > this.asOf && this.context.feed.hasAllSince(this.asOf))
      this.asOf = event.position;
  }

  #applyEvent(event: WatchResponse): void {
    switch (event.event.case) {
      case 'message':
        this.addMessage(event.event.value);
        return;
      case 'messageChanged': {
        const { message } = event.event.value;
        if (message && message.conversationId === this.conversationId.peek())
          this.#change((window) => window.withChanged(message));
        return;
      }
      case 'read':
        this.markRead(event.event.value.messageIds);
        return;
      case 'deleted':
        this.#drop(event.event.value.messageIds);
        return;
      case 'accountGone':
        if (event.event.value.accountId !== this.peerId.peek()) return;
        this.peerGone.value = true;
        // Messages sent to a deleted account are hidden from the sender too.
        this.#drop(
          this.#loaded
            .filter((message) => message.senderId === this.context.account)
            .map((message) => message.id),
        );
        return;
      default:
        return;
    }
  }

  // Adds a committed message, from an event or from the response to a send.
  addMessage(message: Message): void {
    const id = this.conversationId.peek();
    if (
      id === undefined
        ? peerOf(message, this.context.account).id !== this.peerId.peek()
        : id !== message.conversationId
    )
      return;
    const window = this.window.peek().with(message);
    if (window === this.window.peek()) return;
    batch(() => {
      this.conversationId.value = message.conversationId;
      this.window.value = window;
    });
  }

  markRead(ids: readonly bigint[]): void {
    this.#change((window) => window.withRead(new Set(ids)));
  }

  #drop(ids: readonly bigint[]): void {
    this.#change((window) => window.without(new Set(ids)));
  }

  #change(changed: (window: MessageWindow) => MessageWindow): void {
    const excerpt = this.excerpt.window.peek();
    this.window.value = changed(this.window.peek());
    if (excerpt) this.excerpt.window.value = changed(excerpt);
  }

  get #loaded(): readonly Message[] {
    return [...(this.excerpt.window.peek()?.all ?? []), ...this.window.peek().all];
  }

  // ---- What the view shows ----

  #buildShownMessages(): readonly ShownMessage[] {
    const window = this.excerpt.window.value ?? this.window.value;
    const shown = window.shown.map((message) => this.shown.ofMessage(message));
    if (this.hasNewer.value) return shown;
    const committed = new Set(
      window.all.slice(-kMaxShownMessages).map((message) => this.shown.keyOf(message)),
    );
    const waiting = this.context.outbox.entries.value
      .filter((entry) => this.#belongsHere(entry) && !committed.has(entry.key))
      .map((entry) => this.shown.ofEntry(entry));
    return [...shown, ...waiting].slice(-kMaxShownMessages);
  }

  // If marking as read is off, only messages that arrived after opening count as unseen.
  #isUnseen(message: Message): boolean {
    const isNew = this.context.readMarks.isEnabled.value || message.id > (this.openedAt ?? kMaxPosition);
    return isNew && this.shown.isUnread(message) && !this.seenHere.value.has(message.id);
  }

  #countUnseen(): UnseenMessages {
    const { all, first, last } = this.window.value;
    const count = (messages: readonly Message[]): number =>
      messages.filter((message) => this.#isUnseen(message)).length;
    if (this.excerpt.window.value) return { above: 0, shown: new Set(), below: count(all) };
    const shown = all
      .slice(first, last)
      .filter((message) => this.#isUnseen(message))
      .map((message) => this.shown.keyOf(message));
    return { above: count(all.slice(0, first)), shown: new Set(shown), below: count(all.slice(last)) };
  }

  #belongsHere(entry: OutboxEntry): boolean {
    if (entry.roomId !== undefined) return entry.roomId === this.roomId?.toString();
    const id = this.peerId.value;
    return entry.recipientId === undefined || id === undefined
      ? entry.recipient === this.peer.value && !this.peerGone.value
      : entry.recipientId === id.toString();
  }

  // ---- User actions ----

  send(body: string, replyTo?: QuotedMessage): void {
    const hasFiles = this.tray.files.length > 0;
    if (body === '' && !hasFiles) return;
    this.draft.value = '';
    void this.jumpToNewest();
    const extras = {
      ...(this.roomId !== undefined && { roomId: this.roomId.toString() }),
      ...(replyTo && { replyTo }),
    };
    const add = (attachments?: readonly Attachment[]) =>
      this.context.outbox.add(this.peer.peek(), this.peerId.peek(), body, extras, attachments);
    if (hasFiles)
      void this.tray.submit(add).then((isSaved) => {
        if (!isSaved) this.draft.value = body + this.draft.peek();
      });
    else void add();
  }

  retry(key: string): void {
    void this.context.outbox.retry(key);
  }

  discard(key: string): void {
    void this.context.outbox.discard(key);
  }

  async remove(keys: readonly string[]): Promise<Outcome> {
    const wanted = new Set(keys);
    // All batches must use this session, even if another account logs in meanwhile.
    const { token } = this.context.caller;
    for (const key of keys) await this.context.outbox.discard(key);
    const ids = this.#loaded
      .filter((message) => wanted.has(this.shown.keyOf(message)))
      .map((message) => message.id);
    for (let at = 0; at < ids.length; at += kMaxIds) {
      const messageIds = ids.slice(at, at + kMaxIds);
      this.context.readMarks.forget(messageIds);
      try {
        await this.context.caller.write(
          MessageService.method.deleteMessages,
          (requestId) => ({ messageIds, requestId }),
          { token },
        );
      } catch (error) {
        // MESSAGES_NOT_FOUND means that another tab or device has already deleted them.
        if (!(error instanceof CallError) || error.reason !== 'MESSAGES_NOT_FOUND') {
          this.markSeen(messageIds.filter((id) => this.seenHere.peek().has(id)));
          return toFailure(error);
        }
      }
      this.#drop(messageIds);
    }
    return done;
  }

  markSeen(ids: readonly bigint[]): void {
    // Before the first load, the newest cached messages are shown. In a room, marking them would also mark
    // all earlier unread messages as read.
    if (this.roomId !== undefined && this.openedAt === undefined) return;
    const wanted = new Set(ids);
    const unread = this.#loaded
      .filter((message) => wanted.has(message.id) && this.shown.isUnread(message))
      .map((message) => message.id);
    if (unread.some((id) => !this.seenHere.peek().has(id)))
      this.seenHere.value = new Set([...this.seenHere.peek(), ...unread]);
    if (this.roomId === undefined) this.context.readMarks.add(unread);
    else if (this.context.readMarks.isEnabled.peek())
      this.context.roomReadMarks.add(this.roomId, unread.at(-1) ?? 0n);
  }

  markAllSeen(): void {
    const { all } = this.window.peek();
    const isAbove =
      this.roomId === undefined &&
      this.olderToken !== '' &&
      this.#mayBeUnreadAbove(all, this.#unreadCount - this.#countUnread(all));
    const above = isAbove ? this.#unreadAbove() : undefined;
    this.markSeen(all.filter((message) => this.#isUnseen(message)).map((message) => message.id));
    if (above) void this.context.readMarks.addAll(above);
  }

  #countUnread(messages: readonly Message[]): number {
    return messages.filter((message) => this.shown.isUnread(message)).length;
  }

  // Whether there may be unread messages before `messages`. `left` is the number of unread messages that are
  // not yet accounted for.
  #mayBeUnreadAbove(messages: readonly Message[], left: number): boolean {
    const oldestReceived = messages.find((message) => message.senderId !== this.context.account);
    return (
      this.context.readMarks.isEnabled.peek() &&
      (left > 0 || oldestReceived === undefined || this.shown.isUnread(oldestReceived))
    );
  }

  // Returns a function that fetches the ids of the unread messages before the loaded ones, one page per call.
  // It returns undefined when there are no more.
  #unreadAbove(): () => Promise<readonly bigint[] | undefined> {
    let token = this.olderToken;
    let left = this.#unreadCount - this.#countUnread(this.window.peek().all);
    return async () => {
      if (token === '') return undefined;
      const response = await this.#page(token, kMaxPageSize);
      const messages = response.messages.reverse();
      left -= this.#countUnread(messages);
      token = this.#mayBeUnreadAbove(messages, left) ? response.nextPageToken : '';
      return messages.filter((message) => this.shown.isUnread(message)).map((message) => message.id);
    };
  }
}
