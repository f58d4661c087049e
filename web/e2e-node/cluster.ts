// Runs a cluster of real nodes on free local ports, for tests without a browser. The data is in a temporary
// folder that stop() deletes.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { freePort } from './free_port';
import { NodeProcess } from './node_process';

export class RealNode extends NodeProcess {
  readonly id = this.settings.id;
  readonly origin = `http://${this.settings.http}`;
}

export class RealCluster {
  private constructor(
    readonly nodes: readonly RealNode[],
    private readonly folder: string,
  ) {}

  static async start(count = 3): Promise<RealCluster> {
    const folder = mkdtempSync(join(tmpdir(), 'parley-e2e-'));
    const ports: number[] = [];
    while (ports.length < 3 * count) ports.push(await freePort());
    const address = (node: number, kind: number): string => `127.0.0.1:${String(ports[3 * node + kind])}`;
    const peers = Array.from({ length: count }, (_, at) => address(at, 1));
    const nodes = peers.map(
      (_, at) => new RealNode({ id: at + 1, folder, client: address(at, 0), http: address(at, 2), peers }),
    );
    const cluster = new RealCluster(nodes, folder);
    for (const node of nodes) node.start();
    await cluster.isReady();
    return cluster;
  }

  node(at: number): RealNode {
    return this.nodes[at]!;
  }

  // Waits until every running node is ready.
  async isReady(): Promise<void> {
    const deadline = Date.now() + 30_000;
    for (const node of this.nodes) {
      for (;;) {
        if (!node.isRunning) break;
        const answer = await fetch(`${node.origin}/readyz`).catch(() => undefined);
        if (answer?.ok) break;
        if (Date.now() > deadline) throw new Error(`node ${String(node.id)} is not ready:\n${node.endOfLog}`);
        await new Promise((resolve) => {
          setTimeout(resolve, 20);
        });
      }
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}
