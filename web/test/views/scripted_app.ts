// An App whose state the tests set directly, for testing the views without a cluster. It is not part of the
// production build.
import { computed, signal, type Signal } from '@preact/signals';
import { lettersOf } from '../../src/model/common/names';
import type { Access, PeopleSearch, Session } from '../../src/model/contract/accounts';
import type { App, Connection, ConversationRow, Peer, Theme } from '../../src/model/contract/app';
import type { ClusterNode, ClusterView } from '../../src/model/contract/cluster';
import type { Outcome, Person } from '../../src/model/contract/common';
import type { IntegrationAdmin, Integrations, Push } from '../../src/model/contract/integrations';
import type {
  DeliveryStatus,
  EditInProgress,
  JoinNotice,
  QuotedMessage,
  ShownMessage,
  StartPosition,
  ThreadTimeline,
  Timeline,
  UnreadMention,
} from '../../src/model/contract/messages';
import { kMaxShownMessages } from '../../src/model/contract/messages';
import type { Team } from '../../src/model/contract/team';
import { DraftTray } from '../../src/model/files/draft_tray';

const ok: Outcome = { ok: true, value: undefined };
const wrongPassword: Outcome = {
  ok: false,
  unknown: false,
  reason: 'UNAUTHENTICATED',
  message: 'Wrong password.',
  field: 'password',
};
const kMinute_ms = 60_000;

export const people: readonly string[] = [
  'amara',
  'bjorn.larsen',
  'chiamaka',
  'dmitri',
  'eleni_p',
  'farid',
  'grace-h',
  'hiroshi',
  'ines',
  'jonas.w',
  'kofi',
  'lena',
  'a-name-of-thirty-two-characters-1',
];

export class ScriptedTimeline implements Timeline {
  readonly key: Signal<string>;
  readonly conversationId: Signal<bigint | undefined>;
  readonly peer: Signal<string>;
  readonly peerId = signal(undefined);
  readonly peerGone: Signal<boolean>;
  readonly messages = signal<readonly ShownMessage[]>([]);
  readonly hasOlder = signal(false);
  readonly hasNewer = signal(false);
  readonly newBelow = signal(0);
  readonly unseen = computed(() => ({
    above: 0,
    shown: new Set(
      this.messages.value
        .filter((message) => message.unread && !this.seenHere_.value.has(message.id ?? 0n))
        .map((message) => message.key),
    ),
    below: this.newBelow.value,
  }));
  readonly loading = signal<'older' | 'newer' | 'first' | null>(null);
  readonly error = signal<string | null>(null);
  readonly firstUnreadKey = signal<string | null>(null);
  readonly draft = signal('');
  readonly replyTarget = signal<QuotedMessage | null>(null);
  readonly editing = signal<EditInProgress | null>(null);
  readonly threadId: bigint | undefined = undefined;
  readonly isPreview = false;
  readonly start = signal<StartPosition | undefined>({ kind: 'default' });
  readonly joins = signal<readonly JoinNotice[]>([]);
  readonly unreadMentions = signal<readonly UnreadMention[]>([]);
  readonly isReadingPaused = signal(false);
  readonly typing = signal<readonly bigint[]>([]);
  readonly jumpToDate = refuse;
  readonly markUnread = refuse;
  readonly saveScrollAnchor = (): void => undefined;
  readonly reportTyping = (): void => undefined;
  readonly storageProblem = signal<string | null>(null);
  readonly tray = new DraftTray(refuse);
  readonly seenIds: bigint[] = [];
  all: ShownMessage[] = [];
  private typed_ = 0;
  private readonly seenHere_ = signal<ReadonlySet<bigint>>(new Set());

  constructor(name: string, id: bigint | undefined, gone: boolean) {
    this.key = signal(name);
    this.conversationId = signal(id);
    this.peer = signal(name);
    this.peerGone = signal(gone);
  }

