// Polls the cluster's status once a second for the cluster view, from whichever node responds.
import { signal, type ReadonlySignal } from '@preact/signals';

import { pause, type FailoverCaller } from '../../api/failover_caller';
import {
  ClusterService,
  Role,
  Suffrage,
  type GetStatusResponse,
  type Node,
} from '../../gen/parley/v1/api_pb';
import { dateOf } from '../common/cluster_reader';
import type { ClusterNode, ClusterView } from '../contract/cluster';

const kInterval_ms = 1_000;
const kSilenceTimeout_ms = 3_000;
const kSamples = 60;
const kMaxPause_ms = 1_000;

const kRoles: Readonly<Record<Role, ClusterNode['role']>> = {
  [Role.UNSPECIFIED]: 'unknown',
  [Role.FOLLOWER]: 'follower',
  [Role.CANDIDATE]: 'candidate',
  [Role.LEADER]: 'leader',
};

export class ClusterStatusPoller {
  readonly #shown = signal<ClusterView | null>(null);
  readonly #lifetime = new AbortController();
  readonly #samples: number[] = [];
  #lastCommit: { readonly index: bigint; readonly at_ms: number } | undefined;
  readonly #caller: FailoverCaller;
  readonly #onStatus: (status: GetStatusResponse) => void;

  constructor(caller: FailoverCaller, onStatus: (status: GetStatusResponse) => void) {
    this.#caller = caller;
    this.#onStatus = onStatus;
    void this.#run();
  }

  get view(): ReadonlySignal<ClusterView | null> {
    return this.#shown;
  }

  stop(): void {
    this.#lifetime.abort();
  }

  // Polls instead of streaming, because a stream in every tab would use up the browser's few connections per
  // host.
  async #run(): Promise<void> {
    const tried = new Set<string>();
    const { nodes } = this.#caller;
    for (let failures = 0; !this.#lifetime.signal.aborted;) {
      if (tried.size >= nodes.count) tried.clear();
      const node = nodes.pick(tried);
      const response = await this.#caller.callOnce(
        ClusterService.method.getStatus,
        {},
        node,
        kSilenceTimeout_ms,
        this.#lifetime.signal,
      );
      if (this.#lifetime.signal.aborted) return;
      if (response.ok) {
        failures = 0;
        tried.clear();
        this.#show(node, response.value);
        await pause(kInterval_ms, this.#lifetime.signal);
        continue;
      }
      tried.add(node);
      failures += 1;
      const view = this.#shown.peek();
      // A minority of the nodes may be down in a working cluster, so report an outage only after a majority has
      // failed. Waiting for every node would take too long if each call times out.
      const isOutage = failures >= 2 && failures > nodes.count / 2;
      if (view && isOutage) this.#shown.value = { ...view, reachable: false };
      const rounds = Math.floor(failures / nodes.count);
      if (rounds > 0) await pause(Math.min(100 * 2 ** rounds, kMaxPause_ms), this.#lifetime.signal);
    }
  }

  #show(node: string, status: GetStatusResponse): void {
    this.#onStatus(status);
    this.#sample(status.commitIndex);
    const changes = status.leaderChanges.map((change) => ({
      term: change.term,
      leaderId: change.leaderId,
      at: dateOf(change.at) ?? new Date(0),
      ...(change.gapMs === undefined ? {} : { gapMs: change.gapMs }),
    }));
    this.#shown.value = {
      clusterId: status.clusterId,
      nodes: status.nodes.map((each) => toClusterNode(each, status)).sort((a, b) => a.id - b.id),
      leaderId: status.leaderId,
      term: status.term,
      commitIndex: status.commitIndex,
      appliedIndex: status.appliedIndex,
      writable: status.writable,
      disksFull: status.disksFull,
      ...(status.asOf?.ageMs === undefined ? {} : { ageMs: status.asOf.ageMs }),
      writesPerSecond: [...this.#samples],
      leaderChanges: changes.sort((a, b) => (b.term > a.term ? 1 : -1)),
      reporterOrigin: node,
      reporterId: status.nodeId,
      version: status.version,
      reachable: true,
    };
  }

  // Derives the cluster's write rate from the growth of the commit index. A node's own count of writes would be too
  // low, because it includes only the writes that this node acknowledged. A lagging node may report a lower commit
  // index than the previous sample had. Such a sample is skipped, to avoid a negative rate.
  #sample(commitIndex: bigint): void {
    const at_ms = performance.now();
    const before = this.#lastCommit;
    if (before && commitIndex < before.index) return;
    this.#lastCommit = { index: commitIndex, at_ms };
    if (!before) return;
    const seconds = Math.max((at_ms - before.at_ms) / 1000, 0.001);
    const rate = Math.round((Number(commitIndex - before.index) / seconds) * 10) / 10;
    // The chart has one sample per second. If no node responded for a while, repeat this rate for each second
    // that has passed.
    const count = Math.min(Math.max(Math.round(seconds), 1), kSamples);
    for (let sample = 0; sample < count; ++sample) this.#samples.push(rate);
    if (this.#samples.length > kSamples) this.#samples.splice(0, this.#samples.length - kSamples);
  }
}

function toClusterNode(node: Node, status: GetStatusResponse): ClusterNode {
  const behind = status.commitIndex > node.matchIndex ? Number(status.commitIndex - node.matchIndex) : 0;
  return {
    id: node.id,
    role: kRoles[node.role],
    voter: node.suffrage === Suffrage.VOTER,
    peerAddr: node.peerAddr,
    clientAddr: node.clientAddr,
    httpAddr: node.httpAddr,
    matchIndex: node.matchIndex,
    lag: behind,
    ...(node.lastContactMs === undefined ? {} : { lastContactMs: node.lastContactMs }),
    healthy: node.healthy,
    diskFull: node.diskFull,
    isReporter: node.id === status.nodeId,
  };
}
