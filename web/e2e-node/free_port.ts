// Picks loopback ports for nodes that may be stopped and later restarted on the same port.
import { createServer } from 'node:net';

// The range is below the kernel's ephemeral ports, so no outgoing connection takes a port while its node is
// down.
const kFirstPort = 20_000;
const kPorts = 10_000;
const given = new Set<number>();

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => {
      resolve(false);
    });
    server.listen(port, '127.0.0.1', () => {
      server.close(() => {
        resolve(true);
      });
    });
  });
}

export async function freePort(): Promise<number> {
  for (;;) {
    const port = kFirstPort + Math.floor(Math.random() * kPorts);
    if (given.has(port) || !(await isFree(port))) continue;
    given.add(port);
    return port;
  }
}
