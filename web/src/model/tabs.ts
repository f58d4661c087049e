// All tabs of one browser that show one account: one of them leads, holds the stream of events and empties the outbox; the
// others hear of it by a BroadcastChannel. Who leads is settled on that channel alone, which every page has, also one on plain
// HTTP. Two may lead for a moment; request ids make that safe, and the tab that began later goes on alone.
import { signal, type ReadonlySignal } from '@preact/signals';

import type { Connection } from './contract';
import type { Channel, Platform } from './platform';

// What tabs tell each other. Bytes are protobuf: a WatchResponse, a Message.
export type TabMessage =
  // Everything after `from` up to `position` is in this response; there may be nothing for this account.
  | { readonly kind: 'event'; readonly from: bigint; readonly position: bigint; readonly bytes: Uint8Array }
  | { readonly kind: 'resync'; readonly position: bigint }
  | { readonly kind: 'connection'; readonly connection: Connection }
  | { readonly kind: 'hello' } // a tab that opened, or woke: whoever leads says how the connection is
  // It changed. `begun`: what is about to be tried, under which request_id. `sent`: the message that was just committed.
  | { readonly kind: 'outbox'; readonly begun?: { readonly key: string; readonly requestId: string }; readonly sent?: Uint8Array }
  | { readonly kind: 'upload'; readonly key: string; readonly sentBytes: number }
  | { readonly kind: 'trouble' } // a write met a cluster without a leader
  | { readonly kind: 'in_front' } // a message came while somebody looks at this tab
  | { readonly kind: 'beat' } // says only what every message of a leader says: that it leads
  | { readonly kind: 'left' }; // the leader goes, or is suspended

interface Letter {
  readonly from: string; // of this life of a tab
  readonly term: number; // of the leader that it knows; whoever takes over begins the next one
  readonly leads: boolean;
  readonly message: TabMessage;
}

export type Standing = 'seeking' | 'following' | 'leading' | 'asleep';
// leader: one is heard. rival: one is heard that this tab, which leads too, goes before. left: the leader says that it goes.
// timeout: nothing of these for as long as this standing waits. sleep, wake: the browser suspends this tab, and lets it go on.
export type Turn = 'leader' | 'rival' | 'left' | 'timeout' | 'sleep' | 'wake';

export const kNext: Readonly<Record<Standing, Readonly<Record<Turn, Standing>>>> = {
  seeking: { leader: 'following', rival: 'following', left: 'seeking', timeout: 'leading', sleep: 'asleep', wake: 'seeking' },
  following: { leader: 'following', rival: 'following', left: 'seeking', timeout: 'leading', sleep: 'asleep', wake: 'following' },
  leading: { leader: 'following', rival: 'leading', left: 'leading', timeout: 'leading', sleep: 'asleep', wake: 'leading' },
  asleep: { leader: 'asleep', rival: 'asleep', left: 'asleep', timeout: 'asleep', sleep: 'asleep', wake: 'seeking' },
};

// A leader is heard with every heartbeat of its stream (2 s), which browsers do not slow down in hidden tabs.
const kBeat_ms = 2_000;
const kWait_ms: Readonly<Record<Standing, number>> = { seeking: 100, following: 5_000, leading: kBeat_ms, asleep: 0 };

export class Tabs {
  private readonly me = crypto.getRandomValues(new Uint32Array(2)).join('-');
  private readonly leads = signal(false);
  private readonly listeners = new Set<(message: TabMessage) => void>();
  private readonly wakers = new Set<() => void>();
  private readonly stopWatching: () => void;
  private standing: Standing = 'asleep';
  private term = 0;
  private channel: Channel | undefined;
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly platform: Pick<Platform, 'channel' | 'onSleep'>,
    private readonly account: string,
  ) {
    this.stopWatching = platform.onSleep(() => { this.turn('sleep'); }, () => { this.turn('wake'); });
    this.turn('wake');
  }

  get isLeader(): ReadonlySignal<boolean> {
    return this.leads;
  }

  listen(listener: (message: TabMessage) => void): void {
    this.listeners.add(listener);
  }

  // After a sleep, in which this tab heard nothing.
  onWake(woke: () => void): void {
    this.wakers.add(woke);
  }

  // To all other tabs.
  post(message: TabMessage): void {
    this.channel?.post({ from: this.me, term: this.term, leads: this.standing === 'leading', message } satisfies Letter);
  }

  close(): void {
    this.listeners.clear();
    this.wakers.clear();
    this.stopWatching();
    this.turn('sleep');
  }

  private turn(turn: Turn): void {
    const before = this.standing;
    if (turn === 'wake' && before !== 'asleep') return; // browsers say so at the start, too
    const next = kNext[before][turn];
    if (next === 'asleep' && before !== 'asleep') this.leave(before);
    this.standing = next;
    if (before === 'asleep' && next !== 'asleep') this.enter();
    if (next === 'seeking' && before !== 'seeking') this.post({ kind: 'hello' });
    if (next === 'leading' && before !== 'leading') this.term += 1;
    // A leader says so at once, then from time to time, and to whoever thinks that it leads.
    if (next === 'leading' && (before !== 'leading' || turn === 'timeout' || turn === 'rival')) this.post({ kind: 'beat' });
    this.wait();
    this.leads.value = next === 'leading';
  }

  // Several tabs seldom move at once: each waits a little longer than it must.
  private wait(): void {
    clearTimeout(this.timer);
    const wait_ms = kWait_ms[this.standing];
    if (this.standing !== 'asleep') this.timer = setTimeout(() => { this.turn('timeout'); }, wait_ms * (1 + Math.random() / 2));
  }

  private enter(): void {
    // Apart from tabs that still run an older page: they miss events and upload nothing, so none of them may lead this one.
    this.channel = this.platform.channel(`parley.tabs.files.${this.account}`);
    this.channel.onMessage = (letter) => { this.hear(letter as Letter); };
    for (const woke of this.wakers) woke();
  }

  // What is said meanwhile does not pile up: the channel is opened anew.
  private leave(before: Standing): void {
    if (before === 'leading') this.post({ kind: 'left' });
    this.channel?.close();
    this.channel = undefined;
  }

  private hear({ from, term, leads, message }: Letter): void {
    if (message.kind === 'left') this.turn('left');
    else if (leads) this.turn(this.goesBefore(from, term) ? 'rival' : 'leader');
    else if (message.kind === 'hello' && this.standing === 'leading') this.post({ kind: 'beat' });
    this.term = Math.max(this.term, term);
    for (const listener of this.listeners) listener(message);
  }

  private goesBefore(from: string, term: number): boolean {
    return this.standing === 'leading' && (this.term > term || (this.term === term && this.me > from));
  }
}
