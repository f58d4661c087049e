// Tests of rooms: setting up a team, message actions, search, and failover.
import type { Locator, Page } from '@playwright/test';

import { AccountService, MessageService } from '../src/gen/parley/v1/api_pb';
import { holdCalls } from './support/actions';
import { Api } from './support/api';
import { audit } from './support/axe';
import { ChatPage } from './support/chat_page';
import { kDarkPhone, kReducedMotion } from './support/devices';
import { expect, test } from './support/test';

test.use({ clusterOptions: { nodes: 3, proxied: true } });

const button = (within: Page | Locator, name: string | RegExp): Locator =>
  within.getByRole('button', { name, exact: true }).last();
const dialog = ({ page }: ChatPage): Locator => page.getByRole('dialog').last();
const saying = (chat: ChatPage, text: string): Locator =>
  chat.messages.filter({ has: chat.page.locator('.body', { hasText: text }) });

async function expectAccessible(chat: ChatPage): Promise<void> {
  expect.soft(await audit(chat.page)).toEqual([]);
}

async function fromMenu(chat: ChatPage, text: string, item: string): Promise<void> {
  await button(saying(chat, text), 'More').click();
  await button(dialog(chat), item).click();
}

test('a team sets up display names, a room and its members, and gets mentions and unread counts', async ({
  open,
  cluster,
}) => {
  const register = (name: string): Promise<Api> => Api.register(cluster.origin(1), name);
  // Register Dana before Ben, so that the test fails if mention suggestions are sorted by id instead of name.
  const [anna, dana, ben] = [await register('anna'), await register('dana'), await register('ben')];
  await dana.setProfile('דנה לוי', 'עיצוב, ימים א–ה');
  const [annas, bens] = await Promise.all([
    open({ as: anna, ...kReducedMotion }),
    open({ as: ben, node: 2, ...kDarkPhone }),
  ]);
  await bens.showList();
  const { page } = annas;
  await button(page, 'Add your name').click();
  await page.getByLabel('Display name').fill('Anna Schmidt');
  await page.keyboard.press('Enter');
  await button(page, 'Create a room').click();
  await page.getByLabel('Room name').fill('Küche / 2');
  await page.keyboard.press('Enter');
  await button(page, 'Add people').click();
  await dialog(annas).getByRole('checkbox', { name: 'ben' }).check();
  await dialog(annas).getByRole('textbox').fill('לוי');
  await expect(dialog(annas).getByRole('listitem')).toHaveText([/dana/, /ben/]);
  await dialog(annas).getByRole('checkbox', { name: 'dana' }).check();
  await expectAccessible(annas);
  await button(page, 'Add 2 people').click();
  await expect(dialog(annas)).toHaveCount(0);

  await annas.send('Welcome');
  await annas.composer.fill('Coffee, @');
  await expect(page.getByRole('option')).toHaveText([/ben/, /dana/, /all/, /here/]);
  await expectAccessible(annas);
  await page.keyboard.press('Enter');
  await expect(annas.composer).toHaveValue('Coffee, @ben ');
  await page.keyboard.press('Enter');
  await expect(bens.room('Küche / 2')).toHaveAccessibleName(/1 mention 2 unread$/);
  // The tab's title counts only the mention, not the other unread message.
  await expect(bens.page).toHaveTitle('(1) Parley');
  await bens.room('Küche / 2').tap();
  await expect(saying(bens, 'Welcome')).toContainText('Anna Schmidt anna');
  await expect(bens.page.locator('.message-mentions-me .mention')).toHaveText('@ben');
  await expect.poll(async () => (await ben.room('Küche / 2')).seat?.unreadCount).toBe(0);
  await fromMenu(annas, 'Coffee', 'Read by');
  await expect(dialog(annas)).toContainText('ben');
  await page.keyboard.press('Escape');

  await bens.composer.fill('a draft');
  await expect
    .poll(
      async () =>
        (await anna.client(AccountService).getProfiles({ accountIds: [ben.id] })).profiles[0]?.online,
    )
    .toBe(true);
  await button(page, 'Members and details').click();
  await page.getByLabel('Room name').fill('kitchen');
  await test.step('text that is typed during a save is kept', async () => {
    const release = await holdCalls(page, 'UpdateRoom');
    await button(page, 'Save changes').click();
    await page.getByLabel('Topic').fill('Coffee and cake');
    release();
    await expect(dialog(annas)).toHaveAccessibleName(/kitchen/);
    await expect(page.getByLabel('Topic')).toHaveValue('Coffee and cake');
    await button(page, 'Save changes').click();
    await expect(button(page, 'Save changes')).toBeDisabled();
    await expect(dialog(annas).getByText('Coffee and cake')).toBeVisible();
  });
  await button(page, /^ben Online/).click();
  await expectAccessible(annas);
  await button(page, 'Remove from room').click();
  await expect(button(dialog(annas), /^ben/)).toHaveCount(0);
  await expect(bens.page.getByText("You're not in this room")).toBeVisible();
  await button(bens.page, 'Back to conversations').tap();
  await button(bens.page, 'Browse').tap();
  await button(bens.page, 'Join kitchen').tap();
  await expect(bens.composer).toHaveValue('a draft');
  await button(dialog(annas), /^ben/).click();
  await button(page, 'Make owner').click();
  await page.getByLabel('Mute').click();
  await expect(annas.page.locator('.row-quiet')).toContainText('muted');
  await button(bens.page, 'Members and details').tap();
  await button(bens.page, 'Archive').tap();
  await expect(page.getByText('This room is archived.')).toBeVisible();
  await button(page, 'Leave room').click();
  await button(page, 'Leave').click();
  await expect(page.getByText("You haven't joined any rooms yet.")).toBeVisible();
});

