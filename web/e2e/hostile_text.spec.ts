// Sends hostile Markdown, links and names through every place that shows them.
import type { Locator } from '@playwright/test';

import { MessageService } from '../src/gen/parley/v1/api_pb';
import { AdminService } from '../src/gen/parley/v1/on_demand_pb';
import { watchNotifications } from './support/notifications';
import { expect, test } from './support/test';

// This test has its own cluster, because it changes the chat's name, which other tests would see.
test.use({ clusterOptions: { nodes: 1, proxied: false } });

const kTag = '"><img src=x onerror=alert(1)>';
const kLinks = [
  '[a](javascript:alert(1)) [b](JAVA&#83;CRIPT:alert(1)) <javascript:alert(1)> [c](data:text/html,x) [d](//x.test)',
  '![e](https://x.test/e.png) [f](https://x.test/"onclick="alert(1)) https://x.test/"onclick=alert(1)',
].join(' ');
const kBody = [
  `${kTag} needle ${kLinks}`,
  `## ${kTag}`,
  `> **${kTag}** \`${kTag}\` <script>alert(1)</script> <iframe src=x></iframe> <style>*{display:none}</style>`,
  `| ${kTag} |\n|-|\n| [${kTag}](https://x.test) |`,
  `\`\`\`html\n${kTag}\n\`\`\``,
].join('\n');

test('hostile text stays text wherever it is shown', async ({ open, person, cluster }) => {
  const admin = await cluster.admin();
  await admin.client(AdminService).setChatName({ name: kTag });
  const [eve, ann, ben] = await Promise.all([person('eve'), person('ann'), person('ben')]);
  await eve.setProfile(kTag, `${kTag} javascript:alert(1) https://x.test/"onclick=alert(1)`);
  const roomId = await eve.makeRoom(kTag, [ann], { topic: `${kTag} javascript:alert(1) https://x.test/<b>` });
  const first = await eve.post(roomId, `${kBody}\n@${ann.name} #${kTag}`);
  await eve.client(MessageService).pinMessage({ messageId: first });
  await eve.post(roomId, 'A quote', first);
  await eve.post(roomId, `${cluster.origin(1)}/#/message/${first}`);
  await eve.replyInThread(roomId, first, `${kBody}\n@${ann.name}`);
  await eve.post(await eve.openGroup([ann, ben]), kBody);

  const chat = await open({ permissions: ['notifications'] });
  const { page } = chat;
  const incidents: string[] = [];
  page.on('dialog', (dialog) => incidents.push(dialog.message()));
  page.on('request', (request) => {
    if (!request.url().startsWith(chat.origin) || request.url().endsWith('/x')) incidents.push(request.url());
  });
  const expectOnlyText = async (place: Locator): Promise<void> => {
    await expect(place).toContainText(kTag);
    const injected = 'body :is(script, iframe, style, img:not([src^="blob:"]), [onerror], [onclick])';
    await expect(page.locator(injected)).toHaveCount(0);
    const addresses = await page
      .locator('a[href]')
      .evaluateAll((all) => all.map((a) => a.getAttribute('href')));
    expect(addresses.filter((address) => !/^(?:#\/|https:\/\/x\.test\/)/.test(address ?? ''))).toEqual([]);
  };
  const dialog = page.getByRole('dialog');
  const expectDialogAfter = async (opening: Promise<void>): Promise<void> => {
    await opening;
    await expectOnlyText(dialog);
    await page.keyboard.press('Escape');
    await expect(dialog).toHaveCount(0);
  };

  await expectOnlyText(page.getByRole('main'));
  await chat.logIn(ann.name);
  await chat.expectLive();
  await expectOnlyText(page.getByRole('region', { name: 'Activity' }).getByRole('list', { name: 'New' }));
  await expectOnlyText(chat.list);
  await expect.poll(() => page.title()).toContain(kTag);

  await chat.room(kTag).click();
  const message = chat.messages.first();
  for (const part of ['.heading', 'blockquote strong', 'code', 'th', 'td a', 'pre:has(span)', '.room-link'])
    await expectOnlyText(message.locator(part));
  await expectOnlyText(chat.message('A quote'));
  await expectOnlyText(page.locator('.described-link'));
  await expectOnlyText(page.locator('.bar-sub'));
  // Repeat the typing notice until the indicator is seen, because a notice may be lost and the indicator
  // expires.
  await expect(async () => {
    await eve.sendTyping(roomId);
    await expect(page.locator('.composer-typing')).toContainText(kTag, { timeout: 3_500 });
  }).toPass();
  await chat.composer.fill('@eve');
  await expectOnlyText(page.getByRole('listbox'));
  await chat.composer.fill('');
  await message.hover();
  await message.getByRole('button', { name: 'Reply', exact: true }).click();
  await expectOnlyText(page.locator('.composer-context'));
  await expectDialogAfter(page.getByRole('button', { name: 'Pinned messages' }).click());
  await expectDialogAfter(page.getByRole('button', { name: 'Members and details' }).click());
  await expectDialogAfter(message.locator('.names').first().click());
  await expectDialogAfter(page.keyboard.press('Control+k'));

  await message.getByRole('button', { name: /1 reply/ }).click();
  await expectOnlyText(chat.thread.getByRole('article').nth(1));
  await expectOnlyText(chat.thread.locator('.also-to-room'));
  await page.keyboard.press('Control+Shift+F');
  await dialog.getByRole('textbox').fill('needle');
  await page.keyboard.press('Enter');
  await expectOnlyText(dialog.getByRole('listitem').first());

  await page.evaluate(async () => {
    document.hasFocus = () => false;
    await navigator.serviceWorker.ready;
  });
  const notifications = await watchNotifications(page);
  await eve.send(ann.name, `**${kTag}** [the plan](https://x.test)`);
  await expect.poll(notifications).toContain(`${kTag} (${eve.name}): ${kTag} the plan`);
  expect(incidents).toEqual([]);
});
