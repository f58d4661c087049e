// Tests hooks, bots, Web Push and the app's installation guide against one node. The push service and the
// hooks' receiver run on loopback.
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';

import type { Locator, Page } from '@playwright/test';

import { expectAccessible } from './support/actions';
import { audit } from './support/axe';
import { Cluster } from './support/cluster';
import { watchNotifications } from './support/notifications';
import { PushService } from './support/push_service';
import { expect, test as base } from './support/test';
import { until } from './support/wait';

const test = base.extend<object, { pushService: PushService }>({
  pushService: [
    // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
    async ({}, use) => {
      const service = await PushService.start();
      await use(service).finally(() => service.close());
    },
    { scope: 'worker' },
  ],
  cluster: [
    async ({ pushService }, use) => {
      const cluster = await Cluster.start({ nodes: 1, proxied: false, flags: pushService.nodeFlags });
      await use(cluster).finally(() => cluster.close());
    },
    { scope: 'worker', timeout: 120_000 },
  ],
});

const press = (within: Page | Locator, name: string): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click();
const choose = (within: Locator, name: string): Promise<void> =>
  within.getByRole('radio', { name, exact: true }).click();

// Runs in the service worker. A browser lets the worker open a window only after a real click, and a test cannot click
// a notification. So this script dispatches a synthetic click event, and replaces openWindow() with a stub.
// The script returns the URL that the worker passes to the stub.
const kClickNotification = `new Promise(async (resolve) => {
  clients.openWindow = async (url) => resolve(url);
  const [notification] = await registration.getNotifications();
  dispatchEvent(Object.assign(new NotificationEvent('notificationclick', { notification }), { waitUntil() {} }));
})`;

test('a push shows its notification while no tab is open, and a click opens the message', async ({
  open,
  person,
  pushService,
  consoles,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const room = await ben.makeRoom(ann.name, [ann]);
  const chat = await open({ as: ann, permissions: ['notifications'] });
  const { page } = chat;
  await pushService.attach(page);
  const settings = await chat.openSettings();
  const device = settings.getByRole('listitem').filter({ hasText: 'Through 127.0.0.1' });
  await settings.getByLabel('Notify me when Parley is closed').click();
  await press(device, 'Send test');
  await expect(settings).toContainText('Test sent.');
  await pushService.pushWith('"tag":"test"');
  await settings.getByLabel('Hide message text').check();
  await expect(device).toContainText('Text hidden');
  expect(await audit(page)).toEqual([]);
  await settings.getByLabel('Hide message text').uncheck();
  await expect(device).not.toContainText('Text hidden');
  await expect(settings).not.toContainText('Setting up notifications');

  const devtools = await page.context().newCDPSession(page);
  let registrationId: string | undefined;
  devtools.on('ServiceWorker.workerRegistrationUpdated', ({ registrations }) => {
    registrationId ??= registrations[0]?.registrationId;
  });
  await devtools.send('ServiceWorker.enable');
  const registration = await until("the service worker's registration", () => registrationId);
  const worker = await until('the service worker', () => page.context().serviceWorkers()[0]);
  const shown = await watchNotifications(worker);
  await page.goto('about:blank');

  const messageId = await ben.post(room, `@${ann.name} the **database** is down`);
  const data = await pushService.pushWith('database');
  await devtools.send('ServiceWorker.deliverPushMessage', {
    origin: chat.origin,
    registrationId: registration,
    data,
  });
  await expect.poll(shown).toEqual([`${ben.name} in #${ann.name}: @${ann.name} the database is down`]);
  const url = await worker.evaluate<string>(kClickNotification);
  expect(url).toBe(`${chat.origin}/#/message/${String(messageId)}/activity`);
  await page.goto(url);
  await expect(chat.messages.filter({ hasText: 'database is down' })).toBeVisible();

  consoles.expectRefusal(401); // The dialog's calls may still be in flight at the logout.
  await press(await chat.openSettings(), 'Log out');
  await expect.poll(() => page.evaluate(() => localStorage.getItem('test.subscription'))).toBeNull();
});

test('an iPhone is guided to the Home Screen before it can be notified', async ({ open, person }) => {
  const ann = await person('ann');
  await ann.send(ann.name, 'Notes');
  const chat = await open({
    userAgent: 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_4 like Mac OS X) Version/18.4 Mobile Safari/604.1',
    hasTouch: true,
    viewport: { width: 360, height: 640 },
  });
  const { page } = chat;
  // Safari on an iPhone has no notifications outside an installed app.
  await page.addInitScript(() => Reflect.deleteProperty(window, 'Notification'));
  await page.reload();
  await chat.logIn(ann.name);
  await press(page, 'Notify me');
  const guide = page.getByRole('dialog', { name: 'Install Parley' });
  await expect(guide).toContainText('Add to Home Screen');
  await expectAccessible(guide);
  const icon = await page
    .locator('link[rel=apple-touch-icon]')
    .evaluate((link: HTMLLinkElement) => link.href);
  expect((await fetch(icon)).headers.get('content-type')).toBe('image/png');
});