test('messages can be replied to, edited, reacted to, pinned, found and deleted', async ({
  open,
  person,
}) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const roomId = await ann.makeRoom('plans', [ben]);
  await ann.post(roomId, 'שלום לכולם, מה התוכנית?');
  const cafe = await ann.post(roomId, 'The Café opens in May');
  await ann
    .client(MessageService)
    .sendMessages({ messages: Array.from({ length: 200 }, (_, at) => ({ roomId, body: `note ${at}` })) });
  await ann.send(ben.name, 'Lunch at one?');
  const [anns, bens] = await Promise.all([
    open({ as: ann, ...kReducedMotion }),
    open({ as: ben, node: 2, ...kDarkPhone }),
  ]);
  const { page } = anns;
  await anns.row(ben.name).click();
  await bens.showList();
  await bens.row(ann.name).tap();
  await saying(bens, 'Lunch').locator('.body').tap();
  await button(bens.page, 'More').tap();
  await expect(dialog(bens)).toBeVisible();
  await expectAccessible(bens);
  await button(dialog(bens), 'Reply').tap();
  await expect(bens.composer).toBeFocused();
  await bens.composer.fill('בשמחה, נתראה שם!');
  await button(bens.page, 'Send').tap();
  await anns.expectCommitted('Lunch at one?');
  await anns.composer.press('ArrowUp');
  await anns.send('Lunch at two?');
  await expect(button(bens.page, /^In reply to/)).toContainText('Lunch at two?');
  await button(saying(anns, 'בשמחה'), 'React').press('Enter');
  await dialog(anns).getByRole('textbox').fill('🦉');
  await page.keyboard.press('Enter');
  await button(bens.page, /^🦉 1/).tap();
  await button(page, /^🦉 2/).click();
  await expect(button(bens.page, `🦉 1: ${ben.name}`)).toHaveAttribute('aria-pressed', 'true');
  await expectAccessible(bens);
  await button(bens.page, 'Edited').tap();
  await expect(dialog(bens)).toContainText('Lunch at one?');
  await fromMenu(anns, 'Lunch', 'Delete for everyone');
  await button(dialog(anns), 'Delete').click();
  await expect(bens.page.locator('.log')).not.toContainText('Lunch');

  await page.keyboard.press('Control+Shift+F');
  await dialog(anns).getByRole('textbox').fill('cafe in:plans');
  await page.keyboard.press('Enter');
  await expect(dialog(anns).locator('mark')).toHaveText('Café');
  await expectAccessible(anns);
  await button(page, /opens in May.*note 0/).click();
  await expect(saying(anns, 'Café')).toBeFocused();
  await fromMenu(anns, 'Café', 'Pin');
  await expect(saying(anns, 'Café')).toContainText('Pinned');
  await button(saying(anns, 'Café'), 'Reply').click();
  await anns.send('June, now');
  await expect(saying(anns, 'June')).toBeInViewport();
  await button(page, /^In reply to/).click();
  await expect(saying(anns, 'Café')).toBeInViewport();
  await page.keyboard.press('Escape');
  await expect(saying(anns, 'June')).toBeInViewport();
  await button(page.getByRole('dialog', { name: 'Search messages' }), 'Close').click();
  await button(page, 'Pinned messages').click();
  await button(dialog(anns), /Café/).click();
  await expect(saying(anns, 'Café')).toBeInViewport();

  await test.step('pins, search results and saved messages follow an edit or a deletion while they are open', async () => {
    const search = page.getByRole('dialog', { name: 'Search messages' });
    const pins = page.getByRole('dialog', { name: 'Pinned messages' });
    const saved = page.getByRole('region', { name: 'Saved' });
    await fromMenu(anns, 'opens in May', 'Save for later');
    await button(page, 'Pinned messages').click();
    await expect(pins).toContainText('opens in May');
    await ann.edit(cafe, 'The Café opens in July');
    await expect(pins).toContainText('opens in July');
    await button(pins, 'Close').click();
    await anns.list.getByRole('link', { name: 'Saved' }).click();
    await page.keyboard.press('Control+Shift+F');
    for (const list of [saved, search]) await expect(list).toContainText('opens in July');
    await ann.retract(cafe);
    await expect(saved).toContainText('(message deleted)');
    await expect(search).toContainText('No results.');
  });
});

