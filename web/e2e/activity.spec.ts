// Follows a user who returns to many unread messages, and who uses Activity, the sidebar, the notification
// preferences and search.
import type { Locator } from '@playwright/test';

import { NotificationLevel } from '../src/gen/parley/v1/api_pb';
import { kPassword } from './support/api';
import { expect, test } from './support/test';

test.use({ clusterOptions: { nodes: 1, proxied: false } });

test('a returning reader finds what is meant for them, and arranges the sidebar', async ({
  open,
  person,
  consoles,
}) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const rooms = await Promise.all(Array.from({ length: 30 }, (_, at) => ben.makeRoom(`r${at + 10}`, [ann])));
  const [plans, noise] = [await ben.makeRoom('the "plans"', [ann]), rooms[5]!];
  const question = await ann.post(plans, 'Who books the hall?');
  await ben.replyInThread(plans, question, 'I can do that');
  const mention = await ben.post(plans, `@${ann.name} the budget is due`);
  await ben.post(noise, 'A budget for cake');
  await ben.send(ann.name, 'Got a minute?');

  const chat = await open({ as: ann, reducedMotion: 'reduce' });
  const { page, list } = chat;
  const activity = page.getByRole('region', { name: 'Activity' });
  const entries = activity.getByRole('listitem');
  const press = (name: string | RegExp): Promise<void> => page.getByRole('button', { name }).click();
  const section = (name: string): Locator => list.locator(`[data-section=${name}]`).getByRole('link');
  const toActivity = (): Promise<void> => list.getByRole('link', { name: /^Activity/ }).click();

  await test.step('the start screen, the title and the icon leave out other chatter', async () => {
    await expect(entries).toHaveText([/Got a minute/, /Mention in.*budget is due/, /Thread in.*1 new/]);
    await expect(page).toHaveTitle('(3) Parley');
    await expect(page.locator('link[rel=icon]')).toHaveAttribute('href', /%3E3%3C/);
    await activity.getByRole('radio', { name: 'Threads' }).check();
    await expect(entries).toHaveText([/Who books the hall/]);
    await activity.getByRole('radio', { name: 'Unread' }).check();
  });

  await test.step('one click reaches each message and marks its entry as read', async () => {
    await press(/budget is due/);
    await expect(chat.messages.filter({ hasText: 'budget is due' })).toBeInViewport();
    await expect(page).toHaveTitle('(2) Parley');
    await page.goBack();
    await press(/Thread in/);
    await expect(page.getByRole('region', { name: 'Thread' })).toContainText('I can do that');
    await expect(page).toHaveTitle('(1) Parley');
    await toActivity();
    await press(/Got a minute/);
    await expect(page).toHaveTitle('Parley');
    await expect(page.locator('link[rel=icon]')).not.toHaveAttribute('href', /%3Ctext/);
    await toActivity();
    await ben.post(plans, 'Which hall?', question);
    await expect(entries).toHaveText([/Reply to you/]);
    await press('Mark all as read');
    await expect(activity).toContainText("You're all caught up");
    expect(await ann.unreadActivity()).toEqual([]);
  });

  await test.step('an unread conversation comes into sight, or is pointed out', async () => {
    await ben.send(ann.name, 'Still there?');
    await expect(section('unread').first()).toContainText('Still there?');
    await expect(chat.row(ben.name)).toBeInViewport();
    await chat.room('r39').scrollIntoViewIfNeeded();
    await press(/unread above$/);
    await expect(chat.row(ben.name)).toBeInViewport();
  });

  await test.step('drafts, favorites, levels, quiet hours and collapsed sections are remembered', async () => {
    await chat.visit('#/room/r15');
    await chat.composer.fill('half a thought');
    await press('Add to favorites');
    await press('Notifications: Mentions');
    await page.getByRole('radio', { name: 'Nothing' }).check();
    await expect(chat.room('r15')).toHaveAccessibleName(/silenced/);
    await page.keyboard.press('Escape');
    const settings = await chat.openSettings();
    await settings.getByLabel('Quiet hours').check();
    await settings.getByLabel('Until').fill('06:30');
    await press('Save hours');
    await expect
      .poll(() => ann.preferences())
      .toMatchObject({
        quietHours: { startMinute: 22 * 60, endMinute: 6 * 60 + 30 },
        conversations: [{ conversationId: noise, favorite: true, level: NotificationLevel.NOTHING }],
      });
    await page.keyboard.press('Escape');
    await toActivity();
    await list.getByRole('button', { name: 'Rooms', exact: true }).click();
    await page.reload();
    await expect(section('favorites')).toHaveAccessibleName(/r15 draft silenced/);
    await expect(section('rooms')).toHaveCount(0);
    await ben.post(rooms[20]!, 'News');
    await expect(chat.room('r30')).toBeInViewport();
  });

  await test.step('a link to a message survives the login, and the message can be saved', async () => {
    consoles.expectRefusal(401); // The settings dialog's calls that are still in flight at the logout are refused.
    await (await chat.openSettings()).getByRole('button', { name: 'Log out' }).click();
    await expect(chat.loginScreen).toBeVisible();
    // One frame after the login screen appears, the app resets the title and the URL. That reset would
    // discard a link that was opened too early, so wait for the title to change.
    await expect(page).toHaveTitle('Parley');
    await chat.visit(`#/message/${String(mention)}`);
    await page.reload();
    await chat.logIn(ann.name, kPassword);
    const message = chat.messages.filter({ hasText: 'budget is due' });
    await message.hover();
    await message.getByRole('button', { name: 'More' }).click();
    await press('Save for later');
    await list.getByRole('link', { name: 'Saved' }).click();
    await expect(page.getByRole('region', { name: 'Saved' }).getByRole('listitem')).toHaveText([
      /budget is due/,
    ]);
  });

  await test.step('the search stays open beside its hits, and can be limited to any room', async () => {
    await press('Search messages');
    const search = page.getByRole('dialog', { name: 'Search messages' });
    await search.getByRole('textbox').fill('budget');
    await page.keyboard.press('Enter');
    await expect(search.locator('mark')).toHaveCount(2);
    await search.getByRole('listitem').filter({ hasText: 'plans' }).click();
    await press('Only in #the "plans"');
    await expect(search.getByRole('listitem')).toHaveText([/budget is due/]);
    consoles.expectRefusal(404);
    await chat.visit('#/message/1');
    await expect(page.getByText('The message was deleted, or')).toBeVisible();
  });
});
