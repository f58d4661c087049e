// What the model needs of the browser, in one place, so that tests can be several tabs in one process.
import type { Transport } from '@connectrpc/connect';
import { createConnectTransport } from '@connectrpc/connect-web';

import { pageAddress } from '../api/nodes';
import type { Databases } from './database';
import { browserNotices, type Notices } from './notices';

// Strings by name, shared by all tabs of one origin; `onChange` tells of other tabs' changes.
export interface KeyValue {
  get(name: string): string | null;
  set(name: string, value: string | null): void;
  onChange(changed: (name: string) => void): () => void;
}

export interface Channel {
  post(message: unknown): void;
  onMessage: (message: unknown) => void;
  close(): void;
}

export interface Platform {
  readonly origin: string;
  readonly keyValue: KeyValue;
  readonly indexedDB: Databases | undefined;
  readonly notices: Notices;
  channel(name: string): Channel; // to the other tabs of this origin
  // The browser suspends this tab, or leaves the page, and may let it go on later.
  onSleep(asleep: () => void, awake: () => void): () => void;
  isOnline(): boolean;
  onOnlineChange(changed: () => void): () => void;
  transport(origin: string): Transport;
}

export function browserPlatform(): Platform {
  return {
    origin: pageAddress(document.baseURI),
    keyValue: keyValueOf(browserStorage()),
    indexedDB: typeof indexedDB === 'undefined' ? undefined : indexedDB,
    notices: browserNotices(),
    channel: openChannel,
    onSleep,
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
  };
}

// Storage may be forbidden; the page then works until it is closed.
function browserStorage(): Storage | undefined {
  try {
    return localStorage;
  } catch {
    return undefined;
  }
}

function keyValueOf(storage: Storage | undefined): KeyValue {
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
      return () => { removeEventListener('storage', listener); };
    },
  };
}

// freeze, resume: a hidden tab is suspended (Chromium). pagehide, pageshow: the page is left, and may be kept for "back".
function onSleep(asleep: () => void, awake: () => void): () => void {
  const over = new AbortController();
  const { signal } = over;
  document.addEventListener('freeze', asleep, { signal });
  document.addEventListener('resume', awake, { signal });
  addEventListener('pagehide', asleep, { signal });
  addEventListener('pageshow', awake, { signal });
  return () => { over.abort(); };
}

// A tab that has this one knows of no other, and works for itself.
export const channelToNobody = (): Channel => ({ post: () => undefined, onMessage: () => undefined, close: () => undefined });

function openChannel(name: string): Channel {
  if (typeof BroadcastChannel === 'undefined') return channelToNobody();
  const inner = new BroadcastChannel(name);
  const channel: Channel = {
    post: (message) => { inner.postMessage(message); },
    onMessage: () => undefined,
    close: () => { inner.close(); },
  };
  inner.onmessage = (event: MessageEvent<unknown>) => { channel.onMessage(event.data); };
  return channel;
}

function transports(): (origin: string) => Transport {
  const made = new Map<string, Transport>();
  return (origin) => {
    const transport = made.get(origin) ?? createConnectTransport({ baseUrl: origin, useBinaryFormat: true });
    made.set(origin, transport);
    return transport;
  };
}
