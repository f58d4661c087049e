// A TCP load balancer on loopback, which gives all nodes of a cluster one address.
import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { pipeline } from 'node:stream';

export class LoadBalancer {
  private readonly server: Server = createServer();

  constructor(readonly port: number) {}

  // Starts to listen. `targetPort` is called for each new connection, and chooses the node that receives it.
  async open(targetPort: () => number): Promise<void> {
    this.server.on('connection', (client) => {
      pipeline(client, connect(targetPort(), '127.0.0.1'), client, () => client.destroy());
    });
    await once(this.server.listen(this.port, '127.0.0.1'), 'listening');
  }

  close(): void {
    this.server.close();
  }
}
