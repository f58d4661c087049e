// Creates the screenshots in docs/images from a real cluster. Run it with `./dev screenshots`.
import { mkdirSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { test as testWithoutCluster, type Page } from '@playwright/test';

import { MessageService } from '../src/gen/parley/v1/api_pb';
import { Api } from './support/api';
import type { ChatPage } from './support/chat_page';
import { chart } from './support/drawing';
import { startLab } from './support/lab';
import { expect, test } from './support/test';
import { until } from './support/wait';

test.use({ clusterOptions: { nodes: 5, proxied: false } });

const folder = fileURLToPath(new URL('../../docs/images/', import.meta.url));
const kMost_bytes = 220_000;
const kSize = { width: 1280, height: 860 };

async function picture(page: Page, name: string): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const path = `${folder}${name}.png`;
  await page.screenshot({ path, animations: 'disabled', caret: 'hide' });
  expect(statSync(path).size, path).toBeLessThan(kMost_bytes);
}

interface People {
  readonly lena: Api;
  readonly marta: Api;
  readonly jonas: Api;
  readonly kofi: Api;
}

async function talk({ lena, marta, jonas, kofi }: People): Promise<void> {
  await Promise.all([
    lena.setProfile('Lena Fischer'),
    marta.setProfile('Marta Kowalska'),
    jonas.setProfile('Jonas Berg'),
    kofi.setProfile('Kofi Mensah'),
  ]);
  const others = [lena, jonas, kofi];
  const general = await marta.makeRoom('general', others);
  await jonas.post(general, 'Cake in the kitchen at three');
  await kofi.post(general, '@lena is the demo on Friday?');
  await kofi.post(await marta.makeRoom('design', others), 'The new icons are ready');
  await lena.post(await marta.makeRoom('hiring', [lena], { byInvitation: true }), 'Two interviews next week');
  const room = await marta.makeRoom('operations', others, { topic: 'Machines, releases and who is on call' });
  const news = await marta.post(room, 'The new machine is in the rack. It runs **node five** now.');
  for (const [who, emoji] of [
    [lena, '🎉'],
    [jonas, '🎉'],
    [kofi, '🚀'],
  ] as const)
    await who.client(MessageService).react({ messageId: news, emoji });
  const plan = await jonas.post(
    room,
    'The drill for today:\n1. Pull the plug of the leader\n2. Keep talking',
  );
  await jonas.client(MessageService).pinMessage({ messageId: plan });
  await lena.post(room, 'Go ahead. That is what it is for.');
  await kofi.post(room, 'The plug is out. @lena are you still there?', plan);
  await jonas.send(lena.name, 'Minutes of Tuesday are in the folder');
  await kofi.send(lena.name, 'Can you look at the invoice?');
  await kofi.send(lena.name, 'The second page, I think');
}

async function goOn(chat: ChatPage, body: string): Promise<void> {
  await chat.send(body);
  await chat.expectCommitted(body);
}

test('screenshots', async ({ cluster, open }) => {
  const register = (name: string): Promise<Api> => Api.register(cluster.origin(1), name);
  const people: People = {
    lena: await register('lena'),
    marta: await register('marta'),
    jonas: await register('jonas'),
    kofi: await register('kofi'),
  };
  await talk(people);
  const own = await cluster.follower();
  // Log in Marta, so that she appears as online.
  await open({ as: people.marta, node: await cluster.follower([own]) });
  const chat = await open({
    as: people.lena,
    node: own,
    permissions: ['notifications'],
    viewport: kSize,
    colorScheme: 'light',
    reducedMotion: 'reduce',
  });
  const { page } = chat;
  await chat.room('operations').click();
  await chat.attach({ name: 'load.png', mimeType: 'image/png', buffer: await chart(page) });
  await goOn(chat, 'Still here, and nothing is missing.');
  await page.mouse.move(0, 0);
  await picture(page, 'web-app-light');
  await page.emulateMedia({ colorScheme: 'dark', reducedMotion: 'reduce' });
  await picture(page, 'web-app-dark');

  const phone = await open({
    as: people.lena,
    node: own,
    permissions: ['notifications'],
    viewport: { width: 390, height: 760 },
    colorScheme: 'light',
    hasTouch: true,
    isMobile: true,
    deviceScaleFactor: 1.5,
    reducedMotion: 'reduce',
  });
  await phone.page.mouse.move(0, 0);
  await expect(phone.row('Kofi Mensah')).toBeVisible();
  await picture(phone.page, 'web-app-phone-list');
  await phone.room('operations').click();
  await expect(phone.message('Still here, and nothing is missing.')).toBeInViewport();
  await expect(phone.log().locator('img')).toBeVisible();
  await picture(phone.page, 'web-app-phone');
  await phone.page.context().close();

  // A failover under load.
  await page.emulateMedia({ colorScheme: 'light', reducedMotion: 'reduce' });
  await page.setViewportSize({ width: 1400, height: 900 });
  await chat.connectionIndicator.click();
  const view = page.getByRole('complementary', { name: 'Cluster' });
  await expect(view).toContainText('All 5 nodes are healthy');
  let isOver = false;
  const load = (async (): Promise<void> => {
    for (let count = 0; !isOver; ++count)
      await people.jonas
        .at(cluster.origin(own))
        .send('kofi', `note ${String(count)}`)
        .catch(() => undefined);
  })();
  const leader = await cluster.leader();
  const begun = (await cluster.status(own)).commitIndex;
  await until('some thousand writes', async () => (await cluster.status(own)).commitIndex > begun + 1500n);
  await cluster.kill(leader);
  const next = await cluster.leader();
  await expect(view.getByText(`Node ${String(next)} took over`).first()).toBeVisible();
  await expect(view).toContainText(/Down|No contact/);
  const after = (await cluster.status(own)).commitIndex;
  await until('some hundred writes more', async () => (await cluster.status(own)).commitIndex > after + 600n);
  await picture(page, 'cluster-failover');
  isOver = true;
  await load;
});

testWithoutCluster('the page of the lab', async ({ browser }) => {
  const lab = await startLab();
  const page = await browser.newPage({ viewport: kSize, reducedMotion: 'reduce' });
  try {
    await page.goto(`${lab.url}#story/2/6`);
    await expect(page.locator('.diagram-step.current .violation')).toBeInViewport();
    await picture(page, 'lab/page');
  } finally {
    await page.close();
    lab.stop();
  }
});