test('a reply in a room arrives once despite a lost response and a reload, and two tabs survive a failover', async ({
  open,
  person,
  cluster,
}) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const roomId = await ben.makeRoom('night', [ann]);
  const question = await ben.post(roomId, 'Who is on call?');
  const node = await cluster.leader();
  const other = await cluster.follower([node]);
  const chat = await open({ as: ann, node, ...kReducedMotion });
  await chat.page.keyboard.press('Control+k');
  await chat.switcher.getByRole('combobox').fill('#nig');
  await chat.page.keyboard.press('Enter');
  await button(chat.page, 'Reply').click();
  const lost = cluster.loseOneReply('POST /parley.v1.MessageService/SendMessage');
  await chat.send('I am');
  await button(chat.messages.first(), 'Reply').click();
  await chat.send('Until six');
  await expect(chat.message('Until six')).toHaveCount(1);
  await lost.answered;
  cluster.wasFaulty = true;
  await chat.page.reload();
  const second = new ChatPage(await chat.page.context().newPage(), chat.origin);
  await second.visit('#/room/Night');
  await second.expectCommitted('Until six');
  await cluster.kill(node);
  const survivor = ben.at(cluster.origin(other));
  await survivor.post(roomId, 'A node is down');
  await second.send('Seen');
  await second.expectCommitted('Seen');
  for (const tab of [chat, second])
    await tab.expectBodies(['Who is on call?', 'I am', 'Until six', 'A node is down', 'Seen']);
  const { messages } = await survivor.client(MessageService).listMessages({ conversationId: roomId });
  expect(messages.map(({ details }) => details?.replyTo?.messageId)).toEqual([
    undefined,
    question,
    question,
    undefined,
    undefined,
  ]);
});
