// One open conversation. It loads the messages, applies events to them, and carries out the user's actions. A
// MessageWindow holds the loaded messages and the shown range. The conversation's outbox entries are shown
// after the newest message.
import { batch, computed, effect, signal, type Signal } from '@preact/signals';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';

import { AccountService, ListMessagesResponseSchema, MessageService, type Message, type WatchResponse } from '../../gen/parley/v1/api_pb';
import type { Caller } from '../../api/caller';
import { pause } from '../../api/caller';
import { CallError } from '../../api/errors';
import { kMaxShownMessages, type Quoted, type ShownMessage, type Timeline, type Unseen } from '../contract/messages';
import type { Outcome } from '../contract/common';
import { peerOf, type Conversations } from '../conversations/conversation_list';
import { Excerpt } from './excerpt';
import type { Feed } from '../connection/event_feed';
import type { DraftTray } from '../files/draft_tray';
import { MessageWindow } from './message_window';
import { isRoom } from '../common/names';
import type { Outbox } from '../outbox/outbox';
import type { ReadMarks } from '../conversations/read_marks';
import { earlier, kNewest, positionAsOf, type Reading } from '../common/cluster_reader';
import { done, failure, finished, plainWords } from '../common/outcomes';
import type { RoomList } from '../rooms/room_list';
import type { RoomMarks } from '../rooms/room_read_marks';
import { ShownMessages } from './shown_messages';
import type { Attachment, OutboxEntry, Store } from '../storage/store';

const kPageSize = 50;
const kMostPageSize = 500;
const kOlderPageSize = 100;
const kMostIds = 1_000;
const kMostLoadedAtOpening = 2_000;
const kAgain_ms = 1_500;
const kLongestAgain_ms = 6_000;
const kKeep_ms = 300;

export interface TimelineWorld {
  readonly account: bigint;
  readonly caller: Caller;
  readonly reading: Reading;
  readonly store: Store;
  readonly outbox: Outbox;
  readonly conversations: Conversations;
  readonly readMarks: ReadMarks;
  readonly rooms: Pick<RoomList, 'rows' | 'seat'>;
  readonly roomMarks: RoomMarks;
  readonly unread: () => ReadonlyMap<bigint, number>;
  readonly feed: Pick<Feed, 'since' | 'hasAllSince'>;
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
  readonly key = computed(() => (this.conversationId.value === undefined ? `p${this.peer.value}` : `c${this.conversationId.value.toString()}`));
  readonly loading = signal<'older' | 'newer' | 'first' | null>('first');
  readonly error = signal<string | null>(null);
  readonly newLineBefore = signal<string | null>(null);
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
  private readonly over = new AbortController();
  private readonly stopWatching: () => void;
  private readonly stopKeeping: () => void;
  private readonly stopForgetting: () => void;
  private keepTimer: ReturnType<typeof setTimeout> | undefined;
  readonly hasOlder = computed(() => (this.excerpt.window.value ?? this.window.value).hasOlder);
  readonly hasNewer = computed(() => this.excerpt.window.value !== undefined || this.window.value.hasNewer);
  readonly messages = computed(() => this.show());
  readonly unseen = computed(() => this.countUnseen());
  readonly newBelow = computed(() => this.unseen.value.below);

  constructor(
    private readonly world: TimelineWorld,
    peer: Peer,
  ) {
    this.peer = signal(peer.name);
    this.draft = world.draft;
    this.tray = world.tray;
    this.storageProblem = world.outbox.storageProblem;
    this.roomId = isRoom(peer.name) ? peer.conversationId : undefined;
    const readUpTo = computed(() => world.rooms.seat(this.roomId ?? 0n)?.readUpTo ?? kNewest);
    this.shown = new ShownMessages(world.account, world.outbox.keys, () => readUpTo.value, world.outbox.files);
    this.excerpt = new Excerpt({
      end: this.window,
      page: (beyondId, newestFirst, pageSize) => this.page('', pageSize, beyondId, newestFirst),
      onRead: (asOf) => { this.carryOn(asOf); },
      onJoined: () => { this.olderToken = ''; },
    });
    this.adopt(peer);
    // Follow the conversation's row in the list, which has the current name, and the id once a first message
    // exists.
    this.stopWatching = effect(() => {
      const id = this.conversationId.value;
      const rows = (this.roomId === undefined ? world.conversations : world.rooms).rows.value;
      const row = id === undefined ? undefined : rows.find((each) => each.id === id);
      this.adopt(row ? { name: row.peer, ...(row.peerId === undefined ? {} : { id: row.peerId }) } : { name: this.peer.peek() });
      if (row?.peerGone) this.peerGone.value = true;
    });
    this.stopKeeping = effect(() => {
      const { all } = this.window.value;
      if (this.loading.peek() !== 'first' || all.length > 0) this.keepSoon();
    });
    // When marking as read is switched on, the messages seen while it was off count as unseen again.
    this.stopForgetting = effect(() => { if (this.world.readMarks.isWanted.value) this.seenHere.value = new Set(); });
    void this.refresh();
  }

