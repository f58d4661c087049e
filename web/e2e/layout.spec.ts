// Tests of the layout from phones to wide screens, and of zoom, reduced motion and themes.
import type { Page } from '@playwright/test';

import { expect, test } from './support/test';

async function expectNoSidewaysScroll(page: Page, what: string): Promise<void> {
  const width = await page.evaluate(() => ({
    content: document.documentElement.scrollWidth,
    window: window.innerWidth,
  }));
  expect(width.content, what).toBeLessThanOrEqual(width.window);
}

// Expects every visible control to be within the window's width.
async function expectWithinReach(page: Page, what: string): Promise<void> {
  const outside = await page.evaluate(() =>
    [...document.querySelectorAll<HTMLElement>('button, a[href], input, textarea, select, summary')]
      .filter((element) => element.checkVisibility({ visibilityProperty: true }))
      .map((element) => ({
        name: element.getAttribute('aria-label') ?? element.textContent,
        box: element.getBoundingClientRect(),
      }))
      .filter(({ box }) => box.width > 0 && (box.left < -0.5 || box.right > window.innerWidth + 0.5))
      .map(({ name }) => name),
  );
  expect(outside, what).toEqual([]);
}

for (const [what, viewport, scale] of [
  ['on a phone, 360 px wide', { width: 360, height: 640 }, 2],
  ['at 200% zoom', { width: 640, height: 400 }, 2],
  ['on a wide screen', { width: 2560, height: 1300 }, 1],
] as const) {
  test(`the web app works ${what}`, async ({ open, person }) => {
    const [ann, ben] = [await person('ann'), await person('ben')];
    await ben.send(
      ann.name,
      `a long word: ${'Donaudampfschifffahrtsgesellschaft'.repeat(8)} and a long line ${'of words '.repeat(60)}`,
    );
    const chat = await open({ viewport, deviceScaleFactor: scale });
    const { page } = chat;
    const check = async (view: string): Promise<void> => {
      await expectNoSidewaysScroll(page, view);
      await expectWithinReach(page, view);
    };
    await check('the login screen');
    await chat.logIn(ann.name);
    await chat.expectLive();
    await check('the start screen');
    await chat.showList();
    await chat.row(ben.name).click();
    await expect(chat.messages.first()).toBeVisible();
    await check('a conversation');
    await chat.send('short');
    await chat.expectCommitted('short');
    await expect(chat.message('short')).toBeInViewport();
    await expect(chat.composer).toBeInViewport();
    const back = page.getByRole('button', { name: 'Back to conversations' });
    if (await back.isVisible()) await back.click();
    await expect(chat.list).toBeVisible();
    await expect(chat.row(ben.name)).toBeInViewport();
    await check('the list');
    const settings = await chat.openSettings();
    await expect(settings).toBeVisible();
    await check('the settings');
    // Retry, because the lists of devices and sessions move the button when they have loaded.
    await expect(async () => {
      const lastButton = settings.getByRole('button', { name: 'Delete account…' });
      await lastButton.scrollIntoViewIfNeeded();
      await expect(lastButton).toBeInViewport({ timeout: 2_000 });
    }).toPass();
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Help' }).click();
    await expect(page.getByRole('dialog', { name: 'Help' })).toBeVisible();
    await check('the help');
    await page.keyboard.press('Escape');
    await chat.connectionIndicator.click();
    await expect(page.getByRole('complementary', { name: 'Cluster' })).toBeVisible();
    await expect(page.getByRole('complementary', { name: 'Cluster' })).toContainText('is the leader in term');
    await check('the cluster');
    await page.keyboard.press('Escape');
    await expect(chat.list).toBeVisible();
  });
}

