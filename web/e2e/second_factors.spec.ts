// Tests of authenticator apps, recovery codes and passkeys, and of the command-line client's login through the browser.
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import type { Page } from '@playwright/test';

import { kParleyd } from '../e2e-node/node_process';
import { totpCode } from '../e2e-node/totp';
import { AdminService, LoginService } from '../src/gen/parley/v1/on_demand_pb';
import { choose, expectAccessible, fill, holdCalls, managePerson, press } from './support/actions';
import { addAuthenticator, logInWithSso, test } from './support/login_test';
import { expect, freshName } from './support/test';
import { until } from './support/wait';

async function verify(page: Page, code: string, label = 'Code from the app'): Promise<void> {
  await fill(page, label, code);
  await press(page, 'Verify');
}

// Returns the secret in the QR code on the screen.
async function scanQrCode(page: Page): Promise<string> {
  const path = test.info().outputPath('qr.png');
  const picture = page.getByRole('img', { name: 'QR code' });
  await expectAccessible(picture);
  await picture.screenshot({ path });
  const uri = execFileSync('zbarimg', ['--quiet', '--raw', '--nodbus', path], { encoding: 'utf8' });
  return new URL(uri).searchParams.get('secret')!;
}

const codeList = (page: Page) => page.getByRole('list', { name: 'Recovery codes' }).getByRole('listitem');

async function saveRecoveryCodes(page: Page): Promise<string[]> {
  await expect(codeList(page)).toHaveCount(10);
  const codes = await codeList(page).allTextContents();
  await press(page, "I've saved my codes");
  return codes;
}

// Tries each way to dismiss a dialog. Escape is pressed repeatedly, because browsers let a page cancel the closing of a
// dialog only once in a row.
async function expectCodesStayOpen(page: Page): Promise<void> {
  await expect(codeList(page)).toHaveCount(10);
  const dialog = page.getByRole('dialog').last();
  await page.mouse.click(1, 1);
  for (let count = 0; count < 3; ++count) await page.keyboard.press('Escape');
  await expect(dialog.getByRole('alert')).toContainText('Save your codes first');
  await page.keyboard.press('Control+k');
  await press(dialog, 'Close');
  await dialog.evaluate((element: HTMLDialogElement) => element.close()); // As a repeated Back gesture does.
  await expect(codeList(page).first()).toBeVisible();
}

test('codes from an authenticator app and recovery codes work once across all nodes', async ({
  open,
  person,
  admin,
}) => {
  const ann = await person('ann');
  const chat = await open({ as: ann, colorScheme: 'dark' });
  const { page } = chat;
  const settings = await chat.openSettings();
  await expect(settings).toContainText('Passkeys need a domain name');
  await press(settings, 'Set up authenticator app');
  const secret = await scanQrCode(page);
  expect((await settings.locator('code').innerText()).replaceAll(' ', '')).toBe(secret);
  await verify(page, totpCode(secret, 3_600));
  await expect(page.getByRole('alert')).toContainText('code');
  await test.step('the dialog stays open while the code is being verified', async () => {
    const release = await holdCalls(page, 'AddSecondFactor');
    await verify(page, totpCode(secret));
    const setup = page.getByRole('dialog', { name: 'Set up an authenticator app' });
    for (let count = 0; count < 3; ++count) await page.keyboard.press('Escape');
    await expect(setup.getByRole('status')).toContainText('still in progress');
    await press(setup, 'Cancel');
    await press(setup, 'Close');
    release();
  });
  await expectCodesStayOpen(page);
  await expectAccessible(codeList(page).first());
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: 'Download' }).click();
  const codes = await saveRecoveryCodes(page);
  expect(readFileSync(await (await download).path(), 'utf8')).toContain(codes.join('\n'));
  await press(settings, 'Log out');

  await chat.logIn(ann.name);
  await expectAccessible(page.getByLabel('Code from the app'));
  const other = await open({ node: 2 });
  await other.logIn(ann.name);
  const code = totpCode(secret, 30);
  await verify(page, code);
  await chat.logOut();
  await verify(other.page, code);
  await expect(other.page.getByRole('alert')).toContainText('used');
  await press(other.page, 'Use a recovery code');
  await verify(other.page, codes[0]!, 'Recovery code');
  await expect(await other.openSettings()).toContainText('9 unused');

  await test.step('a password reset does not skip the second step', async () => {
    await chat.visit(
      `#/reset/${(await admin.client(AdminService).createResetLink({ name: ann.name })).code}`,
    );
    await fill(page, 'New password', 'another horse battery');
    await press(page, 'Save and log in');
    await press(page, 'Use a recovery code');
    await verify(page, codes[0]!, 'Recovery code');
    await expect(page.getByRole('alert')).toContainText('code');
    await verify(page, codes[1]!, 'Recovery code');
    await chat.expectLive();
  });
});

test('the browser warns before leaving the page while new recovery codes are shown', async ({
  open,
  person,
}) => {
  const chat = await open({ as: await person('ann') });
  const { page } = chat;
  const prompts: string[] = [];
  page.on('dialog', (dialog) => {
    prompts.push(dialog.type());
    void dialog.dismiss();
  });
  await press(await chat.openSettings(), 'Set up authenticator app');
  await verify(page, totpCode(await scanQrCode(page)));
  await expect(codeList(page)).toHaveCount(10);
  // page.reload() would wait for a navigation that the dismissed prompt cancels.
  await page.evaluate(() => location.reload());
  await expect.poll(() => prompts).toEqual(['beforeunload']);

  // Neither the download nor a reload after the user has saved the codes causes another prompt.
  await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name: 'Download' }).click()]);
  await saveRecoveryCodes(page);
  await expect(codeList(page)).toHaveCount(0);
  await page.reload();
  expect(prompts).toEqual(['beforeunload']);
});

