// Delivers the account's events and the connection state to every tab. The leader tab holds the watch and
// forwards its responses to the other tabs. Each tab tracks the position up to which it has all events, and
// reloads its lists if it detects a gap.
import { effect, signal, type ReadonlySignal } from '@preact/signals';
import { fromBinary, toBinary } from '@bufbuild/protobuf';

import { pause, type FailoverCaller } from '../../api/failover_caller';
import { Watch, type TypingNotice, type WatchHandler } from '../../api/watch';
import {
  ClusterService,
  MessageSchema,
  WatchResponseSchema,
  type GetStatusResponse,
  type Message,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import type { Platform } from '../browser/platform';
import type { Connection } from '../contract/app';
import { ConnectionDebouncer } from './connection_debouncer';
import type { TabMessage, TabGroup } from './leader_tab_election';

const kProbeEvery_ms = 500;
const kProbeTimeout_ms = 1_500;
// The stream's node is "far behind" once its data is this old. For example, a node that cannot apply entries still
// forwards writes to the leader, but sends no events for them.
const kFarBehindAge_ms = 6_000;
// The stream leaves a node that is far behind only for a node whose data is younger than this. Otherwise the stream
// would keep switching between nodes that are all slow.
const kUpToDateAge_ms = 3_000;
// A node can be far behind because the whole cluster is overloaded, so the search for a better node polls less often.
const kProbeWhileBehindEvery_ms = 2_000;
const kFailoverGrace_ms = 1_000;
const kFirstStreamTimeout_ms = 4_000;
const kReplay_ms = 10_000;
const kMaxBufferedEvents = 2_000;

export interface FeedHandler {
  onEvent(event: WatchResponse): void; // Receives each event once, in order. Heartbeats are left out.
  onSent(message: Message): void; // Another tab has sent this message and received the response.
  onTyping(notice: TypingNotice): void;
  reload(notBefore: bigint): void; // Must reload all lists, at position `notBefore` or later.
  onSessionEnd(): void;
}

// The part of the EventFeed that gives access to recent events. When a list, such as the list of rooms, is
// loaded from a node, newer events may arrive before the node's response does. The list uses this type to get
// those events and apply them to the loaded data.
export type EventHistory = Pick<
  EventFeed,
  'clusterId' | 'since' | 'hasAllSince' | 'hasDiscardedSince' | 'hasReached'
>;

export class EventFeed implements WatchHandler {
  readonly #state = signal<Connection>({ kind: 'connecting' });
  readonly #debouncer = new ConnectionDebouncer(this.#state);
  // Every event up to this position has been received, or is reflected in the loaded lists.
  #position: bigint | undefined;
  #clusterId = '';
  #watch: Watch | undefined;
  #node = '';
  #connected_ms = 0;
  readonly #recent: WatchResponse[] = []; // All events after position `#recentFrom`.
  #recentFrom: bigint | undefined;
  #lastDiscarded = 0n; // The position of the last event that was removed from `#recent`.
  readonly #lifetime = new AbortController();
  readonly #stopWatching: (() => void)[] = [];
  #probe: AbortController | undefined;
  // Whether, since the stream's last heartbeat, a probe has found a usable node at the stream's own address.
  #hasProbedUsable = false;
  readonly #hasStart = signal(false);
  #failoverTimer: ReturnType<typeof setTimeout> | undefined;
  readonly #writable = signal(true);
  readonly #platform: Platform;
  readonly #caller: FailoverCaller;
  readonly #tabs: TabGroup;
  readonly #handler: FeedHandler;
  readonly #onStatus: (status: GetStatusResponse) => void;

  constructor(
    platform: Platform,
    caller: FailoverCaller,
    tabs: TabGroup,
    handler: FeedHandler,
    onStatus: (status: GetStatusResponse) => void,
  ) {
    this.#platform = platform;
    this.#caller = caller;
    this.#tabs = tabs;
    this.#handler = handler;
    this.#onStatus = onStatus;
    tabs.listen((message) => this.#onTabMessage(message));
    this.#stopWatching.push(
      platform.onOnlineChange(() => this.#onOnlineChange()),
      effect(() => {
        if (!tabs.isLeader.value) this.#endWatch();
        else if (this.#hasStart.value && !this.#watch) this.#beginWatch();
      }),
    );
    if (!platform.isOnline()) this.#onOnlineChange();
    void pause(kFirstStreamTimeout_ms, this.#lifetime.signal).then(() => this.onNoResponse());
  }

  get connection(): ReadonlySignal<Connection> {
    return this.#debouncer.connection;
  }

  close(): void {
    this.#lifetime.abort();
    this.#endWatch();
    this.#debouncer.close();
    for (const stop of this.#stopWatching) stop();
  }

  // Whether writes are worth trying. False while the cluster is unreachable or read-only.
  get mayWrite(): ReadonlySignal<boolean> {
    return this.#writable;
  }

  get isReadOnly(): boolean {
    return this.#state.peek().kind === 'read_only';
  }

  // Whether the stream started so recently that it may still be replaying missed events.
  get mayReplay(): boolean {
    return Date.now() - this.#connected_ms < kReplay_ms;
  }

  // The id of the cluster whose events the feed delivers. It is empty until the feed has started.
  get clusterId(): string {
    return this.#clusterId;
  }

  // Starts the feed after `position`, up to which the loaded lists are current.
  startAt(position: bigint, clusterId: string): void {
    if (this.#position === undefined || position > this.#position || clusterId !== this.#clusterId) {
      this.#position = position;
      this.#recentFrom = position;
    }
    this.#setCluster(clusterId);
    this.#hasStart.value = true;
  }

  // Returns the buffered events after `position`. The caller applies them to data that a node read at `position`, to
  // bring that data up to date.
  since(position: bigint): readonly WatchResponse[] {
    return this.#recent.filter((event) => event.position > position);
  }

  // Whether `since(position)` returns every event after `position`. If not, data that a node read at `position` cannot
  // be brought up to date.
  hasAllSince(position: bigint): boolean {
    return this.#recentFrom === undefined || position >= this.#recentFrom;
  }

  // Whether an event after `position` was delivered but is no longer buffered. Data that a node read at `position`
  // then lacks that event, and `since(position)` cannot supply it.
  hasDiscardedSince(position: bigint): boolean {
    return position < this.#lastDiscarded;
  }

  // Whether the feed has advanced to `position`, so that it will deliver no more events up to that position.
  hasReached(position: bigint): boolean {
    return this.#position !== undefined && position <= this.#position;
  }

  // Reports that a write failed because the cluster had no leader.
  reportNoLeader(): void {
    if (!this.#tabs.isLeader.peek()) this.#tabs.post({ kind: 'trouble' });
    else if (this.#state.peek().kind === 'live') this.#markReadOnly();
  }

  // ---- The watch and the connection state. Only the leader tab holds the watch and probes the nodes. ----

  #beginWatch(): void {
    const start = {
      ...(this.#position === undefined ? {} : { position: this.#position }),
      clusterId: this.#clusterId,
    };
    this.#watch = new Watch(this.#caller, start, this);
  }

  // Called when this tab stops being the leader, or the feed is closed.
  #endWatch(): void {
    clearTimeout(this.#failoverTimer);
    this.#failoverTimer = undefined;
    this.#watch?.stop();
    this.#watch = undefined;
    this.#endProbe();
  }

  onConnected(node: string): void {
    this.#node = node;
    this.#connected_ms = Date.now();
    this.#hasProbedUsable = false;
  }

  onResponse(response: WatchResponse, after: bigint): void {
    if (response.event.case === 'heartbeat') {
      const { writable, asOf } = response.event.value;
      const isUsable = writable && (asOf?.ageMs ?? Infinity) < kFarBehindAge_ms;
      if (writable) this.#markLive();
      else this.#markReadOnly();
      if (isUsable) this.#endProbe();
      else this.#beginProbe();
      // A probe of the stream's address has reached a usable node, but this heartbeat shows that the stream's
      // node is cut off or far behind. The address is therefore probably a load balancer in front of several
      // nodes. Reopen the stream, so that it can reach the usable node.
      if (!isUsable && this.#hasProbedUsable) this.#watch?.switchNode();
      this.#hasProbedUsable = false;
      // Send the connection state to the other tabs even if it is unchanged. A tab whose calls have failed
      // may have set its own connection state to 'reconnecting', and this message corrects that.
      this.#tabs.post({ kind: 'connection', connection: this.#state.peek() });
    }
    this.#tabs.post({
      kind: 'event',
      from: after,
      position: response.position,
      bytes: toBinary(WatchResponseSchema, response),
    });
    this.#deliver(response);
  }

  onTyping(notice: TypingNotice): void {
    this.#tabs.post({ kind: 'typing', notice });
    this.#handler.onTyping(notice);
  }

  onResync(position: bigint, clusterId: string): void {
    this.#setCluster(clusterId);
    this.#tabs.post({ kind: 'resync', position });
    this.#resync(position);
  }

  onStreamFailed(): void {
    // Wait before reporting the cluster as unreachable, because the stream usually resumes at another node right away.
    this.#failoverTimer ??= setTimeout(() => this.reportUnreachable(), kFailoverGrace_ms);
  }

  onEnd(): void {
    this.#handler.onSessionEnd();
  }

  // Reports that the cluster seems unreachable, because the stream has not started or resumed in time, or
  // calls have failed.
  reportUnreachable(): void {
    const { kind } = this.#state.peek();
    if (kind === 'live' || kind === 'connecting' || kind === 'read_only') {
      this.#writable.value = false;
      this.#setConnection({ kind: 'reconnecting' });
    }
    if (this.#tabs.isLeader.peek()) this.#beginProbe();
  }

  // Called when a call got no response from any node, and also kFirstStreamTimeout_ms after the feed was
  // created. This matters only before the first stream starts. After that, the stream determines the
  // connection state.
  onNoResponse(): void {
    if (this.#state.peek().kind === 'connecting' && !this.#lifetime.signal.aborted) this.reportUnreachable();
  }

  // If a call finds that the node which serves the stream is down, move the stream now instead of waiting for
  // its timeout. A node that is far behind may merely be slow, so the stream stays there until a probe has found
  // a better node.
  onNodeFailed(node: string): void {
    if (node === this.#node && !this.#isFarBehind) this.#watch?.switchNode();
  }

  // In the state 'live', the only reason to probe is that the stream's node is far behind.
  get #isFarBehind(): boolean {
    return this.#probe !== undefined && this.#state.peek().kind === 'live';
  }

  #markLive(): void {
    clearTimeout(this.#failoverTimer);
    this.#failoverTimer = undefined;
    this.#writable.value = true;
    const now = this.#state.peek();
    if (now.kind !== 'live' || now.node !== this.#node)
      this.#setConnection({ kind: 'live', node: this.#node });
  }

  #markReadOnly(): void {
    clearTimeout(this.#failoverTimer);
    this.#failoverTimer = undefined;
    this.#writable.value = false;
    if (this.#state.peek().kind !== 'read_only') this.#setConnection({ kind: 'read_only' });
    this.#beginProbe();
  }

  // Polls the status of each node in turn, while the cluster is unreachable or read-only, or the stream's
  // node is far behind. Polling can notice a recovery sooner than the heartbeats, which come every two
  // seconds. It also finds a node that is up to date and on the majority's side of a partition.
  #beginProbe(): void {
    if (this.#probe) return;
    const probe = new AbortController();
    this.#probe = probe;
    void (async () => {
      // Start at a random node, so that the browsers of one node do not all move to the same other node.
      let round = Math.floor(Math.random() * this.#caller.nodes.count);
      for (; !probe.signal.aborted && !this.#lifetime.signal.aborted; ++round) {
        await pause(this.#isFarBehind ? kProbeWhileBehindEvery_ms : kProbeEvery_ms, probe.signal);
        const origins = this.#caller.nodes.origins();
        const node = origins[round % origins.length];
        if (node === undefined || probe.signal.aborted || !this.#platform.isOnline()) continue;
        const response = await this.#caller.callOnce(
          ClusterService.method.getStatus,
          {},
          node,
          kProbeTimeout_ms,
          probe.signal,
        );
        if (!response.ok || probe.signal.aborted) continue;
        this.#onStatus(response.value);
        this.#onProbed(node, response.value);
      }
    })();
  }

  #endProbe(): void {
    this.#probe?.abort();
    this.#probe = undefined;
  }

  #onProbed(node: string, status: GetStatusResponse): void {
    const now = this.#state.peek();
    if (this.#isFarBehind) {
      if (!status.writable || (status.asOf?.ageMs ?? Infinity) >= kUpToDateAge_ms) return;
      this.#endProbe();
      if (node === this.#node) this.#hasProbedUsable = true;
      else this.#watch?.switchNode();
      return;
    }
    if (!status.writable) {
      if (now.kind === 'reconnecting' || now.kind === 'read_only') this.#markReadOnly();
      return;
    }
    if (now.kind === 'read_only' && node === this.#node) {
      this.#hasProbedUsable = true;
      this.#markLive();
      this.#endProbe();
      return;
    }
    this.#writable.value = true;
    // Move the watch to `node`, which has reported that the cluster is writable. switchNode() makes the watch
    // reconnect. The watch then normally tries `node` first, because the successful probe has made `node` the
    // preferred node.
    if (node !== this.#node) this.#watch?.switchNode();
  }

  #setConnection(connection: Connection): void {
    this.#state.value = connection;
    if (this.#tabs.isLeader.peek()) this.#tabs.post({ kind: 'connection', connection });
  }

  #onOnlineChange(): void {
    if (!this.#platform.isOnline()) {
      this.#writable.value = false;
      this.#state.value = { kind: 'offline' };
      // Restart the stream although the browser is offline, because a node may run on the same machine as the browser,
      // and would still be reachable. If the stream resumes at such a node, the stream's next heartbeat replaces the
      // connection state 'offline'.
      this.#watch?.switchNode();
      return;
    }
    this.#caller.nodes.clearFailures();
    this.#state.value = { kind: 'reconnecting' };
    if (this.#tabs.isLeader.peek()) this.#watch?.switchNode();
    else this.#tabs.post({ kind: 'hello' });
  }

  // ---- Messages from other tabs, and the delivery of events ----

  #onTabMessage(message: TabMessage): void {
    const isLeader = this.#tabs.isLeader.peek();
    if (message.kind === 'hello' || message.kind === 'trouble') {
      if (!isLeader) return;
      if (message.kind === 'trouble') this.reportNoLeader();
      this.#tabs.post({ kind: 'connection', connection: this.#state.peek() });
      return;
    }
    if (isLeader) {
      // Of the remaining kinds of TabMessage, the leader tab's feed handles only an 'outbox' that carries a
      // committed chat message. The feed ignores any events that a previous leader tab forwarded,
      // because its own stream delivers the same events.
      if (message.kind === 'outbox' && message.sent)
        this.#handler.onSent(fromBinary(MessageSchema, message.sent));
      return;
    }
    switch (message.kind) {
      case 'connection':
        this.#state.value = message.connection;
        this.#writable.value = message.connection.kind === 'live';
        return;
      case 'event':
        this.#onForwardedEvent(message.from, fromBinary(WatchResponseSchema, message.bytes));
        return;
      case 'resync':
        this.#resync(message.position);
        return;
      case 'outbox':
        if (message.sent) this.#handler.onSent(fromBinary(MessageSchema, message.sent));
        return;
      case 'typing':
        this.#handler.onTyping(message.notice);
        return;
      case 'upload':
      case 'in_front':
      case 'beat':
      case 'left':
        return;
    }
  }

  #onForwardedEvent(from: bigint, response: WatchResponse): void {
    // Ignore events until this tab has loaded its lists, such as the list of rooms. From then on, `#position`
    // is the position up to which the lists are current. Each forwarded response covers the positions after
    // `from`. If the loaded lists lack an ignored event, the next response therefore has a `from` that is
    // greater than `#position`. The code below detects that gap, and reloads the lists.
    if (this.#position === undefined) return;
    // Normally the leader tab's watch detects a restore from a backup, and the leader tab posts 'resync' to
    // make the other tabs reload. But this tab may have been suspended during the restore, and the current
    // leader tab may have been opened afterwards. That leader tab has never seen the old cluster, so it posts
    // no 'resync'. This tab therefore detects the restore from the cluster id in the forwarded heartbeats.
    const { event } = response;
    const clusterId = event.case === 'heartbeat' ? event.value.asOf?.clusterId : undefined;
    const isNewCluster = !!clusterId && clusterId !== this.#clusterId;
    if (isNewCluster) this.#setCluster(clusterId);
    if (isNewCluster || from > this.#position) this.#resync(response.position);
    else this.#deliver(response);
  }

  #deliver(response: WatchResponse): void {
    if (this.#position !== undefined && response.position <= this.#position) return;
    this.#position = response.position;
    if (response.event.case === 'heartbeat' || response.event.case === undefined) return;
    this.#recent.push(response);
    if (this.#recent.length > kMaxBufferedEvents) {
      this.#discardOldest(kMaxBufferedEvents / 2);
      this.#recentFrom = this.#lastDiscarded;
    }
    this.#handler.onEvent(response);
  }

  // A cluster that was restored from a backup has a new id, and its log positions cannot be compared with those of
  // the previous cluster. So the events and positions of the previous cluster must be forgotten.
  #setCluster(clusterId: string): void {
    if (clusterId === this.#clusterId) return;
    this.#clusterId = clusterId;
    this.#recent.length = 0;
    this.#lastDiscarded = 0n;
  }

  #resync(position: bigint): void {
    this.#position = position;
    this.#recentFrom = position;
    this.#discardOldest(this.#recent.length);
    this.#handler.reload(position);
  }

  #discardOldest(count: number): void {
    this.#lastDiscarded = this.#recent.splice(0, count).at(-1)?.position ?? this.#lastDiscarded;
  }
}
