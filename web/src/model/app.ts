// The root of the model. It connects the session, the logged-in account and the settings, and presents them
// to the views as an `App`.
import { computed, effect, signal, untracked, type Signal } from '@preact/signals';

import { FailoverCaller, pause } from '../api/failover_caller';
import { Nodes } from '../api/nodes';
import { RequestIds } from '../api/request_ids';
import { type GetStatusResponse, ClusterService } from '../gen/parley/v1/api_pb';
import { AccountModel, type Timelines } from './account_model';
import { createAccess } from './accounts/access';
import { accountIdOf, SessionManager } from './accounts/login_session';
import { isolateByPath } from './browser/path_isolation';
import { browserPlatform, readJson, type KeyValueStore, type Platform } from './browser/platform';
import { ClusterReader } from './common/cluster_reader';
import type { PeopleSearch } from './contract/accounts';
import type { App, Connection, Peer, Theme } from './contract/app';
import type { Outcome } from './contract/common';
import type { Integrations } from './contract/integrations';
import type { Logins, PendingLogin } from './contract/logins';
import type { OpenOptions, ThreadTimeline, Timeline } from './contract/messages';
import { forgetDrafts } from './messages/drafts';
import type { PlainText } from './notifier';
import { adminOnDemand, clusterOnDemand, kNotLoaded, searchOnDemand, type RarelyUsed } from './on_demand';
import { ignoreDatabaseError } from './storage/database';
import { openStore, type Store } from './storage/store';

const kNodesKey = 'parley.nodes';
const kNodeDiscoveryInterval_ms = 1_000;
const kFlushTimeout_ms = 1_000;
const kPageRetryDelay_ms = 1_500;

export interface RunningApp extends App {
  close(): void;
}

// Functions that the UI layer passes to the model. The model cannot provide them itself, because the Markdown
// parser and the downloading of code on demand belong to the UI layer.
export interface AppHelpers {
  readonly plainText: PlainText;
  // Downloads the rarely used part of the model. Returns undefined if the download fails.
  readonly loadRarelyUsed: () => Promise<RarelyUsed | undefined>;
  // Returns the timeline classes, or undefined if they have not been downloaded yet. They are in the same
  // download as the views that show a conversation.
  readonly timelines: () => Timelines | undefined;
}

export function createApp(helpers: AppHelpers, platform = browserPlatform()): RunningApp {
  return new ParleyApp(isolateByPath(platform), helpers);
}

