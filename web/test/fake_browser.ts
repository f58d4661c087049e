// A fake browser: the storage and channels that its tabs share, and a Platform for each tab.
import 'fake-indexeddb/auto';
import { IDBFactory } from 'fake-indexeddb';
import type { Transport } from '@connectrpc/connect';
import { signal } from '@preact/signals';

import { createApp, type RunningApp } from '../src/model/app';
import type { MessageNotification } from '../src/model/browser/browser_notifications';
import type { Channel, KeyValueStore, Platform } from '../src/model/browser/platform';
import type { ConversationRow, Permission } from '../src/model/contract/app';
import type { ShownMessage, Timeline } from '../src/model/contract/messages';
import * as timelines from '../src/model/timelines';
import type { FakeCluster } from './fake_cluster';
import { FakePushManager } from './fake_push_manager';

export async function until(
  condition: () => boolean,
  what = 'the condition',
  deadline_ms = 60_000,
): Promise<void> {
  const end = Date.now() + deadline_ms;
  while (!condition()) {
    if (Date.now() > end) throw new Error(`not in time: ${what}`);
    await new Promise((resolve) => {
      setTimeout(resolve, 5);
    });
  }
}

export class FakeBrowser {
  private readonly values = new Map<string, string>();
  private readonly changes = new Map<Tab, Set<(name: string) => void>>();
  private readonly channels = new Map<string, Set<FakeChannel>>();
  private readonly onlineChanges = new Set<() => void>();
  readonly indexedDB = new IDBFactory();
  private online = true;
  hasChannels = true; // Tabs that open while this is false cannot post messages to other tabs.
  hasDatabase = true;
  foregroundTab: Tab | undefined;
  notifications: MessageNotification[] = []; // The notifications that are currently shown.
  // The Markdown texts that were converted to plain text for a notification.
  readonly convertedTexts: string[] = [];
  soundCount = 0;
  readonly pushManager = new FakePushManager();
  // Settles when every action that has requested a lock so far has finished. All lock names share this one queue.
  lockQueue: Promise<unknown> = Promise.resolve();

  constructor(
    readonly transport: (origin: string) => Transport,
    readonly origin: string,
  ) {}

  static of(cluster: FakeCluster, at = 0): FakeBrowser {
    return new FakeBrowser(cluster.transport, cluster.node(at).origin);
  }

  openTab(origin = this.origin): Tab {
    return new Tab(this, origin);
  }

  // The number of node addresses that the tabs have stored in localStorage.
  get knownNodes(): number {
    return (JSON.parse(this.values.get('parley.nodes') ?? '[]') as string[]).length;
  }

  setOnline(online: boolean): void {
    this.online = online;
    for (const changed of this.onlineChanges) changed();
  }

  platform(tab: Tab, origin: string): Platform {
    const keyValue: KeyValueStore = {
      get: (name) => this.values.get(name) ?? null,
      set: (name, value) => {
        if (value === null) this.values.delete(name);
        else this.values.set(name, value);
        for (const [other, listeners] of this.changes)
          if (other !== tab)
            for (const changed of listeners)
              queueMicrotask(() => {
                changed(name);
              });
      },
      onChange: (changed) => {
        const listeners = this.changes.get(tab) ?? new Set();
        this.changes.set(tab, listeners.add(changed));
        return () => listeners.delete(changed);
      },
    };
    return {
      origin,
      keyValue,
      indexedDB: this.hasDatabase ? this.indexedDB : undefined,
      notifications: {
        permission: tab.permission,
        requestPermission: () => Promise.resolve(),
        playSound: () => ++this.soundCount > 0,
        isInForeground: () => this.foregroundTab === tab,
        show: (notice) => {
          const others = this.notifications.filter((shown) => shown.conversationId !== notice.conversationId);
          this.notifications = [...others, notice];
        },
        updateBody: (messageId, convert) => {
          void convert().then((body) => {
            this.notifications = this.notifications.map((shown) =>
              shown.messageId === messageId ? { ...shown, body } : shown,
            );
          });
        },
        close: (isOver) => {
          this.notifications = this.notifications.filter((shown) => !isOver(shown));
        },
      },
      channel: (name) =>
        new FakeChannel(this.hasChannels ? this.channels : new Map<string, Set<FakeChannel>>(), name),
      onSleep: (asleep, awake) => {
        Object.assign(tab, { suspend: asleep, wake: awake });
        return () => undefined;
      },
      onLeave: () => undefined,
      isOnline: () => this.online,
      onOnlineChange: (changed) => {
        this.onlineChanges.add(changed);
        return () => this.onlineChanges.delete(changed);
      },
      transport: this.transport,
      pushManager: () => Promise.resolve(this.pushManager),
      withLock: (_name, act) => (this.lockQueue = this.lockQueue.then(act)),
    };
  }
}

class FakeChannel implements Channel {
  onMessage: (message: unknown) => void = () => undefined;
  constructor(
    private readonly all: Map<string, Set<FakeChannel>>,
    private readonly name: string,
  ) {
    all.set(name, (all.get(name) ?? new Set()).add(this));
  }
  post(message: unknown): void {
    for (const other of this.all.get(this.name) ?? []) {
      const copy: unknown = structuredClone(message);
      if (other !== this)
        queueMicrotask(() => {
          other.onMessage(copy);
        });
    }
  }
  close(): void {
    this.all.get(this.name)?.delete(this);
  }
}

export class Tab {
  readonly app: RunningApp;
  readonly permission = signal<Permission>('granted'); // The notification permission, as far as this tab knows.
  // Call these to simulate the browser suspending and resuming a hidden tab.
  suspend: () => void = () => undefined;
  wake: () => void = () => undefined;

  constructor(browser: FakeBrowser, origin: string) {
    const plainText = (body: string): string => {
      browser.convertedTexts.push(body);
      return body.replaceAll('**', '');
    };
    const loadRarelyUsed = () => import('../src/model/rarely_used');
    this.app = createApp(
      { plainText, loadRarelyUsed, timelines: () => timelines },
      browser.platform(this, origin),
    );
  }

  async signIn(name: string): Promise<void> {
    const outcome = await this.app.logIn(name, 'password');
    if (!outcome.ok) throw new Error(outcome.message);
    await this.isLive();
  }

  async isLive(): Promise<void> {
    await until(
      () => this.app.connection.value.kind === 'live' && this.app.conversationsLoaded.value,
      'a live connection',
    );
  }

  async open(name: string): Promise<Timeline> {
    const timeline = this.app.open({ name });
    await until(() => timeline.loading.value === null, `the messages with ${name}`);
    return timeline;
  }

  row(peer: string): ConversationRow | undefined {
    return this.app.conversations.value.find((row) => row.peer === peer);
  }

  close(): void {
    this.app.close();
  }
}

export const bodies = (timeline: Timeline): string[] =>
  timeline.messages.value.map((message) => message.body);
export const statuses = (timeline: Timeline): ShownMessage['status'][] =>
  timeline.messages.value.map((message) => message.status);

// Casts `value` to the class `type`, and throws if it is not an instance of that class. The model returns its
// objects as interfaces, so a test needs this cast to call a method that only the class has.
export function asInstanceOf<T>(type: new (...args: never[]) => T, value: unknown): T {
  if (!(value instanceof type)) throw new Error(`the value is not an instance of ${type.name}`);
  return value;
}
