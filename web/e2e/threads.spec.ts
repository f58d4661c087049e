// Tests of threads, of the actions on a message, and of the touch gestures.
import type { Locator, Page } from '@playwright/test';

import { MessageService } from '../src/gen/parley/v1/api_pb';
import { audit } from './support/axe';
import { expect, freshName, test } from './support/test';

test.use({ clusterOptions: { nodes: 1, proxied: false } });

const button = (within: Page | Locator, name: string | RegExp): Locator =>
  within.getByRole('button', { name, exact: true });

test('a thread is started, followed and summarized, and messages are linked, saved and marked unread', async ({
  open,
  person,
}) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const [name, otherName] = [freshName('plans'), freshName('other')];
  const roomId = await ben.makeRoom(name, [ann]);
  await ben.makeRoom(otherName, [ann]);
  const question = await ben.post(roomId, 'When do we ship?');
  const chat = await open({
    as: ann,
    reducedMotion: 'reduce',
    permissions: ['clipboard-read', 'clipboard-write'],
  });
  const { page, thread } = chat;
  const unreadCount = async (): Promise<number | undefined> => (await ann.room(name)).seat?.unreadCount;
  const first = chat.message('When do we ship?').first();
  await chat.room(name).click();
  await expect(chat.log().getByText(/joined$/)).toContainText(ann.name);

  await test.step('reply in the thread, and once also to the room', async () => {
    await first.hover();
    await button(first, 'Reply in thread').click();
    await chat.threadComposer.fill('On Friday');
    await chat.threadComposer.press('Enter');
    await expect(button(thread, 'Unfollow')).toBeVisible();
    await ben.replyInThread(roomId, question, 'Not on a Friday');
    await expect(button(first, /2 replies/)).toContainText('Not on a Friday');
    await thread.getByRole('checkbox', { name: /^Also send to/ }).check();
    await chat.threadComposer.fill('Monday then');
    await chat.threadComposer.press('Enter');
    await chat.expectThreadBodies(['When do we ship?', 'On Friday', 'Not on a Friday', 'Monday then']);
    await chat.expectBodies(['When do we ship?', 'Monday then']);
    expect.soft(await audit(page)).toEqual([]);
    await button(thread, 'Unfollow').click();
    await expect(button(thread, 'Follow')).toBeVisible();
    await expect.poll(() => ann.follows(question)).toBe(false);
    await button(thread, 'Close thread').click();
    await button(chat.log(), /^Replied in a thread/).click();
    await expect(thread.locator('[data-jump-target]')).toContainText('Monday then');
    await button(thread, 'Close thread').click();
  });

  await test.step('save, copy the link, and mark unread', async () => {
    await chat.chooseFromMenu(first, 'Save for later');
    await expect(first).toContainText('Saved');
    await expect.poll(async () => (await ann.preferences()).savedMessageIds).toEqual([question]);
    await chat.chooseFromMenu(first, 'Copy link');
    await expect
      .poll(() => page.evaluate(() => navigator.clipboard.readText()))
      .toBe(`${chat.origin}/#/message/${String(question)}`);
    await chat.chooseFromMenu(first, 'Mark unread');
    await expect(page.locator('.unread-divider + [data-key]')).toContainText('When do we ship?');
    await expect.poll(unreadCount).toBeGreaterThan(0);
  });

  await test.step('a link marks nothing as read, and leads on to the mention', async () => {
    await chat.room(otherName).click();
    await expect(chat.composer).toHaveAccessibleName(`Message to #${otherName}`);
    const messages = Array.from({ length: 90 }, (_, at) => ({
      roomId,
      body: at === 10 ? `@${ann.name} please decide` : `note ${at}`,
    }));
    const { results } = await ben.client(MessageService).sendMessages({ messages });
    const unread = await unreadCount();
    await chat.visit(`#/message/${String(results[80]!.position)}`);
    await expect(chat.message('note 80')).toHaveAttribute('data-jump-target');
    await expect(chat.message('note 80')).toBeInViewport();
    await button(page, /^Jump to Next mention/).click();
    await expect(page.locator('.message-mentions-me')).toBeInViewport();
    await expect.poll(() => ann.unreadActivity()).toEqual([]);
    expect(await unreadCount()).toBe(unread);
    // Scrolling ends the pause in reading. The test scrolls sideways, which leaves the list where it is.
    await chat.message('note 12').hover();
    await page.mouse.wheel(1, 0);
    await expect.poll(unreadCount).toBeLessThan(unread!);
  });

  await test.step('the scroll position and the reply target survive a look elsewhere', async () => {
    await chat.chooseFromMenu(chat.message('note 12'), 'Reply');
    await expect(page.locator('.composer-context')).toContainText('note 12');
    const offset = await chat.offsetOf('note 12');
    await chat.room(otherName).click();
    await expect(page.locator('.composer-context')).toHaveCount(0);
    await chat.room(name).click();
    await expect(page.locator('.composer-context')).toContainText('note 12');
    await expect.poll(() => chat.offsetOf('note 12')).toBe(offset);
  });

  await test.step('jump to a date', async () => {
    await button(page, 'Jump to date').click();
    await page.getByLabel('Date', { exact: true }).fill('2001-02-03');
    await button(page, 'Jump').click();
    await expect(first).toHaveAttribute('data-jump-target');
    await expect(first).toBeInViewport();
  });
});

