// Creates and connects all parts of the model that belong to the logged-in account. It is created at login
// and closed at logout.
import { batch, computed } from '@preact/signals';

import { pause, type FailoverCaller } from '../api/failover_caller';
import { CallError } from '../api/errors';
import type { GetStatusResponse, Message, WatchResponse } from '../gen/parley/v1/api_pb';
import { Profiles } from './accounts/profiles_and_presence';
import { disconnectedChannel, type Platform } from './browser/platform';
import { minPosition, ClusterReader, type LoadResult } from './common/cluster_reader';
import { isRoom } from './common/names';
import { EventFeed, type FeedHandler } from './connection/event_feed';
import { TabGroup } from './connection/leader_tab_election';
import type { App } from './contract/app';
import type { Team } from './contract/team';
import { Conversations } from './conversations/conversation_list';
import { ReadMarks } from './conversations/read_marks';
import { UnreadCounts } from './conversations/unread_counts';
import { ClusterFiles } from './files/cluster_files';
import { Drafts } from './messages/drafts';
import { createMessages } from './messages/edit_react_pin_search';
import { ConversationTimeline, type Peer } from './messages/timeline';
import { Notifier } from './notifier';
import { Outbox } from './outbox/outbox';
import { createRooms } from './rooms/room_actions';
import { RoomList } from './rooms/room_list';
import { RoomReadMarks } from './rooms/room_read_marks';
import type { Store } from './storage/store';

const kFirstPause_ms = 200;
const kMaxPause_ms = 2_000;
const kBatchDelay_ms = 30;

type List = 'conversations' | 'unread' | 'rooms';

export interface AccountContext {
  readonly platform: Platform;
  readonly caller: FailoverCaller;
  readonly store: Store;
  readonly account: bigint;
  readonly settings: App['settings'];
  readonly onStatus: (status: GetStatusResponse) => void;
  readonly onSessionEnd: () => void;
}

export class AccountModel implements FeedHandler {
  readonly feed: EventFeed;
  readonly outbox: Outbox;
  readonly conversations: Conversations;
  readonly unread: UnreadCounts;
  readonly drafts: Drafts;
  readonly team: Team;
  readonly rows = computed(() => [...this.rooms.rows.value, ...this.conversations.rows.value]);
  readonly totalUnread = computed(() => this.unread.total.value + this.rooms.total.value);
  private readonly rooms: RoomList;
  private readonly roomReadMarks: RoomReadMarks;
  private readonly profiles: Profiles;
  private readonly files: ClusterFiles;
  private readonly tabs: TabGroup;
  private readonly reader: ClusterReader;
  private readonly readMarks: ReadMarks;
  private readonly notifier: Notifier;
  private readonly timelines = new Set<ConversationTimeline>();
  private readonly lifetime = new AbortController();
  private readonly timers = new Map<List, ReturnType<typeof setTimeout>>();
  private readonly toRefresh = new Set<List>();
  private reloads = 0;

  constructor(private readonly context: AccountContext) {
    const { platform, caller, store, account, settings } = context;
    // If the store is private to this tab, no other tab can send its messages, so this tab must be its own
    // leader.
    this.tabs = new TabGroup(
      store.isShared ? platform : { ...platform, channel: disconnectedChannel },
      account.toString(),
    );
    this.feed = new EventFeed(platform, caller, this.tabs, this, context.onStatus);
    caller.onNodeFailed = (node) => {
      this.feed.onNodeFailed(node);
    };
    caller.onNoResponse = () => {
      this.feed.onNoResponse();
    };
    this.reader = new ClusterReader(caller, () => this.feed.isReadOnly);
    this.unread = new UnreadCounts(this.reader, account, this.feed, store);
    this.outbox = this.#createOutbox();
    this.conversations = new Conversations({
      reader: this.reader,
      store,
      account,
      feed: this.feed,
      onIncomplete: () => this.#refreshLater('conversations'),
      unread: () => this.unread.counts.value,
      entries: () => this.outbox.entries.value.filter((entry) => entry.roomId === undefined),
    });
    this.readMarks = new ReadMarks(caller, settings.markRead, this.feed.mayWrite, (ids) => {
      for (const timeline of this.timelines) timeline.markRead(ids);
    });
    this.roomReadMarks = new RoomReadMarks(caller, this.feed.mayWrite, this.lifetime.signal);
    this.rooms = new RoomList({
      reader: this.reader,
      store,
      account,
      feed: this.feed,
      entries: () => this.outbox.entries.value,
      localReadPositions: () => this.roomReadMarks.seen.value,
    });
    this.profiles = new Profiles(caller, this.reader, store, account);
    this.files = new ClusterFiles(
      caller,
      this.reader,
      store,
      (key) => this.outbox.uploads.sentBytes.value.get(key) ?? 0,
    );
    this.team = {
      me: account,
      files: this.files,
      people: this.profiles,
      rooms: createRooms(caller, this.reader, this.rooms, this.profiles, () => this.#loadList('rooms')),
      messages: createMessages(caller, this.reader, account),
    };
    this.notifier = new Notifier({
      notifications: platform.notifications,
      tabs: this.tabs,
      feed: this.feed,
      account,
      settings,
      unread: this.unread.counts,
      rooms: this.rooms,
      people: this.profiles,
    });
    this.drafts = new Drafts(platform.keyValue, account.toString());
    void this.outbox.start();
    void this.conversations.loadCached().catch(() => undefined);
    void this.unread.loadCached().catch(() => undefined);
    this.reload(0n);
  }

  #createOutbox(): Outbox {
    const { caller, store, account } = this.context;
    return new Outbox({
      store,
      caller,
      tabs: this.tabs,
      account: account.toString(),
      mayTry: computed(() => this.feed.mayWrite.value),
      onCommitted: (message) => this.onSent(message),
      onNoLeader: () => this.feed.reportNoLeader(),
    });
  }