  close(): void {
    this.over.abort();
    this.stopWatching();
    this.stopKeeping();
    this.stopForgetting();
    if (this.keepTimer !== undefined) this.keep();
    clearTimeout(this.keepTimer);
    this.world.onClose(this);
  }

  // ---- Loading ----

  async loadOlder(): Promise<void> {
    if (this.excerpt.window.peek()) return this.extendExcerpt('older');
    if (this.window.peek().needsOlderPage && this.loading.peek() === null) await this.loadPage();
    this.window.value = this.window.peek().older();
  }

  loadNewer(): Promise<void> {
    if (this.excerpt.window.peek()) return this.extendExcerpt('newer');
    this.window.value = this.window.peek().newer();
    return Promise.resolve();
  }

  jumpToNewest(): Promise<void> {
    this.excerpt.leave();
    this.window.value = this.window.peek().newest();
    return Promise.resolve();
  }

  jumpToFirstUnread(): Promise<void> {
    const first = this.window.peek().all.find((message) => this.isUnseen(message));
    if (first) this.showFirstUnread(first);
    return Promise.resolve();
  }

  async jumpTo(id: bigint): Promise<Outcome> {
    if (this.window.peek().find(id)) this.excerpt.leave();
    else if (!this.excerpt.window.peek()?.find(id)) {
      const outcome = await finished(this.excerpt.open(id));
      if (!outcome.ok) return outcome;
    }
    this.change((window) => (window.find(id) ? window.around(id) : window));
    const isShown = this.messages.peek().some((message) => message.id === id);
    return isShown ? done : { ok: false, unknown: false, reason: 'MESSAGE_NOT_FOUND', message: 'That message was deleted, or was sent before you joined.' };
  }

  private async extendExcerpt(way: 'older' | 'newer'): Promise<void> {
    if (this.loading.peek() !== null) return;
    this.loading.value = way;
    const outcome = await finished(this.excerpt[way]());
    this.error.value = outcome.ok ? null : outcome.message;
    if (!outcome.ok) await pause(kAgain_ms, this.over.signal);
    this.loading.value = null;
  }

  private showFirstUnread(first: Message): void {
    batch(() => {
      this.excerpt.leave();
      this.window.value = this.window.peek().around(first.id);
      this.newLineBefore.value = this.shown.keyOf(first);
    });
  }

  // Reloads all loaded messages, and retries until a node responds.
  async refresh(): Promise<void> {
    await this.recall().catch(() => undefined);
    while (!this.over.signal.aborted && !(await this.reload())) {
      await this.recall().catch(() => undefined);
      await pause(kAgain_ms, this.over.signal);
    }
  }

  // Keeps reloading, with growing pauses, while the messages come from a lagging node. They stay on screen
  // meanwhile.
  private async catchUp(): Promise<void> {
    if (this.isCatchingUp) return;
    this.isCatchingUp = true;
    for (let turn = 0; this.isBehind && !this.over.signal.aborted; ++turn) {
      await pause(Math.min(kAgain_ms * 2 ** turn, kLongestAgain_ms), this.over.signal);
      if (this.isBehind && this.loading.peek() !== 'older') await this.refresh();
    }
    this.isCatchingUp = false;
  }

  private carryOn(asOf: bigint): void {
    for (const event of this.world.feed.since(asOf)) this.apply(event);
    this.noteAsOf(asOf);
  }

