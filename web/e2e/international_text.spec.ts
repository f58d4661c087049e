// Tests the layout of right-to-left text, combining marks and line breaks from other programs. Also tests
// typing on a phone, copying without navigator.clipboard, and the focus after a message is deleted.
import { devices } from '@playwright/test';

import { expect, test, type ChatPage } from './support/test';

// Returns the largest overlap between a message's text and the `.message-meta` element, which holds the
// message's time and delivery icon.
const overlap_px = (chat: ChatPage, index: number): Promise<number> =>
  chat.messages.nth(index).evaluate((message) => {
    const range = document.createRange();
    range.selectNodeContents(message.querySelector('.body')!);
    const meta = message.querySelector('.message-meta')!.getBoundingClientRect();
    return Math.max(
      0,
      ...[...range.getClientRects()].map((line) =>
        Math.min(line.bottom, meta.bottom) - Math.max(line.top, meta.top) > 4
          ? Math.min(line.right, meta.right) - Math.max(line.left, meta.left)
          : 0,
      ),
    );
  });

test('the time does not overlap the text in either text direction', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const bodies = [
    'שלום, הפגישה בעשר',
    'مرحبا، الاجتماع في العاشرة',
    'سلام',
    'שלום hello שלום',
    'hello שלום',
    'English first\nואז עברית',
    'קודם עברית\nthen English',
    'מילים ארוכות מאוד '.repeat(12).trim(),
    'words and words '.repeat(14).trim(),
    'x'.repeat(300),
    '😀'.repeat(200),
    'right-to-left \u202E gnp.exe',
  ];
  for (const body of bodies) await ben.send(ann.name, body);
  for (const locale of ['en-GB', 'en-US']) {
    const chat = await open({ as: ann, locale, viewport: { width: 360, height: 640 } });
    await chat.visit(`#/with/${ben.name}`);
    await expect(chat.messages.nth(bodies.length - 1)).toBeVisible();
    for (const body of [`תשובה ${locale}`, `an answer ${locale}`]) {
      await chat.send(body);
      await chat.expectCommitted(body);
    }
    for (let index = 0; index < (await chat.messages.count()); ++index)
      expect(await overlap_px(chat, index), `message ${String(index)}, ${locale}`).toBeLessThan(2);
  }
});

test('stacked combining marks stay within their own message', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  for (const body of ['above', 'also above', `R${'\u0301'.repeat(60)}${'\u0323'.repeat(60)}`, 'below'])
    await ben.send(ann.name, body);
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  await expect(chat.message('below')).toBeVisible();
  const marked = chat.messages.nth(2).locator('.bubble');
  await expect(marked).toHaveCSS('overflow', 'clip');
  const pictures = (): Promise<Buffer[]> =>
    Promise.all(
      ['above', 'also above', 'below'].map((body) => chat.message(body).locator('.body').screenshot()),
    );
  await chat.page.mouse.move(0, 0);
  const before = await pictures();
  await marked.evaluate((bubble) => {
    bubble.style.visibility = 'hidden';
  });
  const without = await pictures();
  expect(before.map((picture, index) => picture.equals(without[index]!))).toEqual([true, true, true]);
});

test('line breaks from other programs work in pasted and received text', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.send(ann.name, 'one\vtwo\u2028three\r\nfour');
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  await expect(chat.messages.first().locator('.body')).toHaveText('one\ntwo\nthree\nfour', {
    useInnerText: true,
  });
  await chat.composer.focus();
  await chat.page.keyboard.insertText('Main Street 5\v10115 Berlin');
  await expect(chat.composer).toHaveValue('Main Street 5\n10115 Berlin');
  await chat.composer.press('Enter');
  await chat.expectCommitted('Main Street 5\n10115 Berlin');
  expect((await ann.conversation(ben.name)).at(-1)?.body).toBe('Main Street 5\n10115 Berlin');
});

test('on a phone Return adds a line and the button sends, and no field is small enough for Safari to zoom in', async ({
  open,
  person,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const { defaultBrowserType: _, ...phone } = devices['iPhone 13'];
  const chat = await open({ ...phone });
  const fields = chat.page.locator('input:not([type=checkbox], [type=radio]), textarea');
  const smallest = async (): Promise<number> => {
    await expect(fields).not.toHaveCount(0);
    return fields.evaluateAll((all) =>
      Math.min(...all.map((field) => parseFloat(getComputedStyle(field).fontSize))),
    );
  };
  await expect(chat.loginScreen).toBeVisible();
  expect(await smallest()).toBeGreaterThanOrEqual(16);
  await chat.logIn(ann.name);
  await chat.expectLive();
  await chat.showList();
  await chat.page.getByRole('button', { name: 'Find people' }).first().click();
  await expect(chat.switcher.getByRole('combobox')).toBeVisible();
  expect(await smallest()).toBeGreaterThanOrEqual(16);
  await chat.page.keyboard.press('Escape');
  await chat.visit(`#/with/${ben.name}`);
  await chat.composer.tap();
  await chat.composer.pressSequentially('first');
  await chat.page.keyboard.press('Enter');
  await chat.composer.pressSequentially('second');
  await expect(chat.composer).toHaveValue('first\nsecond');
  await expect(chat.composer).toHaveAttribute('enterkeyhint', 'enter');
  expect(await smallest()).toBeGreaterThanOrEqual(16);
  await chat.page.getByRole('button', { name: 'Send' }).tap();
  await chat.expectCommitted('first\nsecond');
});

test('copying works without navigator.clipboard, as on plain HTTP', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.send(ann.name, 'copy me\nwhole');
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  await chat.page.evaluate(() => {
    Object.defineProperty(Navigator.prototype, 'clipboard', { value: undefined });
  });
  await chat.messages.first().hover();
  await chat.messages.first().getByRole('button', { name: 'Copy text' }).click();
  await chat.composer.press('Control+V');
  await expect(chat.composer).toHaveValue('copy me\nwhole');
});

test('after a message was deleted by keyboard its neighbour has the focus', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  for (const body of ['one', 'two', 'three']) await ben.send(ann.name, body);
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  await expect(chat.messages).toHaveCount(3);
  // Opening a conversation focuses the composer after a delay. Wait for that before focusing a message.
  await expect(chat.composer).toBeFocused();
  const deleteFocused = async (count: number): Promise<void> => {
    await chat.page.locator('article:focus').getByRole('button', { name: 'Delete' }).press('Enter');
    await chat.page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).press('Enter');
    await expect(chat.messages).toHaveCount(count);
  };
  await chat.message('two').focus();
  await deleteFocused(2);
  await expect(chat.message('three')).toBeFocused();
  await deleteFocused(1);
  await expect(chat.message('one')).toBeFocused();
  await deleteFocused(0);
  await expect(chat.log()).toBeFocused();
});