test(
  'nothing is animated if the user prefers reduced motion',
  { tag: '@long' },
  async ({ open, person, cluster }) => {
    const [ann, ben] = [await person('ann'), await person('ben')];
    const chat = await open({ as: ann, reducedMotion: 'reduce', node: await cluster.follower() });
    const moving = (): Promise<string[]> =>
      chat.page.evaluate(() =>
        document
          .getAnimations()
          .filter(
            (animation) =>
              animation.playState === 'running' &&
              Number(animation.effect?.getComputedTiming().duration ?? 0) > 50,
          )
          .map((animation) =>
            animation.effect instanceof KeyframeEffect ? (animation.effect.target?.className ?? '') : '',
          ),
      );
    await chat.open(ben.name);
    await chat.send('hello');
    expect(await moving()).toEqual([]);
    await chat.openSettings();
    expect(await moving()).toEqual([]);
    await chat.page.keyboard.press('Escape');
    await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
    await expect(chat.banner).toBeVisible();
    await chat.send('waits');
    expect(await moving()).toEqual([]);
  },
);

test('the theme follows the system until the user chooses one, and the choice persists', async ({
  open,
  person,
}) => {
  const ann = await person('ann');
  const chat = await open({ as: ann, colorScheme: 'dark' });
  const background = (): Promise<string> =>
    chat.page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const dark = await background();
  const settings = await chat.openSettings();
  await settings.getByRole('radio', { name: 'Light' }).check();
  await expect.poll(background).not.toBe(dark);
  await chat.page.reload();
  await chat.expectLive();
  expect(await background()).not.toBe(dark);
  await (await chat.openSettings()).getByRole('radio', { name: 'Dark' }).check();
  await chat.page.emulateMedia({ colorScheme: 'light' });
  await expect.poll(background).toBe(dark);
});

test('on a phone, the offline banner leaves the list and the buttons below it uncovered', async ({
  open,
  cluster,
  consoles,
}) => {
  const chat = await open({ as: await cluster.admin(), viewport: { width: 360, height: 640 } });
  await chat.showList();
  await expect(chat.page.getByRole('button', { name: 'Invite people' }).first()).toBeVisible();
  consoles.wasOffline = true;
  await chat.page.context().setOffline(true);
  await expect(chat.banner).toHaveAttribute('data-connection', 'offline');
  await expect(async () => {
    const [list, banner] = [(await chat.list.boundingBox())!, (await chat.banner.boundingBox())!];
    expect(banner.y).toBeGreaterThanOrEqual(list.y + list.height - 0.5);
  }).toPass();
  await expect(chat.banner).toBeInViewport({ ratio: 0.99 });
});

test("a search result shows a thread's last reply once and in full, although the search pane is narrow", async ({
  open,
  person,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.setProfile('Ben');
  const roomId = await ann.makeRoom(ann.name, [ben]);
  await ben.replyInThread(roomId, await ann.post(roomId, 'Who has the projector?'), 'It is in my office');
  const { page } = await open({ as: ann, viewport: { width: 1100, height: 800 } });
  await page.getByRole('button', { name: 'Search messages' }).click();
  const search = page.getByRole('dialog', { name: 'Search messages' });
  await search.getByRole('textbox').fill('projector');
  await page.keyboard.press('Enter');
  const lastReply = search.locator('.thread-last');
  await expect(lastReply).toHaveText('Ben: It is in my office');
  await expect.poll(() => lastReply.evaluate((text) => text.scrollWidth - text.clientWidth)).toBe(0);
  await expect(search.getByText('It is in my office')).toHaveCount(1);
});

test('the label of the find button is shown in full, and its shortcut only if there is space', async ({
  open,
  person,
}) => {
  const { page } = await open({ as: await person('ann'), viewport: { width: 1600, height: 800 } });
  const button = page.getByRole('button', { name: 'Find people or rooms' });
  const hiddenWidth = (): Promise<number> =>
    button.locator('span').evaluate((label) => label.scrollWidth - label.clientWidth);
  await expect(button.locator('kbd')).toBeVisible();
  // The sidebar has its minimum width in windows of up to about 1150 px, and grows in wider windows.
  for (const width of [1600, 1280, 1240, 1200, 1000]) {
    await page.setViewportSize({ width, height: 800 });
    await expect.poll(hiddenWidth, { message: `in a window of ${String(width)} px` }).toBe(0);
  }
  await expect(button.locator('kbd')).toBeHidden();
  await page.setViewportSize({ width: 320, height: 800 });
  await page.getByRole('link', { name: 'Conversations' }).click();
  await expect.poll(hiddenWidth, { message: 'on a phone' }).toBe(0);
});