  private noteAsOf(position: bigint): void {
    if (this.world.feed.hasAllSince(position)) return;
    this.isBehind = true;
    void this.catchUp();
  }

  // Reloads from the newest message back to the oldest loaded one. Returns false if no node could serve the
  // read, with the reason in `error`.
  private async reload(): Promise<boolean> {
    const load = ++this.loads;
    const { all } = this.window.peek();
    // The first load ignores cached messages, which may be far from the end by now.
    const wanted = (): bigint | undefined => (this.openedAt === undefined ? undefined : this.window.peek().all[0]?.id);
    const unread = this.openedAt === undefined ? this.unreadCount : 0;
    let pageSize = Math.min(Math.max(unread + 10, all.length, kPageSize), kMostPageSize);
    try {
      await this.findPeer();
      let token = '';
      let asOf: bigint | undefined;
      const messages: Message[] = [];
      do {
        const answer = await this.page(token, pageSize);
        if (load !== this.loads || this.over.signal.aborted) return this.isOvertaken();
        asOf = earlier(asOf, positionAsOf(answer.asOf));
        if (this.isRollback(asOf)) return this.keepLoaded(asOf);
        messages.push(...answer.messages);
        token = answer.nextPageToken;
        pageSize = kMostPageSize;
      } while (token !== '' && ((messages.at(-1)?.id ?? 0n) > (wanted() ?? kNewest) || this.lacksUnread(messages, unread)));
      this.replace(messages.reverse(), token, asOf ?? 0n);
      await this.excerpt.reload();
      return true;
    } catch (error) {
      return this.loadFailed(error, load);
    }
  }

  // The conversation's unread count, or zero if marking as read is off. With that setting off, messages stay
  // unread, so the first unread message is not a useful place to open.
  private get unreadCount(): number {
    const id = this.conversationId.peek() ?? 0n;
    return this.world.readMarks.isWanted.peek() ? (this.world.rooms.seat(id)?.unreadCount ?? this.world.unread().get(id) ?? 0) : 0;
  }

  // Whether the first unread message may be older than `messages`, which are sorted newest first. It checks
  // the oldest received message too, because `count` may not have loaded yet.
  private lacksUnread(messages: readonly Message[], count: number): boolean {
    if (this.openedAt !== undefined || !this.world.readMarks.isWanted.peek() || messages.length >= kMostLoadedAtOpening) return false;
    const oldestReceived = messages.findLast((message) => message.senderId !== this.world.account);
    const found = messages.filter((message) => this.shown.isUnread(message)).length;
    return found < count || (oldestReceived !== undefined && this.shown.isUnread(oldestReceived));
  }

  // Called when a later load has superseded a reload. The later load may not cover the same messages, so
  // another reload is scheduled.
  private isOvertaken(): true {
    this.isBehind = true;
    void this.catchUp();
    return true;
  }

  // Whether a response from position `asOf` has missed events and is no newer than the loaded messages.
  private isRollback(asOf: bigint): boolean {
    return this.asOf !== undefined && asOf <= this.asOf && !this.world.feed.hasAllSince(asOf);
  }

  private keepLoaded(asOf: bigint): true {
    this.error.value = null;
    this.loading.value = null;
    this.noteAsOf(asOf);
    return true;
  }

  private async loadPage(): Promise<void> {
    const load = ++this.loads;
    this.loading.value = 'older';
    try {
      const answer = await this.page(this.olderToken, kOlderPageSize, this.olderToken === '' ? this.window.peek().all[0]?.id : 0n);
      if (load !== this.loads || this.over.signal.aborted) return;
      batch(() => {
        const older = answer.messages.reverse();
        this.window.value = this.window.peek().withOlderPage(older, answer.nextPageToken !== '');
        // The first load stopped before the first unread message, so move the "New messages" divider up.
        const first = this.newLineBefore.peek() === null ? undefined : older.find((message) => this.isUnseen(message));
        if (first) this.newLineBefore.value = this.shown.keyOf(first);
        this.olderToken = answer.nextPageToken;
        this.error.value = null;
      });
      this.carryOn(positionAsOf(answer.asOf));
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      if (load === this.loads) this.error.value = plainWords(error);
      // The view retries immediately while the top of the list is visible.
      await pause(kAgain_ms, this.over.signal);
    } finally {
      if (load === this.loads) this.loading.value = null;
    }
  }

