// ConversationTimeline models one open conversation, and is also the base class of an open thread. The class
// connects the message loader to the part that tracks what the user has read. It also builds the list that
// the view shows, and carries out the user's actions. The conversation's outbox entries are shown after the
// newest message.
import { batch, computed, signal } from '@preact/signals';

import { CallError } from '../../api/errors';
import type { FailoverCaller } from '../../api/failover_caller';
import { MessageService, type Message, type WatchResponse } from '../../gen/parley/v1/api_pb';
import type { ActivityModel } from '../activity/activity_model';
import { markedUnreadBy } from '../activity/read_state';
import { kMaxPosition } from '../common/cluster_reader';
import { threadIdOf } from '../common/message_versions';
import { done, failure, toFailure, toOutcome } from '../common/outcomes';
import { stableList } from '../common/stable_list';
import type { Peer } from '../contract/app';
import type { Outcome } from '../contract/common';
import {
  kJumpSuperseded,
  kMaxShownMessages,
  type JumpOptions,
  type OpenOptions,
  type QuotedMessage,
  type ScrollAnchor,
  type ShownMessage,
  type StartPosition,
  type Timeline,
  type UnreadMention,
} from '../contract/messages';
import type { DraftTray } from '../files/draft_tray';
import type { EntryExtras, Outbox } from '../outbox/outbox';
import { isThreadOnly } from '../outbox/outbox_states';
import type { RoomList } from '../rooms/room_list';
import type { Attachment, OutboxEntry } from '../storage/store';
import { draftNameOf, type Drafts } from './drafts';
import { LoadedMessages } from './loaded_messages';
import { MessageLoader, type LoaderContext } from './message_loader';
import { Reading, type ReadingContext } from './reading';
import { ShownMessages } from './shown_messages';
import { TimelinePeer, type PeerContext } from './timeline_peer';
import type { TypingIndicators } from './typing';

const kMaxIds = 1_000;
const notFound = (message: string): Outcome<never> => ({
  ok: false,
  unknown: false,
  reason: 'MESSAGE_NOT_FOUND',
  message,
});
const kNotVisible = 'That message was deleted, or was sent before you joined.';

export interface TimelineContext extends PeerContext, LoaderContext, ReadingContext {
  readonly caller: FailoverCaller;
  readonly outbox: Outbox;
  readonly rooms: Pick<RoomList, 'rows' | 'membership'>;
  readonly activity: Pick<ActivityModel, 'unreadMessages' | 'unreadReplies' | 'unreadInDirectThreads'>;
  readonly unread: () => ReadonlyMap<bigint, number>; // The unread counts of direct conversations.
  readonly drafts: Drafts;
  readonly trayOf: (draftName: string) => DraftTray;
  readonly typing: TypingIndicators;
  readonly onClose: (timeline: ConversationTimeline) => void;
}

