// Runs a cluster of real nodes on free loopback ports for the browser tests, optionally behind proxies. The data
// is in a temporary folder that close() deletes.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { freePort } from '../../e2e-node/free_port';
import { NodeProcess } from '../../e2e-node/node_process';
import type { GetStatusResponse } from '../../src/gen/parley/v1/api_pb';
import { Api } from './api';
import { LoadBalancer } from './load_balancer';
import { loseOneReply, LossyProxy, type LostReply } from './lossy_proxy';
import { until } from './wait';

export interface ClusterOptions {
  readonly nodes: number;
  // Whether browsers reach each node through a LossyProxy, whose address the node advertises.
  readonly proxied: boolean;
  // Whether browsers reach all nodes through one LoadBalancer, whose address every node advertises.
  readonly balanced?: boolean;
  readonly host?: string; // The host of all nodes: 127.0.0.1, or [::1] if they are not proxied.
  readonly name?: string; // A host name that the nodes advertise to browsers instead of `host`.
  readonly flags?: readonly string[]; // Further command-line flags for every node.
}

interface Node {
  readonly id: number;
  readonly http: number; // The port on which the node serves HTTP.
  readonly proxy: LossyProxy | undefined;
  readonly process: NodeProcess;
}

export class Cluster {
  // While this flag is set, network errors in a browser's console do not fail the test. Killing, stopping or
  // freezing a node sets it, and the `consoles` fixture resets it before each test.
  wasFaulty = false;
  // The node to which the load balancer sends new connections.
  balancerTarget = 1;
  private observer: Api | undefined;

  private constructor(
    readonly folder: string,
    private readonly nodes: readonly Node[],
    private readonly host: string,
    private readonly name: string | undefined,
    private readonly balancer: LoadBalancer | undefined,
  ) {}

  static async start(options: ClusterOptions, environment: NodeJS.ProcessEnv = {}): Promise<Cluster> {
    const folder = mkdtempSync(join(tmpdir(), 'parley-e2e-'));
    const { host = '127.0.0.1', name } = options;
    const address = (port: number, at = host): string => `${at}:${String(port)}`;
    const peers: string[] = [];
    while (peers.length < options.nodes) peers.push(address(await freePort()));
    const balancer = options.balanced ? new LoadBalancer(await freePort()) : undefined;
    const nodes: Node[] = [];
    for (let id = 1; id <= options.nodes; ++id) {
      const http = await freePort();
      const proxy = options.proxied ? new LossyProxy(id, await freePort(), http) : undefined;
      const advertised = address((balancer ?? proxy)?.port ?? http, name);
      const extraFlags = advertised === address(http) ? [] : ['--advertise-http', advertised];
      const settings = {
        id,
        folder,
        client: address(await freePort()),
        http: address(http),
        peers,
        extraFlags: [...extraFlags, ...(options.flags ?? [])],
      };
      nodes.push({ id, http, proxy, process: new NodeProcess(settings) });
    }
    const cluster = new Cluster(folder, nodes, host, name, balancer);
    await balancer?.open(() => cluster.node(cluster.balancerTarget).http);
    for (const node of nodes) await cluster.startNode(node.id, environment);
    await cluster.waitUntilWritable();
    return cluster;
  }

  get ids(): number[] {
    return this.nodes.map((node) => node.id);
  }

  get running(): number[] {
    return this.nodes
      .filter((node) => node.process.isRunning && !node.process.isFrozen)
      .map((node) => node.id);
  }

  // Returns the origin at which browsers reach a node. `host` defaults to the host of all nodes.
  origin(id: number, host = this.host): string {
    const node = this.node(id);
    return `http://${host}:${String((this.balancer ?? node.proxy)?.port ?? node.http)}`;
  }

  isOrigin(url: string): boolean {
    return this.ids.some((id) =>
      [this.origin(id), this.origin(id, 'localhost'), this.origin(id, this.name)].includes(
        new URL(url).origin,
      ),
    );
  }

  // Makes the proxies drop the response to the next request that contains `needle` (see loseOneReply() in
  // lossy_proxy.ts). The proxies of all nodes watch for that request, because the web app may have switched
  // to another node after a slow response.
  loseOneReply(needle: string, options: { hold?: boolean } = {}): LostReply {
    const proxies = this.nodes.flatMap(({ proxy }) => proxy ?? []);
    if (proxies.length === 0) throw new Error('this cluster has no proxies');
    return loseOneReply(proxies, needle, options);
  }

