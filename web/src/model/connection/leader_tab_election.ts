// Elects a leader among the tabs of one browser that show the same account. The leader tab holds the watch and sends
// the outbox, and informs the other tabs over a BroadcastChannel. The election uses only that channel, which is
// available even over plain HTTP.
//
// A tab that takes over as leader tab starts a new term, which is a counter as in Raft. Two tabs may both lead for a
// moment. If both send the same chat message, its request id keeps it from being stored twice. Of two leader tabs, the
// one with the higher term outranks the other and remains the leader. If the terms are equal, the higher tab id wins.
import { signal, type ReadonlySignal } from '@preact/signals';

import type { TypingNotice } from '../../api/watch';
import type { Channel, Platform } from '../browser/platform';
import type { Connection } from '../contract/app';

// The messages that tabs exchange. Byte arrays hold a protobuf WatchResponse or Message. Tabs may run
// different releases, so the field names and values must not change.
export type TabMessage =
  // The leader tab forwards a response of its watch to the other tabs. The response covers all positions
  // after `from` up to `position`. Some responses, such as heartbeats, contain no event for this account and
  // only advance the position.
  | { readonly kind: 'event'; readonly from: bigint; readonly position: bigint; readonly bytes: Uint8Array }
  | { readonly kind: 'resync'; readonly position: bigint }
  | { readonly kind: 'connection'; readonly connection: Connection }
  // A tab is looking for the leader tab, or is back online. The leader tab replies with the connection state.
  | { readonly kind: 'hello' }
  // The outbox has changed. `begun` is set when a tab is about to try to send an outbox entry, and holds that entry's
  // key and request id. `sent` is the chat message that has just been committed.
  | {
      readonly kind: 'outbox';
      readonly begun?: { readonly key: string; readonly requestId: string };
      readonly sent?: Uint8Array;
    }
  | { readonly kind: 'upload'; readonly key: string; readonly sentBytes: number }
  | { readonly kind: 'typing'; readonly notice: TypingNotice }
  | { readonly kind: 'trouble' } // A write failed because the cluster has no leader.
  // The tab that sends this was in the foreground when a chat message arrived. The user is looking at the web
  // app, so the leader tab drops its pending notifications.
  | { readonly kind: 'in_front' }
  | { readonly kind: 'beat' } // The leader tab's heartbeat. It has no content.
  | { readonly kind: 'left' }; // The leader tab is closing or being suspended.

interface Envelope {
  readonly from: string; // The random id of the sending tab.
  // The highest term of this election between tabs that the sender has seen. A tab that takes over as leader
  // tab starts the next term. These terms are unrelated to the cluster's Raft terms.
  readonly term: number;
  readonly leads: boolean;
  readonly message: TabMessage;
}

export type TabRole = 'seeking' | 'following' | 'leading' | 'asleep';
// The inputs of the election's state machine.
// - leader: a message arrived from a leader tab that this tab must follow.
// - rival: a message arrived from a leader tab that must step down, because this tab also leads and outranks it.
// - left: the leader announced that it is leaving.
// - timeout: none of the above happened within the current role's timeout.
// - sleep, wake: the browser suspended or resumed this tab.
export type ElectionEvent = 'leader' | 'rival' | 'left' | 'timeout' | 'sleep' | 'wake';

export const kTransitions: Readonly<Record<TabRole, Readonly<Record<ElectionEvent, TabRole>>>> = {
  seeking: {
    leader: 'following',
    rival: 'following',
    left: 'seeking',
    timeout: 'leading',
    sleep: 'asleep',
    wake: 'seeking',
  },
  following: {
    leader: 'following',
    rival: 'following',
    left: 'seeking',
    timeout: 'leading',
    sleep: 'asleep',
    wake: 'following',
  },
  leading: {
    leader: 'following',
    rival: 'leading',
    left: 'leading',
    timeout: 'leading',
    sleep: 'asleep',
    wake: 'leading',
  },
  asleep: {
    leader: 'asleep',
    rival: 'asleep',
    left: 'asleep',
    timeout: 'asleep',
    sleep: 'asleep',
    wake: 'seeking',
  },
};

// How often the leader tab sends a heartbeat to the other tabs. Browsers throttle timers in hidden tabs, so a hidden
// leader tab may send its heartbeats late. The other tabs still get a message every 2 s, because the leader tab also
// forwards the heartbeats that its watch receives from the node.
const kHeartbeat_ms = 2_000;
const kTimeouts_ms: Readonly<Record<TabRole, number>> = {
  seeking: 100,
  following: 5_000,
  leading: kHeartbeat_ms,
  asleep: 0,
};

