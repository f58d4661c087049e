// A TCP proxy between a browser and a node. The proxy can drop the response to one request. The connection
// stays open, as on a network that drops packets, so the browser sees no error.
import { createServer, connect, type Server, type Socket } from 'node:net';

const kLongestNeedle_bytes = 256;

interface Loss {
  taken: boolean;
  readonly needle: string;
  // If true, the proxy drops the request itself. Otherwise it drops only the response.
  readonly hold: boolean;
  readonly asked: (node: number) => void;
  readonly answered: () => void;
}

export interface LostReply {
  readonly asked: Promise<number>; // Resolves with the node's id when the request reaches a proxy.
  readonly answered: Promise<void>; // Resolves when the node's response has been dropped.
}

// Drops the response to the next request that contains `needle`, such as "/SendMessage", at any of the
// proxies. All later responses on that connection are dropped too. With `hold`, the request never reaches the
// node.
export function loseOneReply(
  proxies: readonly LossyProxy[],
  needle: string,
  { hold = false } = {},
): LostReply {
  let asked: Loss['asked'] = () => undefined;
  let answered: Loss['answered'] = () => undefined;
  const lost = {
    asked: new Promise<number>((resolve) => {
      asked = resolve;
    }),
    answered: new Promise<void>((resolve) => {
      answered = resolve;
    }),
  };
  const loss = { taken: false, needle, hold, asked, answered };
  for (const proxy of proxies) proxy.expect(loss);
  return lost;
}

export class LossyProxy {
  private server: Server | undefined;
  private readonly sockets = new Set<Socket>();
  private readonly losses: Loss[] = [];

  constructor(
    private readonly node: number,
    readonly port: number,
    private readonly targetPort: number,
  ) {}

  // The proxy listens only while its node runs, so that connections to a dead node are refused.
  async open(): Promise<void> {
    if (this.server) return;
    const server = createServer((client) => {
      this.serve(client);
    });
    this.server = server;
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(this.port, '127.0.0.1', resolve);
    });
  }

  async close(): Promise<void> {
    const { server } = this;
    this.server = undefined;
    for (const socket of this.sockets) socket.destroy();
    if (server)
      await new Promise((resolve) => {
        server.close(resolve);
      });
  }

  expect(loss: Loss): void {
    this.losses.push(loss);
  }

  private serve(client: Socket): void {
    const node = connect(this.targetPort, '127.0.0.1');
    let loss: Loss | undefined;
    let seen = '';
    for (const socket of [client, node]) {
      this.sockets.add(socket);
      socket.setNoDelay(true);
      socket.on('error', () => undefined);
      socket.on('close', () => {
        this.sockets.delete(socket);
        client.destroy();
        node.destroy();
      });
    }
    client.on('data', (bytes) => {
      seen = (seen + bytes.toString('latin1')).slice(-kLongestNeedle_bytes - bytes.length);
      if (!loss) {
        loss = this.losses.find((each) => !each.taken && seen.includes(each.needle));
        if (loss) loss.taken = true;
        loss?.asked(this.node);
      }
      if (!loss?.hold) node.write(bytes);
    });
    node.on('data', (bytes) => {
      if (loss) loss.answered();
      else client.write(bytes);
    });
  }
}