  private page(pageToken: string, pageSize: number, beyondId = 0n, newestFirst = true) {
    const conversationId = this.conversationId.peek();
    const whose = conversationId === undefined ? { peer: this.peer.peek() } : { conversationId };
    return this.world.reading.read(MessageService.method.listMessages, (stale) => ({ ...whose, newestFirst, beyondId, pageSize, pageToken, stale }));
  }

  private loadFailed(error: unknown, load: number): boolean {
    if (!(error instanceof CallError)) throw error;
    if (load !== this.loads || this.over.signal.aborted) return this.isOvertaken();
    this.error.value = plainWords(error);
    if (error.kind === 'unavailable') return false;
    // No account has this name, so there is nothing to show and no message can be sent.
    if (error.reason === 'ACCOUNT_NOT_FOUND') this.peerGone.value = true;
    this.loading.value = null;
    return true;
  }

  // Looks up the account id for the peer's name, so that later messages cannot go to another account that
  // takes the name.
  private async findPeer(): Promise<void> {
    if (this.peerId.peek() !== undefined || this.conversationId.peek() !== undefined) return;
    const name = this.peer.peek();
    const answer = await this.world.reading.read(AccountService.method.getAccount, (stale) => ({ name, stale }));
    if (answer.account) this.adopt({ name: answer.account.name, id: answer.account.id });
  }

  private adopt(peer: Peer): void {
    batch(() => {
      this.peer.value = peer.name;
      const known = { ...peer, ...(this.peerId.peek() === undefined ? {} : { id: this.peerId.peek() as bigint }) };
      const row = this.conversationId.peek() === undefined ? this.world.conversations.find(known) : undefined;
      this.peerId.value = peer.id ?? this.peerId.peek() ?? row?.peerId;
      this.conversationId.value = peer.conversationId ?? this.conversationId.peek() ?? row?.id;
    });
  }

  private replace(answer: readonly Message[], olderToken: string, asOf: bigint): void {
    const messages = [...answer, ...this.newerThan(answer, asOf)];
    this.asOf = asOf;
    batch(() => {
      this.window.value = this.window.peek().replacedBy(messages, olderToken !== '');
      this.olderToken = olderToken;
      this.error.value = null;
      this.loading.value = null;
      const newest = messages.at(-1);
      if (newest) this.conversationId.value = newest.conversationId;
      this.noteOpening();
      for (const event of this.world.feed.since(asOf)) this.apply(event);
    });
    this.isBehind = false;
    this.noteAsOf(asOf);
  }

  // Returns the loaded messages that are newer than the response. A message that the user has just sent is
  // known from the send's response, possibly before its event arrives.
  private newerThan(answer: readonly Message[], asOf: bigint): readonly Message[] {
    if (this.asOf === undefined || asOf < this.asOf) return [];
    const newest = answer.at(-1)?.id ?? 0n;
    return this.window.peek().all.filter((message) => message.id > asOf && message.id > newest);
  }

  // After the first load, moves the window to the first unread message.
  private noteOpening(): void {
    if (this.openedAt !== undefined) return;
    const { all } = this.window.peek();
    const first = this.world.readMarks.isWanted.peek() ? all.find((message) => this.shown.isUnread(message)) : undefined;
    this.openedAt = all.at(-1)?.id ?? 0n;
    if (first) this.showFirstUnread(first);
  }

  // ---- The cache for starting while no node is reachable ----

  private get keptName(): string | undefined {
    const id = this.conversationId.peek();
    return id === undefined ? undefined : `${this.world.account.toString()}.c${id.toString()}`;
  }

  private async recall(): Promise<void> {
    const bytes = this.keptName === undefined ? undefined : await this.world.store.kept(this.keptName);
    if (!bytes || this.window.peek().all.length > 0 || this.loading.peek() !== 'first') return;
    this.window.value = MessageWindow.of(fromBinary(ListMessagesResponseSchema, bytes).messages, false);
  }

  private keepSoon(): void {
    this.keepTimer ??= setTimeout(() => {
      this.keepTimer = undefined;
      this.keep();
    }, kKeep_ms);
  }

