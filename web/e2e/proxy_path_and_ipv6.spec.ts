// Tests of the web app behind a proxy that serves it under a path, and with IPv6 addresses.
import { freePort } from '../e2e-node/free_port';
import { kPassword } from './support/api';
import { ChatPage } from './support/chat_page';
import { listenUnderPath } from './support/path_proxy';
import { expect, test } from './support/test';

test.use({ clusterOptions: { nodes: 3, proxied: false, host: '[::1]' } });

test('the web app works under a path of another site', async ({ browser, cluster, consoles, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const port = await freePort();
  const site = await listenUnderPath(port, '/chat/', new URL(cluster.origin(1)));
  const context = await browser.newContext();
  try {
    consoles.watch(context);
    consoles.addProxy(`http://127.0.0.1:${String(port)}`);
    const chat = new ChatPage(await context.newPage(), `http://127.0.0.1:${String(port)}/chat`);
    await chat.visit();
    await chat.logIn(ann.name, kPassword);
    await chat.expectLive();
    await ben.send(ann.name, 'through the site');
    await chat.expectRow(ben.name, 'through the site', 1);
    const scope = await chat.page.evaluate(async () => (await navigator.serviceWorker.ready).scope);
    expect(scope).toBe(`http://127.0.0.1:${String(port)}/chat/`);
  } finally {
    await context.close();
    site.closeAllConnections();
    site.close();
  }
});

test('the web app fails over between nodes with IPv6 addresses', async ({ open, cluster, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  await cluster.kill(1);
  await chat.send('one node is dead');
  await chat.expectCommitted('one node is dead');
});
