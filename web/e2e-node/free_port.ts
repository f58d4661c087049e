// Picks loopback ports for nodes that may be stopped and later restarted on the same port.
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

// Nothing else may take a port while its node is down. The range is therefore above the kernel's ephemeral
// ports, which outgoing connections use, and above the ports of the process suites, which run at the same time.
const kFirstPort = 61_000;
const kPorts = 4_500;

// Reserves a port number, so that neither this test process nor another one picks it again. Returns false if
// it is reserved already. The reservation is a UDP socket on that port, which leaves the TCP port free and is
// released when the process exits.
function reserve(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = createSocket('udp4').unref();
    socket.once('error', (error: NodeJS.ErrnoException) => {
      socket.close();
      if (error.code === 'EADDRINUSE') resolve(false);
      else reject(error);
    });
    socket.bind(port, '127.0.0.1', () => {
      resolve(true);
    });
  });
}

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
    if ((await reserve(port)) && (await isFree(port))) return port;
  }
}
