// Follows an admin and an invited user from the invitation to the audit log.
import type { Locator, Page } from '@playwright/test';

import { holdCalls } from './support/actions';
import { Api } from './support/api';
import { audit } from './support/axe';
import { expect, test } from './support/test';

// This test has its own cluster, because it restricts registration.
test.use({ clusterOptions: { nodes: 1, proxied: false } });

const press = (within: Page | Locator, name: string): Promise<void> =>
  within.getByRole('button', { name, exact: true }).first().click();
const choose = (within: Locator, name: string): Promise<void> =>
  within.getByRole('radio', { name, exact: true }).click();

test('an admin invites a user, resets the password, disables the account, and sees it all in the audit log', async ({
  open,
  cluster,
  consoles,
}) => {
  for (const status of [401, 403, 404] as const) consoles.expectRefusal(status);
  const boss = await cluster.admin();
  const { page } = await open({ as: boss, permissions: ['clipboard-read', 'clipboard-write'] });
  const manage = page.getByRole('dialog', { name: 'Manage this chat' });
  const copied = async (): Promise<string> => {
    await press(manage, 'Copy link');
    await expect(manage).toContainText('Copied.');
    expect(await audit(page)).toEqual([]);
    return page.evaluate(() => navigator.clipboard.readText());
  };
  await press(page, 'Invite people');
  await test.step('a policy that is chosen while another is being saved takes effect', async () => {
    const release = await holdCalls(page, 'SetRegistration');
    await choose(manage, 'No one');
    await page.keyboard.press('ArrowLeft');
    release();
    await expect(manage).toContainText('only with an invitation link');
  });

  await test.step('two links are revoked in quick succession, and a double click counts once', async () => {
    const revoke = manage.getByRole('button', { name: 'Revoke' });
    for (const count of [1, 2]) {
      await press(manage, 'Create link');
      await expect(revoke).toHaveCount(count);
    }
    const release = await holdCalls(page, 'RevokeLink');
    await revoke.first().dblclick();
    await revoke.last().click();
    release();
    await expect(manage).toContainText('No active links.');
  });
  await press(manage, 'Create link');
  const invitation = await copied();

  const guest = await open();
  const loginScreen = guest.page.getByRole('main');
  await test.step('an invitation is pasted into an open tab', async () => {
    await press(loginScreen, 'Forgot your password?');
    await expect(loginScreen).toContainText(/for an invitation link.*for a password reset link/);
    await guest.page.goto(invitation);
    await expect(loginScreen).toContainText(`${boss.name} invited you`);
    await guest.fillLoginForm('li.wei', 'soon to be forgotten');
    await press(loginScreen, 'Create account');
    await guest.expectLive();
    await expect(guest.page).toHaveURL(/#\/$/);
  });

  await test.step('other sessions are ended', async () => {
    const elsewhere = await Api.logIn(cluster.origin(1), 'li.wei', 'soon to be forgotten');
    for (let count = 0; count < 2; ++count)
      await Api.logIn(cluster.origin(1), 'li.wei', 'soon to be forgotten');
    const settings = await guest.openSettings();
    const release = await holdCalls(guest.page, 'EndSessions');
    for (const row of [0, 1]) await settings.getByRole('button', { name: 'End session' }).nth(row).click();
    release();
    await expect(settings.getByRole('listitem')).toHaveCount(2);
    await press(settings, 'End all other sessions');
    await expect(settings.getByRole('listitem')).toHaveText([/on Linux.*This device/]);
    await expect(elsewhere.unread()).rejects.toThrow('unauthenticated');
    await expect(guest.page.getByText('Invite people')).toHaveCount(0);
  });

  await test.step('a password link is opened while logged in', async () => {
    await choose(manage, 'People');
    await manage.getByLabel('Search people').fill('Li Wei');
    await expect(manage.getByRole('listitem')).toHaveText(['li.wei']);
    await press(manage, 'li.wei');
    await press(manage, 'Create reset link');
    await guest.page.goto(await copied());
    await press(guest.page, 'Log out and continue');
    await expect(loginScreen).toContainText('For li.wei.');
    await guest.page.reload();
    await loginScreen.getByLabel('New password').fill('one to be remembered');
    expect(await audit(guest.page)).toEqual([]);
    await press(loginScreen, 'Save and log in');
    await guest.expectLive();
    await expect(guest.page).toHaveURL(/#\/$/);
  });

  await test.step('a disabled account cannot log in, and a used link is rejected', async () => {
    await press(manage, 'Disable…');
    await press(page, 'Disable');
    await guest.logIn('li.wei', 'one to be remembered');
    await expect(loginScreen.getByRole('alert')).toContainText('disabled');
    await guest.page.goto(invitation);
    await expect(loginScreen.locator('.notice')).toContainText('link');
    await expect(guest.page).toHaveURL(/#\/$/);
  });

  await press(manage, 'Enable');
  await press(manage, 'Make admin…');
  await press(page, 'Make admin');
  await expect(manage.getByRole('button', { name: 'li.wei Admin' })).toBeVisible();
  await choose(manage, 'Audit log');
  await expect(manage).toContainText(/li\.wei created an account with link \d+\./);
  await manage.getByLabel('Admin actions only').check();
  await expect(manage.getByRole('listitem')).toHaveText([
    /made li.wei an admin/,
    /made li.wei a member/,
    /disabled li.wei's account/,
    /reset link for li.wei/,
    /an invitation/,
    /revoked link/,
    /revoked link/,
    /an invitation/,
    /an invitation/,
    /to invited people/,
    /closed registration/,
  ]);
});
