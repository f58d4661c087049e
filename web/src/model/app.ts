// The root of the model. It connects the session, the logged-in account and the settings, and presents them
// to the views as an `App`.
import { computed, effect, signal, untracked, type Signal } from '@preact/signals';

import { type GetStatusResponse, ClusterService } from '../gen/parley/v1/api_pb';
import { Caller, pause } from '../api/caller';
import { Nodes } from '../api/nodes';
import { RequestIds } from '../api/request_ids';
import { createAccess } from './accounts/access_and_admin';
import { ClusterFeed } from './connection/cluster_status_poller';
import { apart } from './browser/path_isolation';
import type { App, Connection, Theme } from './contract/app';
import type { PeopleSearch } from './contract/accounts';
import type { Timeline } from './contract/messages';
import type { Outcome } from './contract/common';
import { browserPlatform, type KeyValue, type Platform } from './browser/platform';
import { ignoreDatabaseError } from './storage/database';
import { forgetDrafts } from './messages/drafts';
import { FoundByEitherName } from './accounts/user_search';
import { Reading } from './common/cluster_reader';
import { SessionKeeper } from './accounts/login_session';
import { SignedIn } from './account_model';
import { openStore, type Store } from './storage/store';
import type { Peer } from './messages/timeline';

const kNodesName = 'parley.nodes';
const kAskForNodes_ms = 1_000;

export interface RunningApp extends App {
  close(): void;
}

export function createApp(platform: Platform = browserPlatform()): RunningApp {
  return new ParleyApp(apart(platform));
}

class ParleyApp implements RunningApp {
  private readonly nodes: Nodes;
  private readonly caller: Caller;
  private readonly keeper: SessionKeeper;
  private readonly account = signal<SignedIn | undefined>(undefined);
  private readonly over = new AbortController();
  private readonly stops: (() => void)[] = [];
  private readonly store: Promise<Store>;
  readonly settings;
  readonly notifications;
  readonly session;
  readonly access;
  readonly connection = computed((): Connection => this.account.value?.feed.connection.value ?? { kind: 'connecting' });
  readonly conversations = computed(() => this.account.value?.rows.value ?? []);
  readonly conversationsLoaded = computed(() => this.account.value?.conversations.isLoaded.value ?? false);
  readonly hasMoreConversations = computed(() => this.account.value?.conversations.hasMore.value ?? false);
  readonly totalUnread = computed(() => this.account.value?.totalUnread.value ?? 0);
  readonly team = computed(() => this.account.value?.team);
  readonly queuedCount = computed(() => this.account.value?.outbox.waiting.value ?? 0);

  constructor(private readonly platform: Platform) {
    this.nodes = new Nodes(platform.origin, readJson<string[]>(platform.keyValue, kNodesName, []));
    this.caller = new Caller(this.nodes, (origin) => platform.transport(origin), new RequestIds());
    this.caller.isOnline = () => platform.isOnline();
    this.store = openStore(platform.indexedDB);
    this.settings = {
      markRead: setting(platform.keyValue, 'parley.markRead', true, this.stops),
      theme: setting<Theme>(platform.keyValue, 'parley.theme', 'system', this.stops),
      notify: setting(platform.keyValue, 'parley.notify', true, this.stops),
      sound: setting(platform.keyValue, 'parley.sound', true, this.stops),
    };
    this.notifications = platform.notices;
    this.keeper = new SessionKeeper(platform.keyValue, this.caller, async (account, what) => {
      const store = await this.store;
      await store.forgetKept(account).catch(ignoreDatabaseError);
      if (what === 'everything') forgetDrafts(platform.keyValue, account);
      for (const entry of await store.list(account)) {
        if (what === 'everything' || entry.files) await store.update(entry.sequence, () => undefined).catch(ignoreDatabaseError);
      }
    });
    this.session = this.keeper.session;
    this.access = createAccess(this.caller, this.session);
    void this.store.then((store) => { if (!this.over.signal.aborted) this.start(store); });
  }

