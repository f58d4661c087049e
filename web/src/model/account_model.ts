// AccountModel creates and connects all parts of the model that belong to the logged-in account. An
// AccountModel is created at login and closed at logout.
import { batch, computed, effect } from '@preact/signals';

import { pause, type FailoverCaller } from '../api/failover_caller';
import { CallError } from '../api/errors';
import type { TypingNotice } from '../api/watch';
import {
  PersonalChangeKind,
  type GetStatusResponse,
  type Message,
  type Profile,
  type WatchResponse,
} from '../gen/parley/v1/api_pb';
import { Profiles } from './accounts/profiles_and_presence';
import { ActivityModel } from './activity/activity_model';
import { StoredPreferences } from './activity/preferences';
import { ReadState } from './activity/read_state';
import { disconnectedChannel, type Platform } from './browser/platform';
import { minPosition, ClusterReader } from './common/cluster_reader';
import { changesText, TextChanges } from './common/text_changes';
import { EventFeed, type FeedHandler } from './connection/event_feed';
import { TabGroup } from './connection/leader_tab_election';
import type { App, Peer } from './contract/app';
import type { OpenOptions } from './contract/messages';
import type { Team } from './contract/team';
import { ConversationRows } from './conversation_rows';
import { Conversations } from './conversations/conversation_list';
import { DirectUnreadCounts } from './conversations/direct_unread_counts';
import { ClusterFiles } from './files/cluster_files';
import { cachedPageName, updateAllCachedPages, updateCachedPage } from './messages/cached_pages';
import { Drafts } from './messages/drafts';
import { createMessages } from './messages/edit_react_pin_search';
import { LinkedMessages } from './messages/linked_messages';
import { messageLister } from './messages/shown_messages';
import type { OpenThread } from './messages/thread_timeline';
import type { ConversationTimeline, TimelineContext } from './messages/timeline';
import { TypingIndicators } from './messages/typing';
import { Notifier, type PlainText } from './notifier';
import { Outbox } from './outbox/outbox';
import { createRooms } from './rooms/room_actions';
import { RoomList } from './rooms/room_list';
import { ignoreDatabaseError } from './storage/database';
import type { Store } from './storage/store';

const kFirstPause_ms = 200;
const kMaxPause_ms = 2_000;
const kBatchDelay_ms = 30;
const kReloadDelay_ms = 1_000;
const kMessageCacheLifetime_ms = 86_400_000;

type List = 'conversations' | 'unread' | 'rooms';

export type Timelines = typeof import('./timelines');

export interface AccountContext {
  readonly platform: Platform;
  readonly caller: FailoverCaller;
  readonly store: Store;
  readonly account: bigint;
  readonly settings: App['settings'];
  readonly plainText: PlainText;
  readonly timelines: () => Timelines | undefined;
  readonly onStatus: (status: GetStatusResponse) => void;
  readonly onOwnName: (name: string) => void;
  readonly onSessionEnd: () => void;
}

export class AccountModel implements FeedHandler {
  readonly feed: EventFeed;
  readonly outbox: Outbox;
  readonly conversations: Conversations;
  readonly unread: DirectUnreadCounts;
  readonly drafts: Drafts;
  readonly team: Team;
  readonly list: ConversationRows;
  readonly readState: ReadState;
  readonly #rooms: RoomList;
  readonly #activity: ActivityModel;
  readonly #preferences: StoredPreferences;
  readonly #typing: TypingIndicators;
  readonly #profiles: Profiles;
  readonly #linked: LinkedMessages;
  readonly #files: ClusterFiles;
  readonly #tabs: TabGroup;
  readonly #reader: ClusterReader;
  readonly #notifier: Notifier;
  readonly #textChanges = new TextChanges();
  readonly #timelines = new Set<ConversationTimeline>();
  readonly #lifetime = new AbortController();
  readonly #timers = new Map<List | 'all', ReturnType<typeof setTimeout>>();
  readonly #toRefresh = new Set<List>();
  #reloads = 0;
  readonly #context: AccountContext;