  close(): void {
    this.lifetime.abort();
    for (const timer of this.timers.values()) clearTimeout(timer);
    for (const timeline of [...this.timelines]) timeline.close();
    this.conversations.close();
    this.unread.close();
    this.rooms.close();
    this.profiles.close();
    this.files.close();
    this.feed.close();
    this.outbox.close();
    this.readMarks.close();
    this.notifier.close();
    this.drafts.close();
    this.tabs.close();
    this.context.caller.onNodeFailed = () => undefined;
    this.context.caller.onNoResponse = () => undefined;
  }

  open(peer: Peer): ConversationTimeline {
    // A room's draft is keyed by id, because a room can be renamed.
    const draftName = isRoom(peer.name) ? `#${String(peer.conversationId)}` : peer.name;
    const timeline = new ConversationTimeline(
      {
        account: this.context.account,
        caller: this.context.caller,
        reader: this.reader,
        store: this.context.store,
        outbox: this.outbox,
        conversations: this.conversations,
        readMarks: this.readMarks,
        rooms: this.rooms,
        roomReadMarks: this.roomReadMarks,
        unread: () => this.unread.counts.peek(),
        feed: this.feed,
        draft: this.drafts.of(draftName),
        tray: this.files.trayOf(draftName),
        onClose: (closed) => {
          this.timelines.delete(closed);
        },
      },
      peer,
    );
    this.timelines.add(timeline);
    return timeline;
  }

  // ---- FeedHandler ----

  onEvent(event: WatchResponse): void {
    batch(() => {
      if (this.conversations.apply(event)) this.#refresh('conversations');
      if (this.unread.apply(event)) this.#refresh('unread');
      if (this.rooms.apply(event)) this.#refresh('rooms');
      this.profiles.apply(event);
      for (const timeline of this.timelines) timeline.apply(event);
    });
    if (event.event.case === 'message') this.notifier.onMessage(event.event.value);
    const { requestId } = event;
    if (event.event.case === 'message' && requestId !== '' && this.tabs.isLeader.peek())
      void this.outbox.settle(requestId);
  }

  onSent(message: Message): void {
    batch(() => {
      this.conversations.addMessage(message);
      for (const timeline of this.timelines) timeline.addMessage(message);
    });
  }

  onSessionEnd(): void {
    this.context.onSessionEnd();
  }

  // Reloads all lists, and retries until they are current up to `notBefore` or later. The first reload also
  // starts the feed, at the position of the oldest list.
  reload(notBefore: bigint): void {
    const reload = ++this.reloads;
    void (async () => {
      for (let failures = 0; reload === this.reloads && !this.lifetime.signal.aborted; ++failures) {
        try {
          const [unread, conversations, rooms] = await Promise.all([
            this.unread.load(),
            this.conversations.load(),
            this.rooms.load(),
          ]);
          const asOf = minPosition(minPosition(unread.position, conversations.position), rooms.position);
          if (reload !== this.reloads || this.lifetime.signal.aborted) return;
          if (asOf >= notBefore && this.feed.hasAllSince(asOf)) {
            this.feed.startAt(asOf, unread.clusterId);
            for (const timeline of this.timelines) void timeline.refresh();
            if (!unread.isComplete) this.#refreshLater('unread');
            if (!conversations.isComplete) this.#refreshLater('conversations');
            if (!rooms.isComplete) this.#refreshLater('rooms');
            return;
          }
        } catch (error) {
          if (!(error instanceof CallError)) throw error;
          this.feed.reportUnreachable();
        }
        await pause(Math.min(kFirstPause_ms * 2 ** failures, kMaxPause_ms), this.lifetime.signal);
      }
    })();
  }

  // Reloads a list after a short delay, so that a burst of events causes only one reload.
  #refresh(list: List): void {
    if (this.timers.has(list)) return;
    const timer = setTimeout(() => {
      this.timers.delete(list);
      void this.#loadList(list);
    }, kBatchDelay_ms);
    this.timers.set(list, timer);
  }

  // Loads a list, and schedules a retry if the load fails or is incomplete.
  async #loadList(list: List): Promise<void> {
    const reading: Promise<LoadResult> = this[list].load();
    const isComplete = await reading.then(
      (read) => read.isComplete,
      () => false,
    );
    if (!isComplete) this.#refreshLater(list);
  }

  #refreshLater(list: List): void {
    if (this.toRefresh.has(list)) return;
    this.toRefresh.add(list);
    void pause(kMaxPause_ms, this.lifetime.signal).then(() => {
      this.toRefresh.delete(list);
      if (!this.lifetime.signal.aborted) this.#refresh(list);
    });
  }
}
