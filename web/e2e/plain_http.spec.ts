// Tests the web app at a host name over plain HTTP, as on a LAN. Browsers then offer fewer features, and only
// six connections per node.
import { ChatPage } from './support/chat_page';
import { expect, test } from './support/test';

const kHost = 'chat.example.test';

test.use({
  clusterOptions: { nodes: 3, proxied: false, name: kHost },
  launchOptions: ({ launchOptions }, use) =>
    use({
      ...launchOptions,
      args: [...(launchOptions.args ?? []), `--host-resolver-rules=MAP ${kHost} 127.0.0.1`],
    }),
});

test('eight tabs all receive and send, even while they show the cluster view', async ({ open, person }) => {
  test.slow(); // Loading eight tabs needs several times the CPU time of a typical test.
  const [ann, ben] = [await person('ann'), await person('ben')];
  const tabs = [await open({ as: ann, host: kHost })];
  const [first] = tabs;
  expect(await first!.page.evaluate(() => window.isSecureContext)).toBe(false);
  while (tabs.length < 8) {
    const chat = new ChatPage(await first!.page.context().newPage(), first!.origin);
    await chat.visit(`#/with/${ben.name}/cluster`);
    await chat.expectLive();
    tabs.push(chat);
  }
  await first!.open(ben.name);
  await ben.send(ann.name, 'to every tab');
  for (const tab of tabs) await expect(tab.message('to every tab')).toHaveCount(1);
  await tabs.at(-1)!.send('from the last');
  for (const tab of tabs) await tab.expectCommitted('from the last');
  await expect(await first!.openSettings()).toContainText('Notifications require HTTPS');
});