  constructor(context: AccountContext) {
    this.#context = context;
    const { platform, caller, store, account } = context;
    // `store` holds the outbox, which the leader tab sends. If `store` is private to this tab, no other tab
    // can read this tab's outbox. This tab is then disconnected from the other tabs, so that it becomes its
    // own leader tab.
    this.#tabs = new TabGroup(
      store.isShared ? platform : { ...platform, channel: disconnectedChannel },
      account.toString(),
    );
    this.feed = new EventFeed(platform, caller, this.#tabs, this, context.onStatus);
    caller.onNodeFailed = (node) => {
      this.feed.onNodeFailed(node);
    };
    caller.onNoResponse = () => {
      this.feed.onNoResponse();
    };
    this.#reader = new ClusterReader(caller, () => this.feed.isReadOnly);
    this.unread = new DirectUnreadCounts(this.#reader, account, this.feed, store);
    this.outbox = this.#createOutbox();
    this.conversations = this.#createConversations();
    this.readState = this.#createReadState();
    const { feed, readState } = this;
    const reader = this.#reader;
    const lifetime = this.#lifetime.signal;
    const shared = { caller, reader, store, account, feed, lifetime, listed: messageLister(account) };
    this.#rooms = new RoomList({
      ...shared,
      entries: () => this.outbox.entries.value,
      localReadPositions: () => readState.rooms.seen.value,
    });
    this.#activity = new ActivityModel({ ...shared, readState });
    this.#preferences = new StoredPreferences({
      ...shared,
      textChanges: this.#textChanges,
      isMuted: (id) => this.#rooms.membership(id)?.muted ?? false,
    });
    this.#typing = new TypingIndicators(
      caller,
      () => feed.mayWrite.peek() && this.#activity.isAvailable.peek(),
    );
    this.#profiles = new Profiles(caller, reader, store, account, this.#onName.bind(this));
    this.#linked = new LinkedMessages(caller, account);
    this.#files = new ClusterFiles(
      caller,
      reader,
      store,
      this.#textChanges,
      (key) => this.outbox.uploads.sentBytes.value.get(key) ?? 0,
    );
    this.drafts = new Drafts(platform.keyValue, account.toString());
    this.list = new ConversationRows({
      account,
      rooms: this.#rooms,
      conversations: this.conversations,
      unread: this.unread.counts,
      activity: this.#activity,
      preferences: this.#preferences,
      drafts: this.drafts,
    });
    this.team = this.#createTeam();
    this.#notifier = this.#createNotifier();
    platform.onLeave(() => void readState.flush(), lifetime);
    this.#keepImportantConversationsLoaded();
    void this.outbox.start();
    void this.conversations.loadCached().catch(() => undefined);
    void this.unread.loadCached().catch(() => undefined);
    this.#reloadAll(0n);
  }

  #createConversations(): Conversations {
    return new Conversations({
      reader: this.#reader,
      store: this.#context.store,
      account: this.#context.account,
      feed: this.feed,
      onIncomplete: () => this.#refreshLater('conversations'),
      unread: () => this.unread.counts.value,
      entries: () => this.outbox.entries.value.filter((entry) => entry.roomId === undefined),
    });
  }

  #createReadState(): ReadState {
    return new ReadState({
      caller: this.#context.caller,
      isEnabled: this.#context.settings.markRead,
      mayWrite: this.feed.mayWrite,
      lifetime: this.#lifetime.signal,
      onDirectRead: (ids) => {
        for (const timeline of this.#timelines) timeline.markRead(ids);
      },
    });
  }

  #createTeam(): Team {
    const { caller, account } = this.#context;
    const loadRooms = () => this.#loadList('rooms');
    // Returns whether the user is a member of the room. If the room is not in the room list, reloads the list
    // first, because a link can be opened before the list has loaded, or before the event for the user's join
    // has arrived.
    const isMember = async (roomId: bigint): Promise<boolean> => {
      if (!this.#rooms.membership(roomId)) await loadRooms();
      return this.#rooms.membership(roomId) !== undefined;
    };
    return {
      me: account,
      files: this.#files,
      people: this.#profiles,
      rooms: createRooms(caller, this.#reader, this.#rooms, this.#profiles, loadRooms),
      messages: createMessages(caller, this.#reader, account, isMember, this.#linked, this.#textChanges),
      activity: this.#activity,
      preferences: this.#preferences,
      saved: this.#preferences.saved,
    };
  }

  #createNotifier(): Notifier {
    const { platform, account, settings, plainText } = this.#context;
    return new Notifier({
      notifications: platform.notifications,
      tabs: this.#tabs,
      feed: this.feed,
      account,
      settings,
      plainText,
      unread: this.unread.counts,
      rows: this.list.rows,
      isLoaded: () => this.unread.isLoaded.value && this.#rooms.isLoaded.value,
      activity: this.#activity,
      preferences: this.#preferences,
      people: this.#profiles,
    });
  }

  // Loads more pages of direct conversations until the list has all unread and favorite ones, or has reached
  // the size limit of Conversations.mayLoadLater().
  #keepImportantConversationsLoaded(): void {
    const { signal } = this.#lifetime;
    const isIncomplete = computed(
      () =>
        this.#rooms.isLoaded.value &&
        [...this.unread.counts.value.keys(), ...this.#preferences.favorites.value].some(
          (id) => this.conversations.mayLoadLater(id) && !this.#rooms.membership(id),
        ),
    );
    let isLoading = false;
    const loadRest = async (): Promise<void> => {
      isLoading = true;
      while (isIncomplete.peek() && !signal.aborted) {
        await pause(kBatchDelay_ms, signal);
        await this.conversations.loadMore().catch(() => pause(kMaxPause_ms, signal));
      }
      isLoading = false;
    };
    const stop = effect(() => {
      if (isIncomplete.value && !isLoading) void loadRest();
    });
    signal.addEventListener('abort', stop);
  }

  #createOutbox(): Outbox {
    const { caller, store, account } = this.#context;
    return new Outbox({
      store,
      caller,
      tabs: this.#tabs,
      account: account.toString(),
      textChanges: this.#textChanges,
      mayTry: computed(() => this.feed.mayWrite.value),
      onCommitted: (message) => this.onSent(message),
      onNoLeader: () => this.feed.reportNoLeader(),
    });
  }

  close(): void {
    this.#lifetime.abort();
    for (const timer of this.#timers.values()) clearTimeout(timer);
    for (const timeline of [...this.#timelines]) timeline.close();
    this.conversations.close();
    this.unread.close();
    this.#rooms.close();
    this.#profiles.close();
    this.#files.close();
    this.feed.close();
    this.outbox.close();
    this.readState.close();
    this.#typing.close();
    this.#notifier.close();
    this.drafts.close();
    this.#tabs.close();
    this.#context.caller.onNodeFailed = () => undefined;
    this.#context.caller.onNoResponse = () => undefined;
  }

  open(peer: Peer, options?: OpenOptions): ConversationTimeline {
    return this.#start(new this.#timelineClasses.ConversationTimeline(this.#timelineContext, peer, options));
  }

  openThread(peer: Peer, threadId: bigint, options?: OpenOptions): OpenThread {
    return this.#start(new this.#timelineClasses.OpenThread(this.#timelineContext, peer, threadId, options));
  }

  #start<T extends ConversationTimeline>(timeline: T): T {
    this.#timelines.add(timeline);
    void timeline.refresh();
    return timeline;
  }

  get #timelineClasses(): Timelines {
    const classes = this.#context.timelines();
    if (!classes) throw new Error('a timeline was opened before its code was downloaded');
    return classes;
  }

  get #timelineContext(): TimelineContext {
    const { account, caller, store } = this.#context;
    const { feed, outbox, conversations, readState, drafts } = this;
    return {
      account,
      caller,
      store,
      feed,
      outbox,
      conversations,
      readState,
      drafts,
      reader: this.#reader,
      rooms: this.#rooms,
      activity: this.#activity,
      typing: this.#typing,
      textChanges: this.#textChanges,
      unread: () => this.unread.counts.peek(),
      trayOf: (draftName) => this.#files.trayOf(draftName),
      onClose: (closed) => this.#timelines.delete(closed),
    };
  }

  // ---- FeedHandler ----

  onEvent(event: WatchResponse): void {
    batch(() => {
      if (this.conversations.apply(event)) this.#refresh('conversations');
      if (this.unread.apply(event)) this.#refresh('unread');
      if (this.#rooms.apply(event)) this.#refresh('rooms');
      this.#profiles.apply(event);
      this.#linked.apply(event);
      this.readState.apply(event);
      this.#activity.apply(event);
      this.#preferences.apply(event);
      for (const timeline of this.#timelines) timeline.apply(event);
      const { case: kind, value } = event.event;
      if (kind === 'message') this.#typing.onMessage(value);
      if (kind === 'personalChange' && value.kind === PersonalChangeKind.HISTORY_IMPORTED) this.#reloadSoon();
      this.#applyErasure(event);
      if (this.#textChanges.apply(event)) this.#updateStoredCopies(event);
    });
    this.#notifier.apply(event);
    const { requestId } = event;
    if (event.event.case === 'message' && requestId !== '' && this.#tabs.isLeader.peek())
      void this.outbox.settle(requestId);
  }

  onSent(message: Message): void {
    batch(() => {
      this.conversations.addMessage(message);
      for (const timeline of this.#timelines) timeline.addMessage(message);
    });
  }

  onTyping(notice: TypingNotice): void {
    if (notice.accountId !== this.#context.account) this.#typing.onTyping(notice);
  }

  onSessionEnd(): void {
    this.#context.onSessionEnd();
  }

  // The EventFeed calls this method after it has missed events.
  reload(notBefore: bigint): void {
    this.#textChanges.reset();
    this.#reloadAll(notBefore);
  }

  // Reloads all lists, and retries until they are current up to position `notBefore` or later. The first reload also
  // starts the EventFeed, which then delivers the events after the lowest position at which a list was read.
  #reloadAll(notBefore: bigint): void {
    const reload = ++this.#reloads;
    void (async () => {
      for (let failures = 0; reload === this.#reloads && !this.#lifetime.signal.aborted; ++failures) {
        try {
          const [unread, conversations, rooms] = await Promise.all([
            this.unread.load(),
            this.conversations.load(),
            this.#rooms.load(),
          ]);
          const asOf = minPosition(minPosition(unread.position, conversations.position), rooms.position);
          if (reload !== this.#reloads || this.#lifetime.signal.aborted) return;
          if (asOf >= notBefore && this.feed.hasAllSince(asOf)) {
            this.#startFeedAt(asOf, unread.clusterId);
            this.readState.forgetConfirmed();
            this.#rooms.onEventsSkipped();
            this.#activity.restart(asOf);
            this.#preferences.restart(asOf);
            this.#linked.clear();
            this.#expireMessageCache();
            for (const timeline of this.#timelines) {
              timeline.restart?.(asOf);
              void timeline.refresh();
            }
            if (!unread.isComplete) this.#refreshLater('unread');
            if (!conversations.isComplete) this.#refreshLater('conversations');
            if (!rooms.isComplete) this.#refreshLater('rooms');
            return;
          }
        } catch (error) {
          if (!(error instanceof CallError)) throw error;
          this.feed.reportUnreachable();
        }
        await pause(Math.min(kFirstPause_ms * 2 ** failures, kMaxPause_ms), this.#lifetime.signal);
      }
    })();
  }

  // The feed skips the events up to `position` that it has not delivered yet. They may include edits and deletions.
  #startFeedAt(position: bigint, clusterId: string): void {
    if (!this.feed.hasReached(position)) this.#textChanges.reset();
    this.feed.startAt(position, clusterId);
  }

  #onName({ accountId, name, gone }: Profile, oldName: string | undefined): void {
    if (this.#lifetime.signal.aborted) return;
    if (accountId === this.#context.account) this.#context.onOwnName(name);
    if (oldName === undefined) return;
    this.#discardCopies();
    // The drafts of a direct conversation are stored under the recipient's name, so they normally move to the
    // new name. Do not move them for a deleted account. Its old name may already have a new owner, and the
    // drafts under that name are then meant for the new owner.
    if (gone) return;
    this.drafts.onRenamed(oldName, name);
    this.#files.onRenamed(oldName, name);
  }

  // Applies an edit or a deletion to the copies of the message's text that survive a reload of the web app. Every tab
  // does this, because a tab may have stored the earlier text just before it received the event.
  #updateStoredCopies({ event: { case: kind, value } }: WatchResponse): void {
    void this.outbox.updateQuotes();
    const { store, account } = this.#context;
    // The event for "Delete for me" names no conversation, so any cached page may contain the message. An erasure needs
    // nothing more here, because #applyErasure() updates the drafts and schedules the deletion of all cached
    // pages.
    if (kind === 'deleted' && value.conversationId === 0n)
      updateAllCachedPages(store, account, this.#textChanges).catch(ignoreDatabaseError);
    if (kind !== 'messageChanged' || !value.message) return;
    this.drafts.onTextChanged(value.message);
    const name = cachedPageName(account, value.message.conversationId);
    updateCachedPage(store, name, this.#textChanges).catch(ignoreDatabaseError);
  }

  #applyErasure({ event: { case: kind, value } }: WatchResponse): void {
    const areMessagesErased = kind === 'deleted' && value.conversationId !== 0n;
    // If an erased message starts a thread that still has replies, the cluster retracts the message instead
    // of deleting it. The event of such a retraction names no actor.
    const isThreadStartErased = kind === 'messageChanged' && value.actor === '' && changesText(value);
    const isRoomDeleted = kind === 'roomChanged' && value.roomDeleted;
    const isPersonErased = kind === 'profileChanged' && value.gone;
    if (areMessagesErased) this.drafts.onDeleted(value.messageIds);
    if (isRoomDeleted) this.drafts.onDeleted([], value.room?.id);
    if (areMessagesErased || isThreadStartErased || isRoomDeleted || isPersonErased) this.#discardCopies();
  }

  // Names and texts are copied into quotes, previews, activity items and cached pages. After a rename or an erasure,
  // this method reloads everything and has the cached pages deleted, instead of searching for the affected copies.
  #discardCopies(): void {
    this.#context.platform.keyValue.set(this.#cacheTimeKey, null);
    this.#reloadSoon();
  }

  // Deletes the cached pages of messages if #discardCopies() has been called, or if they were last deleted at
  // least a day ago. The daily deletion is needed because the web app receives no events for messages that
  // were erased while it was closed.
  #expireMessageCache(): void {
    const {
      platform: { keyValue },
      store,
      account,
    } = this.#context;
    if (Math.abs(Date.now() - Number(keyValue.get(this.#cacheTimeKey))) < kMessageCacheLifetime_ms) return;
    store
      .clearCache(account.toString(), true)
      .then(() => keyValue.set(this.#cacheTimeKey, String(Date.now())), ignoreDatabaseError);
  }

  get #cacheTimeKey(): string {
    return `parley.cacheClearedAt.${this.#context.account.toString()}`;
  }

  // Reloads everything after a short delay. This is needed after an import, a rename or an erasure, because
  // the events for those operations do not contain all the changed data. An import or an erasure can cause
  // events for many conversations within a second, and the delay lets those events share one reload.
  #reloadSoon(): void {
    if (this.#timers.has('all')) return;
    const timer = setTimeout(() => {
      this.#timers.delete('all');
      this.#reloadAll(0n);
    }, kReloadDelay_ms);
    this.#timers.set('all', timer);
  }

  // Reloads a list after a short delay, so that a burst of events causes only one reload.
  #refresh(list: List): void {
    if (this.#timers.has(list)) return;
    const timer = setTimeout(() => {
      this.#timers.delete(list);
      void this.#loadList(list);
    }, kBatchDelay_ms);
    this.#timers.set(list, timer);
  }

  // Loads a list, and schedules a retry if the load fails or is incomplete.
  async #loadList(list: List): Promise<void> {
    const lists = { conversations: this.conversations, unread: this.unread, rooms: this.#rooms };
    const reading = lists[list].load();
    const isComplete = await reading.then(
      (read) => read.isComplete,
      () => false,
    );
    if (!isComplete) this.#refreshLater(list);
  }

  #refreshLater(list: List): void {
    if (this.#toRefresh.has(list)) return;
    this.#toRefresh.add(list);
    void pause(kMaxPause_ms, this.#lifetime.signal).then(() => {
      this.#toRefresh.delete(list);
      if (!this.#lifetime.signal.aborted) this.#refresh(list);
    });
  }
}