  close(): void {
    this.over.abort();
    this.account.peek()?.close();
    this.keeper.close();
    for (const stop of this.stops) stop();
  }

  async loadMoreConversations(): Promise<void> {
    await this.account.peek()?.conversations.loadMore().catch(() => undefined);
  }

  hasUnsaved(): boolean {
    return this.account.value?.outbox.hasUnsaved() ?? false;
  }

  register(name: string, password: string, invitation = ''): Promise<Outcome> {
    return this.keeper.register(name, password, invitation);
  }
  logIn(name: string, password: string): Promise<Outcome> {
    return this.keeper.logIn(name, password);
  }
  logOut(): Promise<Outcome> {
    return this.keeper.logOut();
  }
  changePassword(oldPassword: string, newPassword: string): Promise<Outcome> {
    return this.keeper.changePassword(oldPassword, newPassword);
  }
  deleteAccount(password: string): Promise<Outcome> {
    return this.keeper.deleteAccount(password);
  }

  searchPeople(typed: string): PeopleSearch {
    return new FoundByEitherName(new Reading(this.caller, () => this.account.peek()?.feed.isReadOnly ?? false), typed);
  }

  open(peer: Peer): Timeline {
    const account = this.account.peek();
    if (!account) throw new Error('no user is logged in');
    return untracked(() => account.open(peer));
  }

  cluster() {
    const feed = new ClusterFeed(this.caller, (status) => { this.learnNodes(status); });
    return { view: feed.view, stop: () => { feed.stop(); } };
  }

  private start(store: Store): void {
    this.stops.push(
      effect(() => {
        const session = this.keeper.session.value;
        untracked(() => {
          this.account.peek()?.close();
          this.account.value = session.kind === 'signed_in' ? this.signIn(store, session.id) : undefined;
        });
      }),
    );
    this.keeper.adopt();
  }

  private signIn(store: Store, account: bigint): SignedIn {
    void this.askForNodes();
    return new SignedIn({
      platform: this.platform,
      caller: this.caller,
      store,
      account,
      settings: this.settings,
      onStatus: (status) => { this.learnNodes(status); },
      onSessionEnd: () => { this.keeper.end('Your session has ended. Please log in again.'); },
    });
  }

  // Polls GetStatus until the HTTP address of every node is known.
  private async askForNodes(): Promise<void> {
    while (!this.over.signal.aborted && this.caller.token !== undefined) {
      try {
        const status = await this.caller.read(ClusterService.method.getStatus, {});
        this.learnNodes(status);
        if (status.nodes.every((node) => node.httpAddr !== '')) return;
      } catch {
        // Retry after the pause.
      }
      await pause(kAskForNodes_ms, this.over.signal);
    }
  }

  private learnNodes(status: GetStatusResponse): void {
    this.nodes.learn(status.nodes.map((node) => node.httpAddr));
    const origins = JSON.stringify(this.nodes.origins());
    if (this.platform.keyValue.get(kNodesName) !== origins) this.platform.keyValue.set(kNodesName, origins);
  }
}

function readJson<T>(keyValue: KeyValue, name: string, otherwise: T): T {
  try {
    return JSON.parse(keyValue.get(name) ?? 'null') as T ?? otherwise;
  } catch {
    return otherwise;
  }
}

// Returns a signal for a setting that is saved in localStorage and synchronized between tabs.
function setting<T>(keyValue: KeyValue, name: string, otherwise: T, stops: (() => void)[]): Signal<T> {
  const value = signal<T>(readJson(keyValue, name, otherwise));
  stops.push(
    keyValue.onChange((changed) => { if (changed === name) value.value = readJson(keyValue, name, otherwise); }),
    effect(() => {
      const text = JSON.stringify(value.value);
      if (keyValue.get(name) !== text && !(keyValue.get(name) === null && value.value === otherwise)) keyValue.set(name, text);
    }),
  );
  return value;
}