test('an admin creates hooks and a token, and finds the error of a failed call', async ({
  open,
  person,
  cluster,
  pushService,
}) => {
  const boss = await cluster.admin();
  const room = await boss.makeRoom('ops', [await person('ann')]);
  const chat = await open({ as: boss, permissions: ['clipboard-read', 'clipboard-write'] });
  const { page } = chat;
  const manage = page.getByRole('dialog', { name: 'Manage this chat' });
  const createHook = async (): Promise<void> => {
    await manage.getByLabel('Bot', { exact: true }).fill('alerts');
    await manage.getByRole('combobox').selectOption({ label: '#ops' });
    await press(manage, 'Create hook');
  };
  await press(page, 'Manage');
  await choose(manage, 'Hooks');

  await test.step('an incoming hook posts as a bot', async () => {
    await press(manage, 'New hook…');
    await createHook();
    await press(manage, 'Copy URL');
    await expect(manage).toContainText('Copied.');
    const url = await page.evaluate(() => navigator.clipboard.readText());
    expect(await (await fetch(url, { method: 'POST', body: '{"text": "disk full"}' })).text()).toBe('ok');
    await fetch(url, { method: 'POST', body: '{}' });
    await manage.getByRole('button', { name: /^Incoming hook \d+ for #ops/ }).click();
    await expect(manage.locator('.entry-failed')).toContainText('nothing to show');
    await expect(manage).toContainText('Delivered');
    expect(await audit(page)).toEqual([]);

    await press(manage, 'Dismiss');
    await expect(manage.getByRole('group', { name: /^URL for hook/ })).toBeHidden();
    await expect(manage.getByRole('button', { name: 'New hook…' })).toBeFocused();
    await press(manage, 'Edit');
    await manage.getByLabel('Description').fill('Disk alerts');
    await press(manage, 'Save');
    await expect(manage.getByRole('button', { name: /^Disk alerts Incoming hook \d+/ })).toBeVisible();

    await press(manage, 'Rotate URL…');
    await press(page, 'Rotate');
    await expect(manage.getByRole('group', { name: /^URL for hook/ })).not.toContainText(url);
    expect((await fetch(url, { method: 'POST', body: '{"text": "too late"}' })).status).toBe(404);
    await press(manage, 'Delete…');
    await press(page, 'Delete');
    await expect(manage).toContainText('No hooks yet.');
    await expect(manage.getByRole('group', { name: /^URL for hook/ })).toBeHidden();
  });

  await test.step('a command is suggested, fails once, and is answered', async () => {
    let calls = 0;
    const receiver = createServer({ cert: pushService.pem, key: pushService.pem }, (_request, response) => {
      if (++calls === 1) response.writeHead(500).end();
      else response.writeHead(200, { 'content-type': 'application/json' }).end('{"text": "deployed"}');
    });
    await once(receiver.listen(0, '127.0.0.1'), 'listening');
    try {
      await press(manage, 'New hook…');
      await choose(manage, 'Slash command');
      await manage.getByRole('textbox', { name: 'Command' }).fill('/deploy');
      await manage
        .getByLabel('URL to call')
        .fill(`https://127.0.0.1:${(receiver.address() as AddressInfo).port}/`);
      await createHook();
      await expect(manage.getByRole('group', { name: /^Signing secret/ })).toContainText('whsec_');
      await press(manage, 'Close');
      await chat.visit(`#/room/ops/${String(room)}`);
      await expect(chat.message('disk full').locator('.sender')).toContainText('alerts-bot Bot');
      await chat.composer.fill('/de');
      await page.getByRole('option', { name: '/deploy' }).click();
      await chat.composer.press('Enter');
      await expect(chat.message('deployed')).toBeVisible();
    } finally {
      receiver.close();
      receiver.closeAllConnections();
    }
    await press(page, 'Manage');
    await choose(manage, 'Hooks');
    await manage.getByRole('button', { name: /^\/deploy in #ops/ }).click();
    await expect(manage).toContainText(/Failed.*HTTP 500/);
  });

  await test.step('a token is created and revoked', async () => {
    await choose(manage, 'Bots');
    await manage.getByRole('button', { name: /^alerts-bot 1 room/ }).click();
    await press(manage, 'Create token');
    const token = manage.getByRole('group', { name: 'Token for alerts-bot' });
    await expect(token).toBeVisible();
    expect(await audit(page)).toEqual([]);
    await press(manage, 'Revoke…');
    await press(page, 'Revoke');
    await expect(token).toBeHidden();
  });

  await test.step('the settings are changed, and the audit log has it all', async () => {
    await choose(manage, 'General');
    await expect(manage.getByLabel('Bots and hooks: per minute')).toHaveValue('600');
    await manage.getByLabel('People: per minute').fill('1,000');
    await press(manage, 'Save limits');
    await expect(manage).toContainText('Saved.');
    expect(await audit(page)).toEqual([]);
    await choose(manage, 'Audit log');
    await expect(manage).toContainText(
      /changed the rate limits.*revoked token \d+ of alerts-bot.*created hook.*added alerts-bot to #ops.*created the bot/,
    );
  });

  await test.step('a phone shows every tab', async () => {
    await page.setViewportSize({ width: 360, height: 640 });
    await expect(manage.getByRole('radio', { name: 'Health' })).toBeInViewport();
    expect(await manage.getByRole('radiogroup').evaluate((tabs) => tabs.scrollWidth - tabs.clientWidth)).toBe(
      0,
    );
  });
});
