// Tests that the message list keeps its place while the composer grows and shrinks on a phone.
import { expect, freshName, test } from './support/test';

test.use({ clusterOptions: { nodes: 1, proxied: false } });

const kPhone = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };
const kLongDraft = 'one\ntwo\nthree\nfour\nfive\nsix';

test('a growing composer hides no new message, and does not move older ones', async ({ open, person }) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const name = freshName('busy');
  const roomId = await ben.makeRoom(name, [ann]);
  for (let count = 0; count < 60; ++count) await ann.post(roomId, `message ${String(count)}`);
  const chat = await open({ as: ann, ...kPhone });
  const { page, composer } = chat;
  const log = chat.log();
  // Waits for a frame before it measures, because the list corrects its scroll position just before a paint.
  const distanceFromEnd = (): Promise<number> =>
    log.evaluate(async (list) => {
      await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
      return Math.round(list.scrollHeight - list.clientHeight - list.scrollTop);
    });
  await chat.showList();
  await chat.room(name).tap();
  await expect(chat.message('message 59')).toBeInViewport();
  await composer.tap();

  await test.step('the list stays at its end while text is typed or pasted', async () => {
    await page.keyboard.type('a draft that wraps '.repeat(5));
    expect.soft(await distanceFromEnd(), 'after typing').toBe(0);
    await composer.fill('');
    await page.keyboard.insertText(kLongDraft);
    expect.soft(await distanceFromEnd(), 'after pasting').toBe(0);
    await composer.fill('');
    expect.soft(await distanceFromEnd(), 'after clearing').toBe(0);
  });

  await test.step('a list that is scrolled back stays where it is', async () => {
    await log.evaluate((list) => (list.scrollTop -= 300));
    expect(await distanceFromEnd()).toBeGreaterThanOrEqual(300);
    const before = await chat.offsetOf('message 30');
    await page.keyboard.insertText(kLongDraft);
    expect(await distanceFromEnd()).toBeGreaterThan(400);
    expect(await chat.offsetOf('message 30')).toBe(before);
  });
});