  private keep(): void {
    const messages = this.window.peek().all.slice(-kPageSize);
    if (this.keptName === undefined) return;
    const bytes = toBinary(ListMessagesResponseSchema, create(ListMessagesResponseSchema, { messages }));
    this.world.store.keep(this.keptName, bytes).catch(() => undefined);
  }

  // ---- Events ----

  apply(event: WatchResponse): void {
    this.lay(event);
    // If no event was missed, the messages are now current up to this event. `asOf` keeps an older response
    // from rolling them back.
    if (this.asOf !== undefined && event.position > this.asOf && this.world.feed.hasAllSince(this.asOf)) this.asOf = event.position;
  }

  private lay(event: WatchResponse): void {
    switch (event.event.case) {
      case 'message':
        this.take(event.event.value);
        return;
      case 'messageChanged': {
        const { message } = event.event.value;
        if (message && message.conversationId === this.conversationId.peek()) this.change((window) => window.withChanged(message));
        return;
      }
      case 'read':
        this.markRead(event.event.value.messageIds);
        return;
      case 'deleted':
        this.drop(event.event.value.messageIds);
        return;
      case 'accountGone':
        if (event.event.value.accountId !== this.peerId.peek()) return;
        this.peerGone.value = true;
        // Messages sent to a deleted account are hidden from the sender too.
        this.drop(this.loaded.filter((message) => message.senderId === this.world.account).map((message) => message.id));
        return;
      default:
        return;
    }
  }

  // Adds a committed message, from an event or from the response to a send.
  take(message: Message): void {
    const id = this.conversationId.peek();
    if (id === undefined ? peerOf(message, this.world.account).id !== this.peerId.peek() : id !== message.conversationId) return;
    const window = this.window.peek().with(message);
    if (window === this.window.peek()) return;
    batch(() => {
      this.conversationId.value = message.conversationId;
      this.window.value = window;
    });
  }

  markRead(ids: readonly bigint[]): void {
    this.change((window) => window.withRead(new Set(ids)));
  }

  private drop(ids: readonly bigint[]): void {
    this.change((window) => window.without(new Set(ids)));
  }

  private change(changed: (window: MessageWindow) => MessageWindow): void {
    const excerpt = this.excerpt.window.peek();
    this.window.value = changed(this.window.peek());
    if (excerpt) this.excerpt.window.value = changed(excerpt);
  }

  private get loaded(): readonly Message[] {
    return [...(this.excerpt.window.peek()?.all ?? []), ...this.window.peek().all];
  }

  // ---- What the view shows ----

  private show(): readonly ShownMessage[] {
    const window = this.excerpt.window.value ?? this.window.value;
    const shown = window.shown.map((message) => this.shown.ofMessage(message));
    if (this.hasNewer.value) return shown;
    const committed = new Set(window.all.slice(-kMaxShownMessages).map((message) => this.shown.keyOf(message)));
    const waiting = this.world.outbox.entries.value
      .filter((entry) => this.isOurs(entry) && !committed.has(entry.key))
      .map((entry) => this.shown.ofEntry(entry));
    return [...shown, ...waiting].slice(-kMaxShownMessages);
  }

  // If marking as read is off, only messages that arrived after opening count as unseen.
  private isUnseen(message: Message): boolean {
    const isNew = this.world.readMarks.isWanted.value || message.id > (this.openedAt ?? kNewest);
    return isNew && this.shown.isUnread(message) && !this.seenHere.value.has(message.id);
  }

  private countUnseen(): Unseen {
    const { all, first, last } = this.window.value;
    const count = (messages: readonly Message[]): number => messages.filter((message) => this.isUnseen(message)).length;
    if (this.excerpt.window.value) return { above: 0, shown: new Set(), below: count(all) };
    const shown = all.slice(first, last).filter((message) => this.isUnseen(message)).map((message) => this.shown.keyOf(message));
    return { above: count(all.slice(0, first)), shown: new Set(shown), below: count(all.slice(last)) };
  }

  private isOurs(entry: OutboxEntry): boolean {
    if (entry.roomId !== undefined) return entry.roomId === this.roomId?.toString();
    const id = this.peerId.value;
    return entry.recipientId === undefined || id === undefined ? entry.recipient === this.peer.value && !this.peerGone.value : entry.recipientId === id.toString();
  }

  // ---- User actions ----

