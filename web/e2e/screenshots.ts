// Creates the screenshots in docs/images from a real cluster. Run it with `./dev screenshots`.
import { mkdirSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { test as testWithoutCluster, type Page } from '@playwright/test';

import { ActivityService, MessageService } from '../src/gen/parley/v1/api_pb';
import { AdminService } from '../src/gen/parley/v1/on_demand_pb';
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
  readonly priya: Api;
}

// Creates the conversations that fill Lena's sidebar: rooms in which nothing needs her answer, and her direct messages.
async function background({ lena, marta, jonas, kofi, priya }: People): Promise<void> {
  const others = [lena, jonas, kofi, priya];
  for (const name of ['announcements', 'customers', 'releases']) await marta.makeRoom(name, others);
  await marta.makeRoom('hiring', [lena], { byInvitation: true });
  const random = await marta.makeRoom('random', others);
  await jonas.post(random, 'Cake in the kitchen at three');
  await priya.post(random, 'Save me a slice');
  await lena.markRead([await jonas.send(lena.name, 'The minutes are in the folder')]);
  await lena.post(await lena.openGroup([marta, priya]), 'Lunch on Thursday, then');
  await kofi.send(lena.name, 'Could you look at the invoice?');
  await kofi.send(lena.name, 'The total on page two looks too high');
}

// Sends the messages that fill Lena's Activity list.
async function forLena({ lena, marta, jonas, kofi, priya }: People): Promise<void> {
  const others = [lena, jonas, kofi, priya];
  const design = await marta.makeRoom('design', others);
  const question = await lena.post(design, 'Which icons do we use for the new dashboard?');
  await priya.post(design, 'The outlined ones. I exported them this morning.', question);
  const general = await marta.makeRoom('general', others);
  await lena.client(ActivityService).setConversationPreference({ conversationId: general, favorite: true });
  const offsite = await lena.post(general, 'Where should we go for the spring offsite?');
  await marta.replyInThread(general, offsite, 'Somewhere we can reach by train');
  await jonas.replyInThread(general, offsite, 'The lake house is free in the second week of May');
  await kofi.post(general, '@lena can you show the failover at the demo on Friday?');
}

async function talk(people: People): Promise<void> {
  const { lena, marta, jonas, kofi, priya } = people;
  await Promise.all([
    lena.setProfile('Lena Fischer', 'On call this week'),
    marta.setProfile('Marta Kowalska'),
    jonas.setProfile('Jonas Berg'),
    kofi.setProfile('Kofi Mensah'),
    priya.setProfile('Priya Nair'),
  ]);
  await background(people);
  const room = await marta.makeRoom('operations', [lena, jonas, kofi, priya], {
    topic: 'Machines, releases and who is on call',
  });
  await lena.client(ActivityService).setConversationPreference({ conversationId: room, favorite: true });
  const news = await marta.post(room, 'The new machine is in the rack. It runs **node five** now.');
  for (const [who, emoji] of [
    [lena, '🎉'],
    [jonas, '🎉'],
    [kofi, '🚀'],
  ] as const)
    await who.client(MessageService).react({ messageId: news, emoji });
  const plan = await jonas.post(room, 'The drill for today:\n1. Unplug the leader\n2. Keep talking');
  await lena.replyInThread(room, plan, 'Go ahead. That is what it is for.');
  await priya.replyInThread(room, plan, 'I will watch it with\n```sh\nwatch parley cluster status\n```');
  await jonas.replyInThread(room, plan, 'Unplugging it now');
  await kofi.post(room, 'The plug is out. @lena are you still there?');
  await forLena(people);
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
    priya: await register('priya'),
  };
  await (await cluster.admin()).client(AdminService).setChatName({ name: 'Northwind' });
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
  await expect(page.getByRole('list', { name: 'New' })).toContainText('Priya Nair');
  await page.mouse.move(0, 0);
  await picture(page, 'web-app-activity');
  await chat.room('operations').click();
  await chat.attach({ name: 'load.png', mimeType: 'image/png', buffer: await chart(page) });
  await goOn(chat, 'Still here, and nothing is missing.');
  await chat
    .log()
    .getByRole('button', { name: /3 replies/ })
    .click();
  await expect(page.getByRole('region', { name: 'Thread' })).toContainText('Unplugging it now');
  await expect(chat.room('operations')).not.toHaveAccessibleName(/unread|mention/);
  await page.mouse.move(0, 0);
  await picture(page, 'web-app-light');
  await page.emulateMedia({ colorScheme: 'dark', reducedMotion: 'reduce' });
  await picture(page, 'web-app-dark');
  await page.keyboard.press('Escape');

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
  await expect(phone.page.getByRole('list', { name: 'Earlier' })).toBeVisible();
  await picture(phone.page, 'web-app-phone-activity');
  await phone.showList();
  await expect(phone.row('Kofi Mensah')).toBeVisible();
  await picture(phone.page, 'web-app-phone-list');
  await phone.room('operations').click();
  await expect(phone.message('Still here, and nothing is missing.')).toBeInViewport();
  await expect(phone.log().locator('img').last()).toBeVisible();
  await picture(phone.page, 'web-app-phone');
  await phone.page.context().close();

  // Kill the leader while messages are being sent, and take a picture of the cluster view.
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
