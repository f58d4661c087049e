// Picks loopback ports for nodes that may be stopped and later restarted on the same port.
import { createServer, type ListenOptions, type Server } from 'node:net';

// Nothing else may take a port while its node is down. The range is therefore above the kernel's ephemeral
// ports, which outgoing connections use, and above the ports of the process suites, which run at the same time.
const kFirstPort = 61_000;
const kPorts = 4_500;

// Returns undefined if the address is in use.
function tryListen(address: ListenOptions): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(undefined);
      else reject(error);
    });
    server.listen(address, () => {
      resolve(server);
    });
  });
}

// Reserves a port number, so that neither this test process nor another one picks it again. Returns false if it is
// reserved already. The reservation is an abstract Unix socket, which Linux releases when the process exits.
async function reserve(port: number): Promise<boolean> {
  const reservation = await tryListen({ path: `\0parley-test-port-${String(port)}` });
  reservation?.unref();
  return reservation !== undefined;
}

async function isFree(port: number): Promise<boolean> {
  const server = await tryListen({ port, host: '127.0.0.1' });
  if (server) await new Promise((resolve) => server.close(resolve));
  return server !== undefined;
}

export async function freePort(): Promise<number> {
  for (;;) {
    const port = kFirstPort + Math.floor(Math.random() * kPorts);
    if ((await reserve(port)) && (await isFree(port))) return port;
  }
}
