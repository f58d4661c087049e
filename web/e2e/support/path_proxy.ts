// A reverse proxy that serves the web app under a path. It forwards /chat/… to a node as /…, with the node's
// own Host header, and answers all other paths with 404.
import { createServer, request, type Server } from 'node:http';

export async function listenUnderPath(port: number, path: string, node: URL): Promise<Server> {
  const server = createServer((incoming, answer) => {
    const { url = '', method, headers } = incoming;
    if (!url.startsWith(path)) {
      answer.writeHead(404).end('nothing of the chat');
      return;
    }
    const passedOn = request(
      new URL(url.slice(path.length - 1), node),
      { method, headers: { ...headers, host: node.host } },
      (response) => {
        answer.writeHead(response.statusCode ?? 502, response.headers);
        answer.flushHeaders();
        response.pipe(answer);
      },
    );
    passedOn.on('error', () => {
      answer.destroy();
    });
    answer.on('close', () => {
      passedOn.destroy();
    });
    incoming.pipe(passedOn);
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, '127.0.0.1', resolve);
  });
  return server;
}
