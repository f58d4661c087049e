// Tests with more unread messages than fit on the screen.
import { expect, freshName, test } from './support/test';

const kUnread = 80;
const unread = Array.from({ length: kUnread }, (_, index) => `unread ${String(index + 1)}`);

test('a conversation opens at the first of 80 unread messages, and can jump to the newest and back', async ({
  open,
  person,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  for (const body of ['read long ago', 'read yesterday']) await ben.send(ann.name, body);
  await ann.markRead((await ann.conversation(ben.name)).map((message) => message.id));
  for (const body of unread) await ben.send(ann.name, body);
  const chat = await open({ as: ann });
  const line = chat.page.getByRole('separator', { name: 'New messages' });
  const newest = chat.page.getByRole('button', { name: /New messages|Newest/ });
  const firstUnread = chat.page.getByRole('button', { name: 'First unread' });

  await chat.open(ben.name);
  await expect(line).toBeInViewport();
  await expect(chat.message('unread 1')).toBeInViewport();
  await expect(chat.message('read yesterday')).toBeInViewport();
  expect(await chat.offsetOf('unread 1')).toBeGreaterThan(await chat.offsetOf('read yesterday'));
  await expect(chat.message('unread 80')).not.toBeInViewport();
  await expect(firstUnread).toHaveCount(0);

  // Only the messages that were on screen are marked as read.
  await expect.poll(() => ann.unread()).toBeLessThan(kUnread);
  const left = await ann.unread();
  expect(left).toBeGreaterThan(30);
  await newest.click();
  await expect(chat.message('unread 80')).toBeInViewport();
  await expect(newest).toHaveCount(0);
  await expect.poll(() => ann.unread()).toBeLessThan(left);
  expect(await ann.unread()).toBeGreaterThan(0);

  const firstUnreadBody = async () =>
    (await ann.conversation(ben.name)).find((message) => !message.read)?.body ?? '';
  const next = await firstUnreadBody();
  await firstUnread.click();
  await expect(line).toBeInViewport();
  await expect(chat.message(next)).toBeInViewport();
  await expect(firstUnread).toHaveCount(0);
  await expect.poll(firstUnreadBody).not.toBe(next);

  // Scrolling to the end marks all the others as read.
  await chat.pageDownToEnd();
  await expect.poll(() => ann.unread()).toBe(0);
  await expect(firstUnread).toHaveCount(0);
  await expect(chat.page).toHaveTitle('Parley');
});

test('"Mark all as read" clears all unread messages', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  for (const body of unread) await ben.send(ann.name, body);
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  await chat.page.getByRole('button', { name: 'New messages' }).click();
  await chat.page.getByRole('button', { name: 'Mark all as read' }).click();
  await expect(chat.page.getByRole('button', { name: 'First unread' })).toHaveCount(0);
  await expect(chat.message('unread 80')).toBeInViewport();
  await expect.poll(() => ann.unread()).toBe(0);
});

test('a conversation opened by its URL also starts at its first unread message', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.sendMany(
    ann.name,
    Array.from({ length: 400 }, (_, index) => `line ${String(index)}`),
  );
  const chat = await open({ as: ann });
  const first = (await ann.conversation(ben.name))[0]?.body ?? '';
  await chat.visit(`#/with/${ben.name}`);
  await expect(chat.message(first)).toBeInViewport();
  await expect(chat.page.getByRole('separator', { name: 'New messages' })).toBeInViewport();
  await expect(chat.page.getByRole('button', { name: /New messages/ })).toBeVisible();
});

test('a link marks nothing as read, and messages that were read just before leaving stay read', async ({
  open,
  person,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const name = freshName('room');
  const roomId = await ben.makeRoom(name, [ann]);
  const mention = await ben.post(roomId, `@${ann.name} urgent`);
  const chat = await open({ as: ann });
  const stored = async () => [(await ann.room(name)).seat?.unreadCount, (await ann.unreadActivity()).length];
  await chat.visit(`#/message/${String(mention)}`);
  await expect(chat.messages.first()).toBeInViewport();
  await ben.post(roomId, 'one');
  await expect(chat.message('one')).toBeInViewport();
  expect(await stored()).toEqual([2, 1]);
  await chat.send('seen');
  await expect.poll(stored).toEqual([0, 0]);

  // Ann sees the next message only when her tab gets the focus again. The app leaves a few seconds between
  // two writes of her read position, so the server may not show at once that she has seen the message. Check
  // the unread count in the tab's title instead, which changes immediately.
  await chat.page.evaluate(() => (document.hasFocus = () => false));
  await ben.post(roomId, `@${ann.name} two`);
  await expect(chat.page).toHaveTitle(/^\(1\)/);
  await chat.page.evaluate(() => {
    document.hasFocus = () => true;
    dispatchEvent(new Event('focus'));
  });
  await expect(chat.page).not.toHaveTitle(/^\(1\)/);
  await chat.page.goto('about:blank');
  await expect.poll(stored).toEqual([0, 0]);
});
