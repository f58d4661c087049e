// Picks loopback ports for nodes that may be stopped and later restarted on the same port.
import { createServer } from 'node:net';

// Nothing else may take a port while its node is down. The range is therefore above the kernel's ephemeral
// ports, which outgoing connections use, and above the ports of the process suites, which run at the same time.
const kFirstPort = 61_000;
const kPorts = 4_500;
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