// Implements the `Timeline` interface. The code that creates a timeline must call `refresh` once to start
// loading.
export class ConversationTimeline implements Timeline {
  readonly threadId: bigint | undefined;
  readonly key;
  readonly conversationId;
  readonly peer;
  readonly peerId;
  readonly peerGone;
  readonly isPreview: boolean;
  readonly loading;
  readonly error;
  readonly hasOlder;
  readonly hasNewer;
  readonly joins;
  readonly firstUnreadKey;
  readonly unseen;
  readonly isReadingPaused;
  readonly draft;
  readonly replyTarget;
  readonly editing;
  readonly tray: DraftTray;
  readonly typing;
  readonly storageProblem;
  readonly start = signal<StartPosition | undefined>(undefined);
  readonly newBelow = computed(() => this.#reading.unseen.value.below);
  readonly messages = stableList(
    () => this.buildMessages(),
    ({ key }) => key,
  );
  readonly unreadMentions = stableList(
    () => this.#findUnreadMentions(),
    ({ messageId }) => messageId,
  );
  protected readonly identity: TimelinePeer;
  protected readonly shown: ShownMessages;
  readonly #loaded: LoadedMessages;
  readonly #loader: MessageLoader;
  readonly #reading: Reading;
  readonly #draftName: string;
  readonly #anchor: ScrollAnchor | undefined;
  // The progress of loading the unread messages, of which at most about 2,000 are fetched:
  // - 'skipped': They were not fetched, because the timeline was opened at the message `options.at`.
  // - 'wanted': The current or next load fetches them.
  // - 'loaded': That load has finished.
  #unreadRange: 'skipped' | 'wanted' | 'loaded';
  readonly #options: OpenOptions;

  constructor(
    protected readonly context: TimelineContext,
    peer: Peer,
    options: OpenOptions = {},
    threadId?: bigint,
  ) {
    this.threadId = threadId;
    this.#options = options;
    const { account, drafts, outbox, activity } = context;
    const identity = (this.identity = new TimelinePeer(context, peer));
    ({ key: this.key, conversationId: this.conversationId, name: this.peer } = identity);
    ({ id: this.peerId, isGone: this.peerGone } = identity);
    this.isPreview = options.isPreview ?? false;
    this.#draftName = draftNameOf(peer.name, identity.roomId, threadId);
    this.draft = drafts.texts.of(this.#draftName);
    this.replyTarget = drafts.replyTargets.of(this.#draftName);
    this.editing = drafts.edits.of(this.#draftName);
    this.#anchor = options.at === undefined ? drafts.anchors.get(this.#draftName) : undefined;
    this.#unreadRange = options.at === undefined ? 'wanted' : 'skipped';
    this.tray = context.trayOf(this.#draftName);
    this.storageProblem = outbox.storageProblem;
    this.typing = context.typing.in(identity.conversationId, threadId);
    const readUpTo = computed(() => this.readUpTo());
    this.shown = new ShownMessages(account, {
      outbox,
      threadId,
      readUpTo: () => readUpTo.value,
      hasUnreadActivity: (id) => activity.unreadMessages.value.has(id),
    });
    this.#loaded = new LoadedMessages(account, identity, threadId);
    ({ hasOlder: this.hasOlder, hasNewer: this.hasNewer, shownJoins: this.joins } = this.#loaded);
    this.#loader = this.#createLoader();
    ({ loading: this.loading, error: this.error } = this.#loader);
    this.#reading = new Reading(context, this.#loaded, this.shown, {
      isPreview: this.isPreview,
      isThread: threadId !== undefined,
      unreadCount: () => this.unreadCount(),
      advance: identity.roomId === undefined ? undefined : (upTo) => this.advanceReadPosition(upTo),
      page: (request) => this.#loader.page(request),
    });
    ({
      firstUnreadKey: this.firstUnreadKey,
      unseen: this.unseen,
      isPaused: this.isReadingPaused,
    } = this.#reading);
    if (options.at !== undefined) this.#reading.pauseForJump(options.isActivity ? options.at : undefined);
  }

  #createLoader(): MessageLoader {
    return new MessageLoader(this.context, this.identity, this.#loaded, {
      threadId: this.threadId,
      isPreview: this.isPreview,
      startId: this.#options.at ?? this.#anchor?.messageId,
      prepare: () => this.prepareReload(),
      missingUnread: (messages) =>
        this.#unreadRange === 'wanted' ? this.#reading.missingUnread(messages) : 0,
      onReloaded: () => {
        if (!this.start.peek()) this.start.value = this.#moveToStart();
        if (this.#unreadRange === 'wanted') this.#unreadRange = 'loaded';
      },
      // The first load may not have reached back as far as the oldest unread message. If the older page has
      // unread messages, move the "New messages" divider up to the first of them.
      onOlderPage: (older) => {
        if (this.firstUnreadKey.peek() !== null) this.#reading.moveDivider(older);
      },
    });
  }

  close(): void {
    this.#loader.close();
    this.identity.close();
    this.#reading.close();
    void this.context.readState.flush();
    this.context.onClose(this);
  }

  // ---- Methods that a thread's timeline overrides ----

  protected prepareReload(): Promise<void> {
    return Promise.resolve();
  }

  protected readUpTo(): bigint {
    return this.context.rooms.membership(this.identity.roomId ?? 0n)?.readUpTo ?? kMaxPosition;
  }

  protected advanceReadPosition(upTo: bigint): void {
    this.context.readState.rooms.add(this.identity.roomId ?? 0n, upTo);
  }

  protected unreadCount(): number {
    const id = this.conversationId.peek() ?? 0n;
    const { rooms, unread, activity } = this.context;
    const inThreads = activity.unreadInDirectThreads(id);
    return rooms.membership(id)?.unreadCount ?? Math.max((unread().get(id) ?? 0) - inThreads, 0);
  }

  // Returns the extra fields for the outbox entry of a message that is being sent. OpenThread overrides this
  // to add the fields that place the message in its thread. A message outside a thread needs no extra fields.
  protected takeThreadFields(): EntryExtras {
    return {};
  }

  protected buildMessages(): readonly ShownMessage[] {
    const window = this.#loaded.shown.value;
    const shown = window.shown.map((message) => this.shown.ofMessage(message));
    if (this.hasNewer.value) return shown;
    const committed = new Set(
      window.all.slice(-kMaxShownMessages).map((message) => this.shown.keyOf(message)),
    );
    const waiting = this.context.outbox.entries.value
      .filter((entry) => this.#hasEntry(entry) && !committed.has(entry.key))
      .map((entry) => this.shown.ofEntry(entry));
    return [...shown, ...waiting].slice(-kMaxShownMessages);
  }

  // ---- Called by the account's model ----

  // Reloads the state that a timeline has besides its messages. Only a thread has such state.
  restart?(position: bigint): void;

  apply(event: WatchResponse): void {
    this.#loader.apply(event);
    const change = markedUnreadBy(event);
    if (change && change.conversationId === this.conversationId.peek())
      this.#reading.onMarkedUnread(change.messageId);
  }

  addMessage(message: Message): void {
    this.#loaded.add(message);
  }

  markRead(ids: readonly bigint[]): void {
    this.#loaded.markRead(ids);
  }

  // ---- Moving through the messages ----

  latestCopy({ key, id }: ShownMessage): ShownMessage | undefined {
    if (id === undefined) return this.messages.value.find((message) => message.key === key);
    const message = this.#loaded.shown.value.find(id) ?? this.#loaded.mainWindow.value.find(id);
    return message && this.shown.ofMessage(message);
  }

  refresh(): Promise<void> {
    return this.#loader.refresh();
  }

  loadOlder(): Promise<void> {
    return this.#loader.loadOlder();
  }

  loadNewer(): Promise<void> {
    return this.#loader.loadNewer();
  }

  jumpToNewest(): Promise<void> {
    batch(() => {
      this.#loader.excerpt.close();
      this.#loaded.change((window) => window.newest());
      this.#reading.resume();
    });
    return Promise.resolve();
  }

  async jumpToFirstUnread(): Promise<boolean> {
    const lacksUnread = (): boolean => this.#options.at !== undefined && this.#unreadRange !== 'loaded';
    if (lacksUnread()) {
      this.#unreadRange = 'wanted';
      if (!(await this.#loader.reload())) void this.refresh();
      // If the unread messages have not arrived, reading must stay paused. Otherwise the loaded messages would move
      // the read position past unread messages that were never shown.
      if (lacksUnread()) return false;
    }
    batch(() => {
      const first = this.#reading.moveDivider();
      if (!first) return;
      this.#loader.excerpt.close();
      this.#loaded.change((window) => window.around(first.id));
      this.#reading.resume();
    });
    return true;
  }

  async jumpTo(id: bigint, { isActivity }: JumpOptions = {}): Promise<Outcome> {
    const { mainWindow, excerpt } = this.#loaded;
    this.#reading.pauseForJump(isActivity ? id : undefined);
    this.#loader.excerpt.cancelOpening();
    if (mainWindow.peek().covers(id)) {
      if (mainWindow.peek().find(id) || id === this.threadId) this.#loader.excerpt.close();
    } else if (!excerpt.peek()?.find(id)) {
      const opened = await toOutcome(
        this.#loader.excerpt.open(id, id !== this.threadId),
        (isCurrent) => isCurrent,
      );
      if (!opened.ok) return opened;
      if (!opened.value) return failure(kJumpSuperseded, 'The jump was interrupted. Try again.');
    }
    this.#loaded.change((window) => (window.find(id) || id === this.threadId ? window.around(id) : window));
    return this.#isShown(id) ? done : notFound(kNotVisible);
  }

  async jumpToDate(time: Date): Promise<Outcome<bigint>> {
    const startAt = { seconds: BigInt(Math.floor(time.getTime() / 1000)) };
    const found = await toOutcome(
      this.#loader.page({ startAt, newestFirst: false, pageSize: 1 }),
      ({ messages }) => (messages[0] ?? this.#loaded.mainWindow.peek().all.at(-1))?.id,
    );
    if (!found.ok) return found;
    if (found.value === undefined) return notFound('There are no messages here yet.');
    const outcome = await this.jumpTo(found.value);
    return outcome.ok ? { ok: true, value: found.value } : outcome;
  }

  saveScrollAnchor(anchor: ScrollAnchor | undefined): void {
    // If reading is paused and messages are unread, do not save the scroll position. Reopening the
    // conversation there would mark the unread messages above that position as read.
    const skipsUnread = this.isReadingPaused.peek() && this.unreadCount() > 0;
    if (anchor && !skipsUnread) this.context.drafts.anchors.set(this.#draftName, anchor);
    else this.context.drafts.anchors.delete(this.#draftName);
  }

  // Chooses the message at which the timeline opens, and shows only a small range of the loaded messages around it.
  #moveToStart(): StartPosition {
    const { at } = this.#options;
    const { mainWindow, excerpt } = this.#loaded;
    const lacksUnread =
      at !== undefined && this.#reading.missingUnread(mainWindow.peek().all.slice().reverse()) > 0;
    const firstUnread = lacksUnread ? undefined : this.#reading.moveDivider();
    this.#reading.begin();
    const target = at ?? this.#anchor?.messageId;
    const isFound =
      target !== undefined && (this.#loaded.shown.peek().find(target) ?? target === this.threadId);
    if (!isFound) this.#loader.excerpt.close();
    if (!excerpt.peek()) mainWindow.value = mainWindow.peek().startingAt(isFound ? target : firstUnread?.id);
    if (!isFound) return { kind: 'default', ...(at !== undefined && { problem: kNotVisible }) };
    return this.#anchor ? { kind: 'anchor', anchor: this.#anchor } : { kind: 'message', messageId: target };
  }

  #isShown(id: bigint): boolean {
    return this.messages.peek().some((message) => message.id === id);
  }

  // ---- Reading ----

  markSeen(ids: readonly bigint[]): void {
    this.#reading.markSeen(ids);
  }

  markAllSeen(): void {
    this.#reading.markAllSeen();
  }

  resumeReading(): void {
    this.#reading.resume();
  }

  markUnread(id: bigint): Promise<Outcome> {
    this.saveScrollAnchor(undefined);
    return this.#reading.markUnread(id);
  }

  #findUnreadMentions(): readonly UnreadMention[] {
    return [...this.context.activity.unreadMessages.value.values()]
      .map(({ message }) => message)
      .filter((message) =>
        this.threadId === undefined
          ? message.roomId === this.identity.roomId
          : threadIdOf(message) === this.threadId,
      )
      .sort((a, b) => Number(a.id - b.id))
      .map(({ id, details }) => ({
        messageId: id,
        ...(details?.threadOnly && { threadId: details.threadId }),
      }));
  }

  // ---- Sending and deleting ----

  reportTyping(): void {
    const id = this.conversationId.peek();
    if (id !== undefined && !this.isPreview) this.context.typing.report(id, this.threadId);
  }

  send(body: string, replyTo?: QuotedMessage): void {
    const hasFiles = this.tray.files.length > 0;
    if ((body === '' && !hasFiles) || this.isPreview) return;
    this.draft.value = '';
    this.replyTarget.value = null;
    void this.jumpToNewest();
    const { roomId } = this.identity;
    const extras = {
      ...(roomId !== undefined && { roomId: roomId.toString() }),
      ...(replyTo && { replyTo }),
      ...this.takeThreadFields(),
    };
    const add = (attachments?: readonly Attachment[]) =>
      this.context.outbox.add(this.peer.peek(), this.peerId.peek(), body, extras, attachments);
    if (hasFiles)
      void this.tray.submit(add).then((isSaved) => {
        if (isSaved) return;
        this.draft.value = body + this.draft.peek();
        this.replyTarget.value ??= replyTo ?? null;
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
    // The messages are deleted in batches. Keep the current session's token, so that every batch uses this
    // session even if another account logs in meanwhile.
    const { token } = this.context.caller;
    for (const key of keys) await this.context.outbox.discard(key);
    const ids = this.#loaded.all
      .filter((message) => wanted.has(this.shown.keyOf(message)))
      .map((message) => message.id);
    for (let at = 0; at < ids.length; at += kMaxIds) {
      const messageIds = ids.slice(at, at + kMaxIds);
      this.context.readState.direct.forget(messageIds);
      try {
        await this.context.caller.write(
          MessageService.method.deleteMessages,
          (requestId) => ({ messageIds, requestId }),
          { token },
        );
      } catch (error) {
        // MESSAGES_NOT_FOUND means that the messages are already gone, for example because another tab
        // deleted them.
        if (!(error instanceof CallError) || error.reason !== 'MESSAGES_NOT_FOUND') {
          this.#reading.restoreMarks(messageIds);
          return toFailure(error);
        }
      }
      this.#loaded.drop(messageIds);
    }
    return done;
  }

  #hasEntry(entry: OutboxEntry): boolean {
    return this.threadId === undefined
      ? !isThreadOnly(entry) && this.identity.hasEntry(entry)
      : entry.threadId === this.threadId.toString();
  }
}