export class TabGroup {
  readonly #tabId = crypto.getRandomValues(new Uint32Array(2)).join('-');
  readonly #leads = signal(false);
  readonly #listeners = new Set<(message: TabMessage) => void>();
  readonly #wakeListeners = new Set<() => void>();
  readonly #stopWatching: () => void;
  #role: TabRole = 'asleep';
  #term = 0;
  #channel: Channel | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #platform: Pick<Platform, 'channel' | 'onSleep'>;
  readonly #account: string;

  constructor(platform: Pick<Platform, 'channel' | 'onSleep'>, account: string) {
    this.#platform = platform;
    this.#account = account;
    this.#stopWatching = platform.onSleep(
      () => this.#handle('sleep'),
      () => this.#handle('wake'),
    );
    this.#handle('wake');
  }

  get isLeader(): ReadonlySignal<boolean> {
    return this.#leads;
  }

  listen(listener: (message: TabMessage) => void): void {
    this.#listeners.add(listener);
  }

  // Registers a callback that runs when this tab resumes after being suspended. A suspended tab misses
  // everything that the other tabs post.
  onWake(woke: () => void): void {
    this.#wakeListeners.add(woke);
  }

  // Sends a message to all other tabs.
  post(message: TabMessage): void {
    this.#channel?.post({
      from: this.#tabId,
      term: this.#term,
      leads: this.#role === 'leading',
      message,
    } satisfies Envelope);
  }

  close(): void {
    this.#listeners.clear();
    this.#wakeListeners.clear();
    this.#stopWatching();
    this.#handle('sleep');
  }

  #handle(event: ElectionEvent): void {
    const before = this.#role;
    // A tab that is awake can get a 'wake', because the browser's pageshow event also fires on the first load.
    if (event === 'wake' && before !== 'asleep') return;
    const next = kTransitions[before][event];
    if (next === 'asleep' && before !== 'asleep') this.#closeChannel(before);
    this.#role = next;
    if (before === 'asleep' && next !== 'asleep') this.#openChannel();
    if (next === 'seeking' && before !== 'seeking') this.post({ kind: 'hello' });
    if (next === 'leading' && before !== 'leading') this.#term += 1;
    // A leader sends a heartbeat when it takes over, then periodically, and in reply to a rival.
    if (next === 'leading' && (before !== 'leading' || event === 'timeout' || event === 'rival'))
      this.post({ kind: 'beat' });
    this.#restartTimer();
    this.#leads.value = next === 'leading';
  }

  // The timeout is randomized, so that tabs rarely take over at the same time.
  #restartTimer(): void {
    clearTimeout(this.#timer);
    const wait_ms = kTimeouts_ms[this.#role];
    if (this.#role !== 'asleep')
      this.#timer = setTimeout(() => this.#handle('timeout'), wait_ms * (1 + Math.random() / 2));
  }

  #openChannel(): void {
    // The channel's name contains "threads", so that tabs which run a release without threads use a different
    // channel. Those tabs cannot send replies in threads, so they must not become this tab's leader tab.
    this.#channel = this.#platform.channel(`parley.tabs.threads.${this.#account}`);
    this.#channel.onMessage = (envelope) => {
      this.#receive(envelope as Envelope);
    };
    for (const woke of this.#wakeListeners) woke();
  }

  // Closes the channel, so that messages do not pile up during suspension. It is reopened when the tab
  // resumes.
  #closeChannel(before: TabRole): void {
    if (before === 'leading') this.post({ kind: 'left' });
    this.#channel?.close();
    this.#channel = undefined;
  }

  #receive({ from, term, leads, message }: Envelope): void {
    if (message.kind === 'left') this.#handle('left');
    else if (leads) this.#handle(this.#outranks(from, term) ? 'rival' : 'leader');
    else if (message.kind === 'hello' && this.#role === 'leading') this.post({ kind: 'beat' });
    this.#term = Math.max(this.#term, term);
    for (const listener of this.#listeners) listener(message);
  }

  #outranks(from: string, term: number): boolean {
    return this.#role === 'leading' && (this.#term > term || (this.#term === term && this.#tabId > from));
  }
}