  fill(all: ShownMessage[], shown: number): void {
    this.all = all;
    this.messages.value = all.slice(-shown);
    this.hasOlder.value = all.length > shown;
  }
  add(message: ShownMessage): void {
    this.all.push(message);
    if (this.hasNewer.value) this.newBelow.value += 1;
    else this.messages.value = [...this.messages.value, message].slice(-kMaxShownMessages);
  }
  change(key: string, change: Partial<ShownMessage>): void {
    const apply = (message: ShownMessage): ShownMessage =>
      message.key === key ? { ...message, ...change } : message;
    this.all = this.all.map(apply);
    this.messages.value = this.messages.value.map(apply);
  }
  latestCopy({ key }: ShownMessage): ShownMessage | undefined {
    return [...this.messages.value, ...this.all].find((message) => message.key === key);
  }
  async loadOlder(): Promise<void> {
    if (this.loading.value !== null || !this.hasOlder.value) return;
    this.loading.value = 'older';
    await new Promise((done) => setTimeout(done, 30));
    const first = this.all.findIndex((message) => message.key === this.messages.value[0]?.key);
    const from = Math.max(0, first - 50);
    const window = this.all.slice(from, first).concat(this.messages.value);
    this.messages.value = window.slice(0, kMaxShownMessages);
    this.hasOlder.value = from > 0;
    this.hasNewer.value = window.length > kMaxShownMessages || this.hasNewer.value;
    this.loading.value = null;
  }
  async loadNewer(): Promise<void> {
    if (this.loading.value !== null || !this.hasNewer.value) return;
    this.loading.value = 'newer';
    await new Promise((done) => setTimeout(done, 30));
    const last = this.all.findIndex((message) => message.key === this.messages.value.at(-1)?.key);
    const window = this.messages.value.concat(this.all.slice(last + 1, last + 51));
    this.messages.value = window.slice(-kMaxShownMessages);
    this.hasNewer.value = last + 51 < this.all.length;
    this.hasOlder.value = window.length > kMaxShownMessages || this.hasOlder.value;
    this.loading.value = null;
  }
  refresh(): Promise<void> {
    return Promise.resolve();
  }
  jumpToNewest(): Promise<void> {
    this.messages.value = this.all.slice(-50);
    this.hasNewer.value = false;
    this.hasOlder.value = this.all.length > 50;
    this.newBelow.value = 0;
    return Promise.resolve();
  }
  jumpTo(): Promise<Outcome> {
    return Promise.resolve(ok);
  }
  resumeReading(): void {
    this.isReadingPaused.value = false;
  }
  send(body: string): void {
    this.typed_ += 1;
    this.draft.value = '';
    this.replyTarget.value = null;
    const key = `typed-${this.typed_}`;
    this.add({ key, mine: true, senderId: 1n, body, status: 'sending', unread: false });
    setTimeout(() => {
      this.change(key, { status: 'committed', id: 900_000n + BigInt(this.typed_), at: new Date() });
    }, 40);
  }
  retry(key: string): void {
    this.change(key, { status: 'sending' });
  }
  discard(key: string): void {
    this.messages.value = this.messages.value.filter((message) => message.key !== key);
  }
  remove(keys: readonly string[]): Promise<Outcome> {
    this.messages.value = this.messages.value.filter((message) => !keys.includes(message.key));
    return Promise.resolve(ok);
  }
  jumpToFirstUnread(): Promise<boolean> {
    this.firstUnreadKey.value = [...this.unseen.value.shown][0] ?? null;
    return Promise.resolve(true);
  }
  markSeen(ids: readonly bigint[]): void {
    this.seenIds.push(...ids);
    this.seenHere_.value = new Set(this.seenIds);
  }
  markAllSeen(): void {
    this.markSeen(
      this.messages.value.flatMap((message) =>
        message.unread && message.id !== undefined ? [message.id] : [],
      ),
    );
  }
  close(): void {
    /* Nothing to release. */
  }
}

export class ScriptedThread extends ScriptedTimeline implements ThreadTimeline {
  readonly firstMessage = computed(() => this.messages.value[0]);
  readonly isInRoom = true;
  readonly isFollowing = signal(false);
  readonly alsoToRoom = signal(false);

  constructor(
    peer: Peer,
    override readonly threadId: bigint,
  ) {
    super(peer.name, peer.conversationId, false);
  }

  setFollowing(isFollowing: boolean): Promise<Outcome> {
    this.isFollowing.value = isFollowing;
    return Promise.resolve(ok);
  }
}

export function clusterView(
  change: Partial<ClusterView> = {},
  down: readonly number[] = [],
  leader = 2,
): ClusterView {
  const commit = 184_213n;
  const nodes: ClusterNode[] = [1, 2, 3, 4, 5].map((id) => ({
    id,
    role: down.includes(id) ? 'unknown' : id === leader ? 'leader' : 'follower',
    voter: true,
    peerAddr: `10.0.0.${id}:7701`,
    clientAddr: `10.0.0.${id}:7700`,
    httpAddr: `10.0.0.${id}:8080`,
    matchIndex: down.includes(id) ? commit - 412n : commit - BigInt(id % 2),
    lag: down.includes(id) ? 412 : id % 2,
    healthy: !down.includes(id),
    isReporter: id === 1,
    ...(down.includes(id) ? { lastContactMs: 7_400 } : { lastContactMs: 12 * id }),
  }));
  const writes = Array.from({ length: 60 }, (_, second) =>
    Math.round(180 + 50 * Math.sin(second / 5) + 23 * Math.sin(second * 2.3)),
  );
  return {
    clusterId: '5f0c2b7e91d34a6c',
    nodes,
    leaderId: leader,
    term: 7n,
    commitIndex: commit,
    appliedIndex: commit,
    writable: true,
    writesPerSecond: writes,
    leaderChanges: [
      { term: 7n, leaderId: 2, at: new Date(Date.now() - 3 * 3_600_000), gapMs: 312 },
      { term: 6n, leaderId: 1, at: new Date(Date.now() - 26 * 3_600_000), gapMs: 41 },
    ],
    reporterOrigin: 'http://10.0.0.1:8080',
    reporterId: 1,
    version: '0.2.0',
    reachable: true,
    ...change,
  };
}

