// The browser features that the model uses. Tests replace them to run several tabs in one process.
import type { Transport } from '@connectrpc/connect';
import { createConnectTransport } from '@connectrpc/connect-web';

import { appAddress } from '../../api/nodes';
import type { DatabaseFactory } from '../storage/database';
import { browserNotifications, type NotificationCenter } from './browser_notifications';

// A string store that all tabs of one origin share. `onChange` reports changes made by other tabs.
export interface KeyValueStore {
  get(name: string): string | null;
  set(name: string, value: string | null): void;
  onChange(changed: (name: string) => void): () => void;
}

export function readJson<T>(keyValue: KeyValueStore, name: string, fallback: T): T {
  try {
    return (JSON.parse(keyValue.get(name) ?? 'null') as T) ?? fallback;
  } catch {
    return fallback;
  }
}

export interface Channel {
  post(message: unknown): void;
  onMessage: (message: unknown) => void;
  close(): void;
}

export interface Platform {
  readonly origin: string;
  readonly keyValue: KeyValueStore;
  readonly indexedDB: DatabaseFactory | undefined;
  readonly notifications: NotificationCenter;
  channel(name: string): Channel; // Opens a channel to the other tabs of this origin.
  // Calls `asleep` when the browser suspends this tab or navigates away, and `awake` when the tab resumes.
  onSleep(asleep: () => void, awake: () => void): () => void;
  // Calls `leaving` when the tab closes or its visibility changes, which may be the last chance to send a
  // request.
  onLeave(leaving: () => void, lifetime: AbortSignal): void;
  isOnline(): boolean;
  onOnlineChange(changed: () => void): () => void;
  transport(origin: string): Transport;
  // Returns the service worker's PushManager, once the service worker is ready. Returns undefined if the
  // browser has service workers but does not support Web Push. Rejects if the browser has no service workers.
  // In such a browser, `notifications.permission` is 'insecure' or 'unsupported', so do not call this method
  // if the permission has either value.
  pushManager(): Promise<Pick<PushManager, 'getSubscription' | 'subscribe'> | undefined>;
  // Waits for the lock called `name`, and holds that lock while `act` runs. All tabs of this origin share
  // the lock. Call this method only on HTTPS or localhost, because browsers provide no locks elsewhere.
  withLock(name: string, act: () => Promise<void>): Promise<unknown>;
}

export function browserPlatform(): Platform {
  return {
    origin: appAddress(document.baseURI),
    keyValue: keyValueOf(browserStorage()),
    indexedDB: typeof indexedDB === 'undefined' ? undefined : indexedDB,
    notifications: browserNotifications(),
    channel: openChannel,
    onSleep,
    onLeave(leaving, signal) {
      // Listen to all three events. beforeunload leaves the most time for a request, but phones do not fire it
      // reliably.
      addEventListener('beforeunload', leaving, { signal });
      addEventListener('pagehide', leaving, { signal });
      document.addEventListener('visibilitychange', leaving, { signal });
    },
    isOnline: () => navigator.onLine,
    onOnlineChange(changed) {
      addEventListener('online', changed);
      addEventListener('offline', changed);
      return () => {
        removeEventListener('online', changed);
        removeEventListener('offline', changed);
      };
    },
    transport: transports(),
    pushManager: async () => (await navigator.serviceWorker.ready).pushManager,
    withLock: (name, act) => navigator.locks.request(name, act),
  };
}

// Returns localStorage, or undefined if the browser forbids it. The web app then keeps its data in memory
// until the tab closes.
function browserStorage(): Storage | undefined {
  try {
    return localStorage;
  } catch {
    return undefined;
  }
}

function keyValueOf(storage: Storage | undefined): KeyValueStore {
  const memory = new Map<string, string>();
  return {
    get: (name) => storage?.getItem(name) ?? memory.get(name) ?? null,
    set(name, value) {
      try {
        memory.delete(name);
        if (value === null) storage?.removeItem(name);
        else if (storage) storage.setItem(name, value);
        else memory.set(name, value);
      } catch {
        if (value !== null) memory.set(name, value);
      }
    },
    onChange(changed) {
      const listener = (event: StorageEvent): void => {
        if (event.key !== null) changed(event.key);
      };
      addEventListener('storage', listener);
      return () => {
        removeEventListener('storage', listener);
      };
    },
  };
}

// Implements `Platform.onSleep`. Chromium fires freeze and resume when it suspends a hidden tab. Browsers
// fire pagehide and pageshow when the user leaves the page and returns to it with the Back button.
function onSleep(asleep: () => void, awake: () => void): () => void {
  const lifetime = new AbortController();
  const { signal } = lifetime;
  document.addEventListener('freeze', asleep, { signal });
  document.addEventListener('resume', awake, { signal });
  addEventListener('pagehide', asleep, { signal });
  addEventListener('pageshow', awake, { signal });
  return () => {
    lifetime.abort();
  };
}

// A channel that reaches no other tab. A tab that uses it becomes its own leader tab.
export const disconnectedChannel = (): Channel => ({
  post: () => undefined,
  onMessage: () => undefined,
  close: () => undefined,
});

function openChannel(name: string): Channel {
  if (typeof BroadcastChannel === 'undefined') return disconnectedChannel();
  const inner = new BroadcastChannel(name);
  const channel: Channel = {
    post: (message) => inner.postMessage(message),
    onMessage: () => undefined,
    close: () => inner.close(),
  };
  inner.onmessage = (event: MessageEvent<unknown>) => {
    channel.onMessage(event.data);
  };
  return channel;
}

// A read mark may be sent while the page unloads. Set `keepalive` on those requests, so that the browser
// completes them after the page is gone.
const fetchKeepingReadMarks: typeof fetch = (url, init) =>
  fetch(url, { ...init, keepalive: typeof url === 'string' && /\/Mark\w*Read$/u.test(url) });

function transports(): (origin: string) => Transport {
  const cache = new Map<string, Transport>();
  return (origin) => {
    const transport =
      cache.get(origin) ??
      createConnectTransport({ baseUrl: origin, useBinaryFormat: true, fetch: fetchKeepingReadMarks });
    cache.set(origin, transport);
    return transport;
  };
}