  // Returns the first account, which is the admin.
  async admin(): Promise<Api> {
    return (this.observer ??= await this.makeObserver());
  }

  clientAddress(id: number): string {
    return this.node(id).process.settings.client;
  }

  dataFolder(id: number): string {
    return this.node(id).process.dataFolder;
  }

  logFile(id: number): string {
    return this.node(id).process.logFile;
  }

  async startNode(id: number, environment: NodeJS.ProcessEnv = {}): Promise<void> {
    const node = this.node(id);
    if (node.process.isRunning) return;
    node.process.start(environment);
    await until(
      `node ${String(id)} answers /healthz`,
      async () =>
        (await fetch(`${this.directOrigin(id)}/healthz`, { signal: AbortSignal.timeout(2_000) })).ok,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\nThe node's log ends with:\n${node.process.endOfLog}`);
    });
    await node.proxy?.open();
  }

  // Kills a node with SIGKILL, and waits until it has exited.
  async kill(id: number): Promise<void> {
    this.wasFaulty = true;
    await this.end(id, 'SIGKILL');
  }

  async stop(id: number): Promise<void> {
    this.wasFaulty = true;
    await this.end(id, 'SIGTERM');
  }

  async freeze(id: number): Promise<void> {
    this.wasFaulty = true;
    await this.node(id).process.freeze();
  }

  thaw(id: number): void {
    this.node(id).process.thaw();
  }

  // Thaws the frozen nodes, starts the dead ones, and waits until the cluster accepts writes.
  async heal(): Promise<void> {
    for (const id of this.ids) this.thaw(id);
    await Promise.all(this.ids.map((id) => this.startNode(id)));
    await this.waitUntilWritable();
  }

  async status(id: number): Promise<GetStatusResponse> {
    this.observer ??= await this.makeObserver();
    return this.observer.at(this.directOrigin(id)).status();
  }

  // Waits until all running nodes follow one leader, accept writes and know each other's HTTP addresses. A
  // new cluster learns those addresses a few seconds after its first election. Returns the leader's id.
  async waitUntilWritable(): Promise<number> {
    const { running } = this;
    await until('every node is ready', async () => {
      const ready = await Promise.all(
        running.map((id) => fetch(`${this.directOrigin(id)}/readyz`, { signal: AbortSignal.timeout(2_000) })),
      );
      return ready.every((response) => response.ok);
    });
    return until('every node follows one leader', async () => {
      // Create the admin account now. Each of the concurrent status() calls below needs it, and would
      // otherwise try to create it too.
      await this.admin();
      const statuses = await Promise.all(running.map((id) => this.status(id)));
      const [first] = statuses;
      const agree = statuses.every(
        (status) =>
          status.writable &&
          status.leaderId === first?.leaderId &&
          status.term === first.term &&
          status.nodes.every((node) => node.httpAddr !== ''),
      );
      return agree && first && running.includes(first.leaderId) && first.leaderId;
    });
  }

  async leader(): Promise<number> {
    return this.waitUntilWritable();
  }

  // Returns a running follower that is not in `but`.
  async follower(but: readonly number[] = []): Promise<number> {
    const leader = await this.leader();
    const found = this.running.find((id) => id !== leader && !but.includes(id));
    if (found === undefined) throw new Error('no follower runs');
    return found;
  }

  endOfLog(id: number): string {
    return this.node(id).process.endOfLog;
  }

  logFiles(): string[] {
    return readdirSync(this.folder)
      .filter((name) => name.endsWith('.log'))
      .map((name) => join(this.folder, name));
  }

  async close(): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.end(node.id, 'SIGKILL')));
    this.balancer?.close();
    rmSync(this.folder, { recursive: true, force: true });
  }

  private async end(id: number, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const node = this.node(id);
    if (!node.process.isRunning) return;
    await node.process.stop(signal);
    await node.proxy?.close();
  }

  private directOrigin(id: number): string {
    return `http://${this.host}:${String(this.node(id).http)}`;
  }

  private async makeObserver(): Promise<Api> {
    const name = `observer-${Math.random().toString(36).slice(2, 10)}`;
    return until('an account for the observer', async () => {
      const [any] = this.running;
      return any === undefined ? undefined : Api.register(this.directOrigin(any), name);
    });
  }

  private node(id: number): Node {
    const node = this.nodes[id - 1];
    if (!node) throw new Error(`there is no node ${String(id)}`);
    return node;
  }
}