const refuse = (): Promise<Outcome<never>> =>
  Promise.resolve({
    ok: false,
    unknown: false,
    reason: 'NO_SUCH_METHOD',
    message: 'This feature will be available once the server upgrade is complete.',
  });

// A stub of the Team model. Its methods that return an Outcome report a refusal, as if the server's release
// had no rooms.
const team: Team = {
  me: 1n,
  files: {
    picture: () => () => undefined,
    isGone: () => false,
    sentBytes: () => 0,
    hasStaged: () => false,
    fetchUrl: refuse,
    cachedUrl: () => undefined,
    listShared: refuse,
    listUploads: refuse,
    remove: refuse,
    storageUsage: refuse,
    setPicture: refuse,
  },
  people: {
    profile: () => undefined,
    show: () => () => undefined,
    refresh: () => undefined,
    find: refuse,
    updateProfile: refuse,
  },
  rooms: {
    isLoaded: signal(true),
    changes: signal(0),
    wasDeleted: () => false,
    refresh: () => Promise.resolve(),
    browse: refuse,
    find: refuse,
    openGroup: refuse,
    members: refuse,
    create: refuse,
    update: refuse,
    join: refuse,
    leave: refuse,
    mute: refuse,
    changeMembers: refuse,
  },
  messages: {
    edit: refuse,
    retract: refuse,
    react: refuse,
    pin: refuse,
    history: refuse,
    pinned: refuse,
    search: refuse,
    listGeneration: signal(0),
    locate: refuse,
    linked: () => undefined,
  },
  activity: {
    isAvailable: signal(false),
    unreadCount: signal(0),
    list: () => ({
      items: signal([]),
      isLoaded: signal(true),
      hasMore: signal(false),
      error: signal(null),
      loadMore: () => Promise.resolve(),
      close: () => undefined,
    }),
    markRead: refuse,
    markUnread: refuse,
    markAllRead: refuse,
    markConversationRead: refuse,
    unreadReplies: () => 0,
    directThreads: signal([]),
    unreadInDirectThreads: () => 0,
  },
  saved: { ids: signal(new Set()), set: refuse, list: refuse },
  preferences: {
    quietHours: signal(undefined),
    setQuietHours: refuse,
    setLevel: refuse,
    setFavorite: refuse,
  },
};

export class ScriptedApp implements App {
  readonly team = signal(team);
  readonly session = signal<Session>({ kind: 'signed_in', name: 'ada', id: 1n });
  readonly connection = signal<Connection>({ kind: 'live', node: 'http://10.0.0.1:8080' });
  readonly conversations = signal<readonly ConversationRow[]>([]);
  readonly conversationsLoaded = signal(true);
  readonly hasMoreConversations = signal(false);
  readonly totalUnread = signal(0);
  readonly queuedCount = signal(0);
  readonly hasUnsaved = () => false;
  readonly settings = {
    markRead: signal(true),
    theme: signal<Theme>('system'),
    notify: signal(true),
    pushAccount: signal(''),
    hideText: signal(false),
    sound: signal(true),
    collapsedSections: signal<readonly string[]>([]),
    recentEmojis: signal<readonly string[]>([]),
    skinTone: signal(0),
  };
  readonly notifications = {
    permission: signal('granted' as const),
    requestPermission: () => Promise.resolve(),
    playSound: () => true,
  };
  readonly access: Access = {
    registration: () => Promise.resolve('open'),
    chatInfo: () => Promise.resolve({ registration: 'open', hasNoAccounts: false, name: '' }),
    chatName: signal(''),
    chat: signal(undefined),
    link: () =>
      Promise.resolve({
        ok: false,
        unknown: false,
        reason: 'LINK_NOT_FOUND',
        message: 'This link has expired.',
      }),
    resetPassword: () => Promise.resolve(ok),
    sessions: () =>
      Promise.resolve({
        ok: true,
        value: {
          items: [
            {
              id: '1',
              device: 'Firefox on Linux',
              address: '10.0.0.9',
              createdAt: new Date(),
              usedAt: new Date(),
              current: true,
            },
          ],
        },
      }),
    endSessions: () => Promise.resolve(ok),
    admin: signal(undefined),
    refreshAdminStatus: () => Promise.resolve(),
  };
  readonly clusterSignal = signal<ClusterView | null>(clusterView());
  readonly timelines = new Map<string, ScriptedTimeline>();

