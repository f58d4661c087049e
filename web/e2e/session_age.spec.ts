// Tests of sessions that are no longer recent or have expired, against one node whose clock the tests advance.
import { createECDH, randomBytes } from 'node:crypto';

import { LoginService, PushService } from '../src/gen/parley/v1/on_demand_pb';
import { choose, expectAccessible, fill, press } from './support/actions';
import { kPassword } from './support/api';
import { ChatPage } from './support/chat_page';
import {
  addAuthenticator,
  logInWithSso,
  newIdentity,
  startCluster,
  test as base,
} from './support/login_test';
import { SkippingClock } from './support/skipping_clock';
import { expect } from './support/test';
import { until } from './support/wait';

let clock: SkippingClock;

const test = base.extend({
  cluster: [
    async ({ provider }, use) => {
      clock = new SkippingClock();
      const cluster = await startCluster(provider, { nodes: 1 }, clock.nodeEnvironment);
      await use(cluster).finally(() => cluster.close());
      clock.close();
    },
    { scope: 'worker', timeout: 120_000 },
  ],
});

test.beforeEach(({ consoles }) => {
  // When its clock jumps, the node closes its connections as idle, and a partly received request times out.
  consoles.wasOffline = true;
  consoles.expectRefusal(408);
});

test('an action continues after the user has entered the password again, and all tabs keep working', async ({
  open,
  person,
  admin,
}) => {
  await admin.client(LoginService).setLoginPolicy({ maxSessionHours: 100 });
  const ann = await person('ann');
  const first = await open({ as: ann });
  await first.open(admin.name);
  await first.composer.fill('Half a thought');
  const second = new ChatPage(await first.page.context().newPage(), first.origin);
  await second.visit();
  const settings = await second.openSettings();
  await expect(settings.getByRole('listitem')).toHaveCount(3);
  clock.skipMinutes(16);
  await settings.getByRole('button', { name: 'End session' }).first().click();
  await expectAccessible(second.page.getByLabel('Password', { exact: true }));
  await fill(second.page, 'Password', kPassword);
  await press(second.page, 'Confirm');
  // The chosen session has ended. Entering the password has opened a new session, which has replaced this
  // browser's old session.
  await expect(settings.getByRole('listitem')).toHaveCount(2);
  await admin.send(ann.name, 'Still there?');
  await first.expectBodies(['Still there?']);
  await expect(first.composer).toHaveValue('Half a thought');
});

test('ending a session from the list of push devices asks for the password again', async ({
  open,
  person,
  admin,
  provider,
}) => {
  await admin.client(LoginService).setLoginPolicy({ maxSessionHours: 100 });
  const ann = await person('ann');
  const chat = await open({ as: ann });
  // The node accepts a subscription only if the node may send requests to the subscription's endpoint. The
  // node may send requests to the single sign-on provider, so this test uses the provider's address as the
  // endpoint. The test sends no push.
  await ann.client(PushService).subscribePush({
    endpoint: `${provider.issuer}/push`,
    p256dh: createECDH('prime256v1').generateKeys('base64url'),
    auth: randomBytes(16).toString('base64url'),
    serverKey: (await ann.client(PushService).getPushKey({})).serverKey,
    appUrl: `${chat.origin}/`,
  });
  const settings = await chat.openSettings();
  const device = settings.getByRole('listitem').filter({ hasText: 'Through 127.0.0.1' });
  await expect(device).toBeVisible();
  clock.skipMinutes(16);
  await device.getByRole('button', { name: 'End session' }).click();
  await fill(chat.page, 'Password', kPassword);
  await press(chat.page, 'Confirm');
  await expect(settings).toContainText('No devices yet.');
  await expect(ann.unread()).rejects.toThrow('unauthenticated');
});

test('a user with an old session sets up a newly required second factor only once', async ({
  open,
  person,
  admin,
}) => {
  const { page } = await open({ as: await person('ann'), host: 'localhost' });
  await addAuthenticator(page);
  await admin.client(LoginService).setLoginPolicy({ secondFactorRequired: true });
  clock.skipMinutes(16);
  await page.reload();
  await press(page, 'Set up now');
  await fill(page, 'Password', kPassword);
  await press(page, 'Confirm');
  await choose(page, 'Passkey');
  await press(page, 'Create passkey');
  await press(page, "I've saved my codes");
  await expect(page.getByRole('dialog')).toHaveCount(0);
});

test('with single sign-on, an action continues for the same person only, and the daily login loses nothing', async ({
  open,
  admin,
  provider,
}) => {
  const { identity } = provider;
  const chat = await open();
  const { page } = chat;
  await logInWithSso(page);
  await chat.expectLive();
  clock.skipMinutes(16);
  const { userCode, ticket } = await until('the node responds after its clock has jumped', () =>
    admin.client(LoginService).beginDeviceLogin({}),
  );
  const approve = async (): Promise<void> => {
    await fill(page, 'Code', userCode);
    await press(page, 'Approve login');
    await logInWithSso(page);
  };
  await chat.visit('#/device');
  await test.step('Escape closes the login dialog, although the form below it is still busy', async () => {
    await fill(page, 'Code', userCode);
    await press(page, 'Approve login');
    await expect(page.getByRole('dialog', { name: "Confirm it's you" })).toBeVisible();
    await page.keyboard.press('Escape');
    await expect(page.getByRole('alert')).toContainText('Nothing was changed');
  });
  provider.identity = newIdentity();
  await approve();
  await expectAccessible(page.getByText('as someone else'));
  await press(page, 'Go back');
  provider.identity = identity;
  await approve();
  await press(page, 'Done');
  const { session } = await admin.client(LoginService).finishDeviceLogin({ ticket });
  expect(session?.account?.name).toBe(identity.preferred_username);

  await chat.open(admin.name);
  await page.context().setOffline(true);
  // Wait until the app knows that it is offline, so that it queues the message without trying to send it. An
  // attempt would have an unknown outcome. The app could not retry that attempt after the 25 hours that this
  // test skips, because the cluster keeps the results of writes for only 24 hours.
  await expect(chat.banner).toHaveAttribute('data-connection', 'offline');
  await chat.send('Written on the train');
  await chat.expectStatus('Written on the train', 'Queued');
  await chat.composer.fill('Half a thought');
  clock.skipMinutes(25 * 60);
  await page.context().setOffline(false);
  await expect(page.getByText('Your session has ended.')).toBeVisible();
  await logInWithSso(page);
  await chat.row(admin.name).click();
  await chat.expectCommitted('Written on the train');
  await expect(chat.composer).toHaveValue('Half a thought');
});