class ParleyApp implements RunningApp {
  readonly #nodes: Nodes;
  readonly #caller: FailoverCaller;
  readonly #sessionManager: SessionManager;
  readonly #account = signal<AccountModel | undefined>(undefined);
  #loadingMoreConversations: Promise<void> | undefined;
  readonly #lifetime = new AbortController();
  readonly #stops: (() => void)[] = [];
  readonly #store: Promise<Store>;
  #loadedIntegrations: Integrations | undefined;
  readonly settings;
  readonly notifications;
  readonly session;
  readonly access;
  readonly connection = computed(
    (): Connection => this.#account.value?.feed.connection.value ?? { kind: 'connecting' },
  );
  readonly conversations = computed(() => this.#account.value?.list.rows.value ?? []);
  readonly conversationsLoaded = computed(() => this.#account.value?.conversations.isLoaded.value ?? false);
  readonly hasMoreConversations = computed(() => this.#account.value?.conversations.hasMore.value ?? false);
  readonly totalUnread = computed(() => this.#account.value?.list.totalUnread.value ?? 0);
  readonly team = computed(() => this.#account.value?.team);
  readonly queuedCount = computed(() => this.#account.value?.outbox.waiting.value ?? 0);
  readonly #platform: Platform;
  readonly #helpers: AppHelpers;

  constructor(platform: Platform, helpers: AppHelpers) {
    this.#platform = platform;
    this.#helpers = helpers;
    this.#nodes = new Nodes(platform.origin, readJson<string[]>(platform.keyValue, kNodesKey, []));
    this.#caller = new FailoverCaller(this.#nodes, (origin) => platform.transport(origin), new RequestIds());
    this.#caller.isOnline = () => platform.isOnline();
    this.#store = openStore(platform.indexedDB);
    this.settings = {
      markRead: setting(platform.keyValue, 'parley.markRead', true, this.#stops),
      theme: setting<Theme>(platform.keyValue, 'parley.theme', 'system', this.#stops),
      notify: setting(platform.keyValue, 'parley.notify', true, this.#stops),
      pushAccount: setting(platform.keyValue, 'parley.pushAccount', '', this.#stops),
      hideText: setting(platform.keyValue, 'parley.hideText', false, this.#stops),
      sound: setting(platform.keyValue, 'parley.sound', true, this.#stops),
      collapsedSections: setting<readonly string[]>(
        platform.keyValue,
        'parley.collapsedSections',
        [],
        this.#stops,
      ),
      recentEmojis: setting<readonly string[]>(platform.keyValue, 'parley.recentEmojis', [], this.#stops),
      skinTone: setting(platform.keyValue, 'parley.skinTone', 0, this.#stops),
    };
    this.notifications = platform.notifications;
    this.#sessionManager = new SessionManager(platform.keyValue, this.#caller, async (account, scope) => {
      const store = await this.#store;
      await store.clearCache(account).catch(ignoreDatabaseError);
      forgetDrafts(platform.keyValue, account, scope === 'everything');
      for (const entry of await store.list(account)) {
        if (scope === 'everything' || entry.files)
          await store.update(entry.sequence, () => undefined).catch(ignoreDatabaseError);
      }
    });
    this.session = this.#sessionManager.session;
    this.access = createAccess(this.#caller, this.session, (chatName) =>
      adminOnDemand(async () => (await helpers.loadRarelyUsed())?.createAdmin(this.#caller, chatName)),
    );
    void this.#store.then((store) => {
      if (!this.#lifetime.signal.aborted) this.#start(store);
    });
  }

  close(): void {
    this.#lifetime.abort();
    this.#account.peek()?.close();
    this.#sessionManager.close();
    for (const stop of this.#stops) stop();
  }

  // Calls that overlap share one load. Two loads at once would discard each other's responses.
  loadMoreConversations(): Promise<void> {
    return (this.#loadingMoreConversations ??= this.#loadNextConversationPage().finally(() => {
      this.#loadingMoreConversations = undefined;
    }));
  }

  // The view does not ask again while the end of the list stays visible. So retry until the page has arrived or the
  // user has logged out.
  async #loadNextConversationPage(): Promise<void> {
    const lifetime = this.#lifetime.signal;
    while (!lifetime.aborted) {
      const conversations = this.#account.peek()?.conversations;
      if (!conversations || (await conversations.loadMore().catch(() => false))) return;
      await pause(kPageRetryDelay_ms, lifetime);
    }
  }

  hasUnsaved(): boolean {
    return this.#account.value?.outbox.hasUnsaved() ?? false;
  }

  register(name: string, password: string, invitation = ''): Promise<Outcome> {
    return this.#sessionManager.register(name, password, invitation);
  }
  logIn(name: string, password: string): Promise<Outcome<PendingLogin | undefined>> {
    return this.#sessionManager.logIn(name, password);
  }
  async logOut(): Promise<Outcome> {
    const readState = this.#account.peek()?.readState;
    if (readState?.isPending) await Promise.race([readState.flush(), pause(kFlushTimeout_ms)]);
    return this.#sessionManager.logOut();
  }
  changePassword(oldPassword: string, newPassword: string): Promise<Outcome> {
    return this.#sessionManager.changePassword(oldPassword, newPassword);
  }
  deleteAccount(password: string): Promise<Outcome> {
    return this.#sessionManager.deleteAccount(password);
  }

  searchPeople(typed: string): PeopleSearch {
    const reader = new ClusterReader(this.#caller, () => this.#account.peek()?.feed.isReadOnly ?? false);
    return searchOnDemand(async () => {
      const parts = await this.#helpers.loadRarelyUsed();
      return parts && new parts.UserSearch(reader, typed);
    });
  }

  open(peer: Peer, options?: OpenOptions): Timeline {
    return untracked(() => this.#loggedIn.open(peer, options));
  }

  openThread(peer: Peer, threadId: bigint, options?: OpenOptions): ThreadTimeline {
    return untracked(() => this.#loggedIn.openThread(peer, threadId, options));
  }

  get #loggedIn(): AccountModel {
    const account = this.#account.peek();
    if (!account) throw new Error('no user is logged in');
    return account;
  }

  cluster() {
    return clusterOnDemand(async () => {
      const parts = await this.#helpers.loadRarelyUsed();
      return parts && new parts.ClusterStatusPoller(this.#caller, (status) => this.#saveNodes(status));
    });
  }

  async integrations(): Promise<Outcome<Integrations>> {
    const parts = await this.#helpers.loadRarelyUsed();
    if (!parts || this.#lifetime.signal.aborted) return kNotLoaded;
    this.#loadedIntegrations ??= parts.createIntegrations({
      app: this,
      platform: this.#platform,
      caller: this.#caller,
      lifetime: this.#lifetime.signal,
    });
    return { ok: true, value: this.#loadedIntegrations };
  }

  async logins(): Promise<Outcome<Logins>> {
    const parts = await this.#helpers.loadRarelyUsed();
    const context = { platform: this.#platform, caller: this.#caller, sessions: this.#sessionManager };
    return parts ? { ok: true, value: parts.createLogins(context) } : kNotLoaded;
  }

  #start(store: Store): void {
    // Depend only on the account's id, so that a new session or a new name does not recreate the
    // AccountModel.
    const accountId = computed(() => accountIdOf(this.session.value));
    this.#stops.push(
      effect(() => {
        const id = accountId.value;
        untracked(() => {
          const previous = this.#account.peek();
          previous?.close();
          // Delete the previous account's cache. A logged-out browser receives no events, so content that is
          // erased later would otherwise stay in the cache.
          if (previous) store.clearCache(previous.team.me.toString()).catch(ignoreDatabaseError);
          this.#account.value = id === undefined ? undefined : this.#signIn(store, id);
        });
      }),
      // Once an account has asked for pushes in this browser, download the code for integrations (bots, hooks
      // and pushes) right away, because that code keeps the push subscription up to date.
      effect(() => {
        if (this.settings.pushAccount.value !== '') untracked(() => void this.integrations());
      }),
    );
    this.#sessionManager.loadStoredSession();
  }

  #signIn(store: Store, account: bigint): AccountModel {
    void this.#discoverNodes();
    void this.access.chatInfo();
    return new AccountModel({
      platform: this.#platform,
      caller: this.#caller,
      store,
      account,
      settings: this.settings,
      plainText: this.#helpers.plainText,
      timelines: this.#helpers.timelines,
      onStatus: (status) => this.#saveNodes(status),
      onOwnName: (name) => this.#sessionManager.setName(name),
      onSessionEnd: () => this.#sessionManager.endRejectedSession(),
    });
  }

  // Polls GetStatus until the HTTP address of every node is known.
  async #discoverNodes(): Promise<void> {
    while (!this.#lifetime.signal.aborted && this.#caller.token !== undefined) {
      try {
        const status = await this.#caller.read(ClusterService.method.getStatus, {});
        this.#saveNodes(status);
        if (status.nodes.every((node) => node.httpAddr !== '')) return;
      } catch {
        // Retry after the pause.
      }
      await pause(kNodeDiscoveryInterval_ms, this.#lifetime.signal);
    }
  }

  #saveNodes(status: GetStatusResponse): void {
    this.#nodes.update(status.nodes.map((node) => node.httpAddr));
    const origins = JSON.stringify(this.#nodes.origins());
    if (this.#platform.keyValue.get(kNodesKey) !== origins) this.#platform.keyValue.set(kNodesKey, origins);
  }
}

// Returns a signal for a setting that is saved in localStorage and synchronized between tabs.
function setting<T>(keyValue: KeyValueStore, name: string, fallback: T, stops: (() => void)[]): Signal<T> {
  const value = signal<T>(readJson(keyValue, name, fallback));
  stops.push(
    keyValue.onChange((changed) => {
      if (changed === name) value.value = readJson(keyValue, name, fallback);
    }),
    effect(() => {
      const text = JSON.stringify(value.value);
      if (keyValue.get(name) !== text && !(keyValue.get(name) === null && value.value === fallback))
        keyValue.set(name, text);
    }),
  );
  return value;
}