  loadMoreConversations(): Promise<void> {
    return Promise.resolve();
  }
  register(name: string): Promise<Outcome> {
    return Promise.resolve(
      name === 'taken'
        ? {
            ok: false,
            unknown: false,
            reason: 'ALREADY_EXISTS',
            message: 'This name is taken.',
            field: 'name',
          }
        : ok,
    );
  }
  logIn(): Promise<Outcome> {
    return Promise.resolve({
      ok: false,
      unknown: false,
      reason: 'UNAUTHENTICATED',
      message: 'Wrong name or password.',
    });
  }
  readonly logins = refuse;
  logOut(): Promise<Outcome> {
    this.session.value = { kind: 'signed_out' };
    return Promise.resolve(ok);
  }
  changePassword(): Promise<Outcome> {
    return Promise.resolve(wrongPassword);
  }
  deleteAccount(): Promise<Outcome> {
    return Promise.resolve(wrongPassword);
  }
  searchPeople(typed: string): PeopleSearch {
    const search = {
      hasMore: true,
      stop: (): void => undefined,
      loadMore: (): Promise<Outcome<readonly Person[]>> => {
        search.hasMore = false;
        return Promise.resolve({
          ok: true,
          value: people
            .filter((name) => lettersOf(name).includes(lettersOf(typed)))
            .map((name) => ({ name, id: BigInt(people.indexOf(name) + 2) })),
        });
      },
    };
    return search;
  }
  open(peer: {
    readonly name: string;
    readonly id?: bigint;
    readonly conversationId?: bigint;
  }): ScriptedTimeline {
    const made =
      this.timelines.get(peer.name) ??
      new ScriptedTimeline(
        peer.name,
        peer.conversationId,
        this.conversations.value.some((row) => row.peer === peer.name && row.peerGone),
      );
    this.timelines.set(peer.name, made);
    return made;
  }
  openThread(peer: Peer, threadId: bigint): ScriptedThread {
    return new ScriptedThread(peer, threadId);
  }
  integrations(): Promise<Outcome<Integrations>> {
    const device = {
      id: 1n,
      sessionId: '2',
      device: 'Safari on iPhone',
      pushService: 'https://push.example.org',
      hideText: true,
      current: false,
    };
    const push: Push = {
      state: signal({ kind: 'off' }),
      retry: () => undefined,
      devices: () => Promise.resolve({ ok: true, value: { items: [device] } }),
      sendTest: refuse,
    };
    // The scripted user is not an admin, so no view calls `admin`.
    const admin = {} as IntegrationAdmin;
    return Promise.resolve({ ok: true, value: { push, admin, slashCommands: refuse } });
  }
  cluster(): { readonly view: Signal<ClusterView | null>; stop(): void } {
    return {
      view: this.clusterSignal,
      stop: () => {
        /* Nothing to stop. */
      },
    };
  }
}

export function talk(
  lines: readonly (readonly [
    who: 'me' | 'them',
    minutesAgo: number,
    body: string,
    status?: DeliveryStatus,
  ])[],
  now: Date,
): ShownMessage[] {
  return lines.map(([who, minutesAgo, body, status], index) => {
    const mine = who === 'me';
    const waiting =
      status === 'queued' || status === 'sending' || status === 'failed' || status === 'retrying';
    return {
      key: `talk-${index}`,
      mine,
      senderId: mine ? 1n : 2n,
      body,
      unread: false,
      ...(waiting
        ? {}
        : { id: 184_000n + BigInt(index), at: new Date(now.getTime() - minutesAgo * kMinute_ms) }),
      ...(mine && { status: status ?? 'read' }),
    };
  });
}

export function longTalk(count: number, now: Date): ShownMessage[] {
  const words =
    'the log is the order and the order is what everybody agrees on even when a machine is gone for a while or for good'.split(
      ' ',
    );
  return Array.from({ length: count }, (_, index) => {
    const mine = index % 3 === 0;
    const body = `${index + 1}. ${Array.from({ length: 3 + ((index * 7) % 40) }, (_unused, at) => words[(index + at) % words.length]).join(' ')}`;
    return {
      key: `long-${index}`,
      id: BigInt(index + 1),
      mine,
      senderId: mine ? 1n : 2n,
      body,
      unread: false,
      at: new Date(now.getTime() - (count - index) * 3 * kMinute_ms),
      ...(mine && { status: 'read' as const }),
    };
  });
}