test('a reply that is deleted for everyone is shown as deleted in an open thread, and after a reload', async ({
  open,
  person,
}) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const name = freshName('plans');
  const roomId = await ben.makeRoom(name, [ann]);
  const question = await ben.post(roomId, 'When do we ship?');
  const reply = await ben.replyInThread(roomId, question, 'Never', true);
  const chat = await open({ as: ann, reducedMotion: 'reduce' });
  await chat.room(name).click();
  await button(chat.log(), /1 reply/).click();
  await chat.expectThreadBodies(['When do we ship?', 'Never']);

  await ben.retract(reply);
  await chat.expectThreadBodies(['When do we ship?', '(message deleted)']);
  await chat.expectBodies(['When do we ship?', '(message deleted)']);

  await chat.page.reload();
  await expect(chat.thread.locator('.message-retracted')).toHaveCount(1);
});

test('on a phone a long press reacts and opens a thread, and a swipe in either direction replies', async ({
  open,
  person,
}) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const name = freshName('phone');
  const roomId = await ben.makeRoom(name, [ann], { topic: 'Runbook: https://example.org/runbook' });
  const [long, hebrew] = ['many words that fill the line '.repeat(5).trim(), 'מה התוכנית?'];
  for (const body of [long, hebrew]) await ben.post(roomId, body);
  const viewport = { width: 390, height: 760 };
  const chat = await open({ as: ann, reducedMotion: 'reduce', viewport, hasTouch: true, isMobile: true });
  const { page } = chat;
  const devtools = await page.context().newCDPSession(page);
  const touch = (type: 'touchStart' | 'touchMove' | 'touchEnd', ...touchPoints: { x: number; y: number }[]) =>
    devtools.send('Input.dispatchTouchEvent', { type, touchPoints });
  const middleOf = async (body: string) => {
    const box = (await chat.message(body).locator('.body').boundingBox())!;
    return { x: viewport.width / 2, y: box.y + box.height / 2 };
  };
  const longPress = async (body: string): Promise<void> => {
    await touch('touchStart', await middleOf(body));
    await expect(chat.menu).toBeVisible();
    await touch('touchEnd');
  };
  // The events are sent together, so that a slow test process cannot turn the swipe into a long press.
  const swipe = async (body: string, distance: number): Promise<void> => {
    const { x, y } = await middleOf(body);
    await Promise.all([
      touch('touchStart', { x, y }),
      ...[0.3, 0.6, 1].map((part) => touch('touchMove', { x: x + part * distance, y })),
      touch('touchEnd'),
    ]);
  };
  await chat.showList();
  await chat.room(name).tap();
  await expect(page.getByRole('link', { name: 'https://example.org/runbook' })).toBeInViewport({ ratio: 1 });
  await chat.expectBodies([long, hebrew]);
  expect((await chat.message(long).locator('.body').boundingBox())!.width).toBeGreaterThan(310);

  await longPress(long);
  await button(chat.menu, '🎉').tap();
  await expect(button(chat.message(long), /^🎉 1/)).toHaveAttribute('aria-pressed', 'true');

  await swipe(long, 100);
  await expect(page.locator('.composer-context')).toContainText('many words');
  await swipe(hebrew, -100);
  await expect(page.locator('.composer-context')).toContainText(hebrew);

  await longPress(hebrew);
  await button(chat.menu, 'Reply in thread').tap();
  await chat.expectThreadBodies([hebrew]);
  expect((await chat.thread.boundingBox())!.width).toBe(viewport.width);
  await button(page, 'Close thread').tap();
  await button(page, 'Conversation options').tap();
  await button(page, 'Cluster').tap();
  await expect(page.getByRole('complementary', { name: 'Cluster' })).toBeVisible();
});
