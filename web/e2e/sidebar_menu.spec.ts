// Tests the context menu of the conversations in the sidebar.
import { expect, test } from './support/test';

test.use({ clusterOptions: { nodes: 1, proxied: false } });

test('the context menu mutes a conversation and marks it as read', async ({ open, person }) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const roomId = await ben.makeRoom('lunch', [ann]);
  await ben.post(roomId, `@${ann.name} tacos?`);
  await ben.replyInThread(roomId, await ann.post(roomId, 'Where?'), 'Downstairs');
  await ben.post(roomId, 'Anyone?');
  const chat = await open({ as: ann });
  const { page } = chat;
  const room = chat.room('lunch');
  const menu = page.getByRole('dialog', { name: 'Conversation', exact: true });
  const choose = (name: string) => menu.getByRole('button', { name, exact: true }).click({ timeout: 10_000 });
  await expect(room).toHaveAccessibleName('# lunch 2 mentions 2 unread');
  const activity = chat.list.getByRole('link', { name: /^Activity/ });
  await expect(activity).toHaveAccessibleName('Activity 2 new');

  await test.step('with a right click', async () => {
    await room.click({ button: 'right' });
    await choose('Mute, except for mentions');
    await expect(room).toHaveAccessibleName('# lunch (muted) 2 mentions');
    await room.click({ button: 'right' });
    await choose('Mute completely');
    await expect(room).toHaveAccessibleName('# lunch silenced');
    await expect(room).not.toHaveClass(/row-unread/);
    await expect(activity).toHaveAccessibleName('Activity');
    await expect(page.getByRole('region', { name: 'Activity' })).toContainText('tacos?');
  });

  await test.step('with the menu key', async () => {
    await room.press('ContextMenu');
    await choose('Notification settings');
    await expect(page.getByRole('radio', { name: 'Nothing' })).toBeChecked();
    await expect(page.getByRole('checkbox', { name: 'Mute' })).toHaveCount(0);
    await page.keyboard.press('Escape');
    await expect(room).toBeFocused();
    await room.press('ContextMenu');
    await choose('Unmute');
    await expect(room).toHaveAccessibleName('# lunch 2 mentions 2 unread');
    await room.press('ContextMenu');
    await choose('Mark as read');
    await expect(room).toHaveAccessibleName('# lunch');
    expect(await ann.unreadActivity()).toEqual([]);
  });

  await test.step('with the "more" button', async () => {
    const more = chat.list.getByRole('listitem').filter({ hasText: 'lunch' }).getByRole('button');
    await chat.list.getByRole('link', { name: 'Saved' }).click();
    await expect(more).toHaveCSS('opacity', '0');
    await room.hover();
    await expect(more).toHaveCSS('opacity', '1');
    await more.click();
    await choose('Add to favorites');
    await expect(page.locator('[data-section=favorites]')).toContainText('lunch');
    await page.mouse.move(800, 400);
    await room.press('Tab');
    await expect(more).toHaveCSS('opacity', '1');
    await page.keyboard.press('Enter');
    await expect(menu).toContainText('Remove from favorites');
    await page.keyboard.press('Escape');
    await expect(more).toBeFocused();
  });
});

test('a long press opens the menu and not the conversation', async ({ open, person }) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  await ben.send(ann.name, 'Got a minute?');
  const chat = await open({ as: ann, hasTouch: true });
  const menu = chat.page.getByRole('dialog', { name: 'Conversation', exact: true });
  const devtools = await chat.page.context().newCDPSession(chat.page);
  const box = (await chat.row(ben.name).boundingBox())!;
  const touchPoints = [{ x: box.x + box.width / 2, y: box.y + box.height / 2 }];
  await devtools.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints });
  await expect(menu).toBeVisible();
  await devtools.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  await menu.getByRole('button', { name: 'Mark as read' }).click();
  await expect.poll(() => ann.unread()).toBe(0);
  await expect(chat.log()).toHaveCount(0);
});