test('a passkey is added, used and removed', async ({ open, person }) => {
  const ann = await person('ann');
  const chat = await open({ as: ann, host: 'localhost' });
  const { page } = chat;
  await addAuthenticator(page);
  const settings = await chat.openSettings();
  await press(settings, 'Add passkey');
  await fill(page, 'Passkey name', 'Work laptop');
  await press(page, 'Create passkey');
  // The user adds a second passkey while the settings dialog does not list the first passkey yet. To arrange
  // this, the test delays GetLoginMethods until the second enrollment begins.
  await expect(codeList(page)).toHaveCount(10);
  const secondSetup = page.waitForRequest(/BeginEnrollment$/);
  await page.route(/GetLoginMethods$/, (route) => secondSetup.then(() => route.continue()));
  const codes = await saveRecoveryCodes(page);
  await press(settings, 'Add passkey');
  await press(page, 'Create passkey');
  await expectAccessible(page.getByText('This device already has a passkey'));
  await test.step('a passkey prompt that never ends keeps the dialog open only for a limited time', async () => {
    await page.clock.install();
    await page.evaluate(() => (navigator.credentials.create = () => new Promise(() => undefined)));
    await press(page, 'Create passkey');
    await press(page, 'Cancel');
    const notice = page.getByText('still in progress');
    await expectAccessible(notice);
    await page.clock.fastForward(20_000);
    await expect(notice).toBeHidden();
  });
  await press(page, 'Cancel');
  await press(settings, 'Log out');
  await chat.logIn(ann.name);
  await press(page, 'Use passkey');

  await test.step('Settings stays open while the recovery codes are being replaced', async () => {
    const release = await holdCalls(page, 'CreateRecoveryCodes');
    await press(await chat.openSettings(), 'Replace…');
    await press(page, 'Replace');
    await press(settings, 'Close');
    await expect(settings.getByText('still in progress')).toBeVisible();
    release();
  });
  await test.step('the codes can be copied without the Clipboard API, although two dialogs are open', async () => {
    await page.context().grantPermissions(['clipboard-read']);
    await page.evaluate(() => (navigator.clipboard.writeText = () => Promise.reject(new Error('denied'))));
    await press(page, 'Copy codes');
    const shown = await codeList(page).allTextContents();
    await expect.poll(() => page.evaluate(() => navigator.clipboard.readText())).toBe(shown.join('\n'));
  });
  await expectCodesStayOpen(page);
  expect(await saveRecoveryCodes(page)).not.toContain(codes[0]);
  await expectAccessible(settings.getByText('Work laptop'));
  await press(settings, 'Remove…');
  await press(page, 'Remove');
  await expect(settings).toContainText('Off. Add a second factor');
});

test('a required second factor is set up after registering, and during the login after an admin has reset it', async ({
  open,
  admin,
}) => {
  const boss = await open({ as: admin });
  await admin.client(LoginService).setLoginPolicy({ secondFactorRequired: true });
  const name = freshName('ann');
  const chat = await open({ host: 'localhost' });
  const { page } = chat;
  await addAuthenticator(page);
  await chat.register(name);
  await expectAccessible(page.getByRole('button', { name: 'Set up now' }));
  await press(page, 'Set up now');
  await choose(page, 'Passkey');
  await press(page, 'Create passkey');
  await saveRecoveryCodes(page);
  await expect(page.getByRole('dialog')).toHaveCount(0);

  await boss.page.reload();
  await press(boss.page, 'Not now');
  const manage = await managePerson(boss.page, name);
  await press(manage, 'Reset second factors…');
  await press(manage, 'Reset');
  await chat.logIn(name);
  await verify(page, totpCode(await scanQrCode(page)));
  await saveRecoveryCodes(page);
  await chat.expectLive();
  await choose(manage, 'Audit log');
  await expect(manage).toContainText(`${admin.name} reset ${name}'s second factors.`);
});

test('the command-line client logs in through the browser', async ({ open, cluster, provider }) => {
  const parley = (...words: string[]) =>
    promisify(execFile)(
      join(dirname(kParleyd), 'parley'),
      ['--servers', cluster.clientAddress(1), ...words],
      { env: { HOME: cluster.folder }, timeout: test.info().timeout },
    );
  const login = parley('login', '--browser');
  let printed = '';
  login.child.stderr!.on('data', (chunk: string) => (printed += chunk));
  const url = await until('the URL is printed', () => /http\S+#\/device/u.exec(printed)?.[0]);
  const code = await until('the code is printed', () => /\b\w{4}-\w{4}-\w{4}\b/u.exec(printed)?.[0]);
  const { page } = await open();
  await page.goto(`${url}?code=${code}`);
  await logInWithSso(page);
  await expectAccessible(page.getByText('Only enter a code from your own terminal.'));
  await expect(page.getByLabel('Code')).toHaveValue('');
  await fill(page, 'Code', code.slice(1));
  await press(page, 'Approve login');
  await expect(page.getByRole('alert')).toContainText('code');
  await fill(page, 'Code', code.toLowerCase());
  await press(page, 'Approve login');
  await press(page, 'Done');
  await expect(page).toHaveURL(/#\/$/);
  await login;
  expect((await parley('me')).stdout).toContain(provider.identity.preferred_username);
});