  send(body: string, replyTo?: Quoted): void {
    const hasFiles = this.tray.files.length > 0;
    if (body === '' && !hasFiles) return;
    this.draft.value = '';
    void this.jumpToNewest();
    const more = { ...(this.roomId !== undefined && { roomId: this.roomId.toString() }), ...(replyTo && { replyTo }) };
    const add = (attachments?: readonly Attachment[]) => this.world.outbox.add(this.peer.peek(), this.peerId.peek(), body, more, attachments);
    if (hasFiles) void this.tray.handOver(add).then((isKept) => { if (!isKept) this.draft.value = body + this.draft.peek(); });
    else void add();
  }

  retry(key: string): void {
    void this.world.outbox.retry(key);
  }

  discard(key: string): void {
    void this.world.outbox.discard(key);
  }

  async remove(keys: readonly string[]): Promise<Outcome> {
    const wanted = new Set(keys);
    // All batches must use this session, even if another account logs in meanwhile.
    const { token } = this.world.caller;
    for (const key of keys) await this.world.outbox.discard(key);
    const ids = this.loaded.filter((message) => wanted.has(this.shown.keyOf(message))).map((message) => message.id);
    for (let at = 0; at < ids.length; at += kMostIds) {
      const messageIds = ids.slice(at, at + kMostIds);
      this.world.readMarks.forget(messageIds);
      try {
        await this.world.caller.write(MessageService.method.deleteMessages, (requestId) => ({ messageIds, requestId }), { token });
      } catch (error) {
        // MESSAGES_NOT_FOUND means that another tab or device has already deleted them.
        if (!(error instanceof CallError) || error.reason !== 'MESSAGES_NOT_FOUND') {
          this.seen(messageIds.filter((id) => this.seenHere.peek().has(id)));
          return failure(error);
        }
      }
      this.drop(messageIds);
    }
    return done;
  }

  seen(ids: readonly bigint[]): void {
    // Before the first load, the newest cached messages are shown. In a room, marking them would also mark
    // all earlier unread messages as read.
    if (this.roomId !== undefined && this.openedAt === undefined) return;
    const wanted = new Set(ids);
    const unread = this.loaded.filter((message) => wanted.has(message.id) && this.shown.isUnread(message)).map((message) => message.id);
    if (unread.some((id) => !this.seenHere.peek().has(id))) this.seenHere.value = new Set([...this.seenHere.peek(), ...unread]);
    if (this.roomId === undefined) this.world.readMarks.add(unread);
    else if (this.world.readMarks.isWanted.peek()) this.world.roomMarks.add(this.roomId, unread.at(-1) ?? 0n);
  }

  skipUnread(): void {
    const { all } = this.window.peek();
    const isAbove = this.roomId === undefined && this.olderToken !== '' && this.mayBeUnreadAbove(all, this.unreadCount - this.countUnread(all));
    const above = isAbove ? this.unreadAbove() : undefined;
    this.seen(all.filter((message) => this.isUnseen(message)).map((message) => message.id));
    if (above) void this.world.readMarks.addAll(above);
  }

  private countUnread(messages: readonly Message[]): number {
    return messages.filter((message) => this.shown.isUnread(message)).length;
  }

  // Whether there may be unread messages before `messages`. `left` is the number of unread messages that are
  // not yet accounted for.
  private mayBeUnreadAbove(messages: readonly Message[], left: number): boolean {
    const oldestReceived = messages.find((message) => message.senderId !== this.world.account);
    return this.world.readMarks.isWanted.peek() && (left > 0 || oldestReceived === undefined || this.shown.isUnread(oldestReceived));
  }

  // Returns a function that fetches the ids of the unread messages before the loaded ones, one page per call.
  // It returns undefined when there are no more.
  private unreadAbove(): () => Promise<readonly bigint[] | undefined> {
    let token = this.olderToken;
    let left = this.unreadCount - this.countUnread(this.window.peek().all);
    return async () => {
      if (token === '') return undefined;
      const answer = await this.page(token, kMostPageSize);
      const messages = answer.messages.reverse();
      left -= this.countUnread(messages);
      token = this.mayBeUnreadAbove(messages, left) ? answer.nextPageToken : '';
      return messages.filter((message) => this.shown.isUnread(message)).map((message) => message.id);
    };
  }
}
