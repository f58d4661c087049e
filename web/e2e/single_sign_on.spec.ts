// Tests of single sign-on against a real OpenID Connect provider.
import { Registration } from '../src/gen/parley/v1/api_pb';
import { AdminService, LoginService } from '../src/gen/parley/v1/on_demand_pb';
import { expectAccessible, fill, managePerson, openManage, press } from './support/actions';
import {
  answerProvider,
  configureSso,
  expectLoggedIn,
  logInWithSso,
  newIdentity,
  test,
} from './support/login_test';
import { kClientId, kClientSecret, newSigningKey, type TokenChange } from './support/oidc_provider';
import { expect, freshName, type ChatPage } from './support/test';

async function expectRefused({ page }: ChatPage, reason: RegExp): Promise<void> {
  await expect(page.getByRole('alert')).toContainText(reason);
  expect(page.url()).not.toContain('?');
  await press(page, 'Go back');
  await expect(page.getByRole('button', { name: 'Log in with Acme' })).toBeVisible();
}

test('an admin sets up the provider, and a first login creates an account and opens the wanted page', async ({
  open,
  cluster,
  admin,
  provider,
}) => {
  const { page, origin } = await open({ as: admin });
  const manage = await openManage(page, 'Login');
  await press(manage, 'Turn off…');
  await press(manage, 'Turn off');
  await expect(manage).toContainText('Set up single sign-on first.');
  await expect(manage.getByLabel('Issuer URL')).toHaveValue('');
  await expect(manage.getByRole('group', { name: 'Redirect URI' }).locator('code')).toHaveText(`${origin}/`);
  await fill(manage, 'Issuer URL', `${provider.issuer}/`);
  await fill(manage, 'Client ID', kClientId);
  await fill(manage, 'Client secret', kClientSecret);
  await fill(manage, 'Provider name', 'Acme');
  await press(manage, 'Save provider');
  await expect(manage.getByRole('alert')).toContainText('issuer');
  await fill(manage, 'Issuer URL', provider.issuer);
  await press(manage, 'Save provider');
  await expectAccessible(manage.getByText('People can log in with Acme.'));

  // The login screen reads the provider only once, possibly from stale state. So first make a linearizable read
  // at node 2, which waits until that node has applied the change.
  await admin.at(cluster.origin(2)).client(LoginService).getLoginSettings({});
  const sam = await open({ node: 2 });
  await sam.visit('#/saved');
  await expectAccessible(sam.page.getByRole('button', { name: 'Log in with Acme' }));
  await press(sam.page, 'Log in with Acme');
  await answerProvider(sam.page, 'Deny');
  await expectRefused(sam, /canceled/);
  await logInWithSso(sam.page);
  await expectLoggedIn(sam, provider.identity.preferred_username);
  await expect(sam.page).toHaveURL(`${sam.origin}/#/saved`);
  await expect(sam.page.getByRole('region', { name: 'Saved' })).toBeVisible();
  const settings = await sam.openSettings();
  await expect(settings).toContainText('Your account is linked to Acme.');
  await expect(
    settings.getByRole('button', { name: /password|authenticator|Unlink|Delete account/ }),
  ).toHaveCount(0);
});

test('the login screen offers the provider although no node responded while the page loaded', async ({
  open,
  consoles,
}) => {
  const { page, loginScreen } = await open({ serviceWorkers: 'block' });
  const button = page.getByRole('button', { name: 'Log in with Acme' });
  consoles.wasOffline = true; // Keeps the console errors for the aborted calls from failing the test.
  await page.clock.install();
  await page.route('**/GetRegistration', (route) => route.abort());
  await Promise.all([page.waitForEvent('requestfailed'), page.reload()]);
  await page.clock.fastForward(60_000); // The call stops retrying when its timeout has passed.
  await expect(loginScreen).toBeVisible();
  await expect(button).toBeHidden();
  await page.unrouteAll();
  await expect(button).toBeVisible();
});

test('faulty ID tokens are refused, and a rotated signing key is picked up', async ({ open, provider }) => {
  const chat = await open();
  const faults: [TokenChange, RegExp][] = [
    [{ claims: { iss: `${provider.issuer}/other` } }, /issuer/],
    [{ claims: { aud: 'another-client' } }, /audience/],
    [{ claims: { nonce: 'another-nonce' } }, /nonce/],
    [{ claims: { exp: Math.floor(Date.now() / 1000) - 3_600 } }, /token has expired/],
    [{ key: newSigningKey() }, /signature/],
    [{ alg: 'HS256' }, /algorithm/],
    [{ alg: 'none' }, /algorithm/],
  ];
  for (const [change, reason] of faults) {
    provider.tokenChange = change;
    await logInWithSso(chat.page);
    await expectRefused(chat, reason);
  }
  // The provider changed and then re-signed each token above. Check that a token that is re-signed without a
  // change is accepted. This shows that re-signing alone does not cause a refusal.
  provider.tokenChange = {};
  await logInWithSso(chat.page);
  await expectLoggedIn(chat, provider.identity.preferred_username);

  await chat.logOut();
  provider.tokenChange = undefined;
  await provider.rotateKey();
  await logInWithSso(chat.page);
  await expectLoggedIn(chat, provider.identity.preferred_username);
});

test('a replayed code is refused', async ({ open }) => {
  const chat = await open();
  const { page } = chat;
  await press(page, 'Log in with Acme');
  const callback = page.waitForRequest(/\?code=/);
  const finish = page.waitForRequest(/FinishSso$/);
  await answerProvider(page);
  await chat.logOut();
  await page.goto((await callback).url());
  await expectRefused(chat, /already used/);

  // The web app has refused that replay without asking a node. To test the node too, repeat the FinishSso
  // call of the first login.
  const replay = await page.request.fetch(await finish);
  expect([replay.ok(), await replay.text()]).toEqual([false, expect.stringContaining('used already')]);
});

test('an account with the same name is linked only deliberately', async ({ open, person, provider }) => {
  const ann = await person('ann');
  provider.identity = newIdentity(ann.name);
  const chat = await open();
  const { page } = chat;
  await logInWithSso(page);
  await expectAccessible(page.getByText(/already exists.*link it in Settings/));
  await press(page, 'Cancel');
  await chat.logIn(ann.name);
  await press(await chat.openSettings(), 'Link account');
  await answerProvider(page);
  await expect(page.getByText('Your account is now linked')).toBeVisible();
  await chat.logOut();
  await logInWithSso(page);
  await expectLoggedIn(chat, ann.name);

  await press(await chat.openSettings(), 'Unlink…');
  await press(page, 'Unlink');
  await logInWithSso(page);
  const name = freshName('other');
  await fill(page, 'Name', name);
  await press(page, 'Create account');
  await expectLoggedIn(chat, name);
});

test('invitations, the admission rule and the admin rule decide who gets in', async ({
  open,
  admin,
  provider,
}) => {
  await admin.client(AdminService).setRegistration({ registration: Registration.INVITATION });
  const chat = await open();
  const { page } = chat;
  await logInWithSso(page);
  await expectRefused(chat, /invit/);
  await chat.visit(`#/invite/${(await admin.client(AdminService).createInvitation({})).code}`);
  await expect(page.getByText('invited you')).toBeVisible();
  await logInWithSso(page);
  await expect(page).toHaveURL(`${chat.origin}/#/`);
  await chat.logOut();

  await configureSso(admin, provider, { admissionRule: 'groups=staff', adminRule: 'groups=leads' });
  await logInWithSso(page);
  await expectRefused(chat, /not allowed to use this chat/);
  provider.identity = { ...newIdentity(), groups: ['staff', 'leads'] };
  await logInWithSso(page);
  await expect(page.getByRole('button', { name: 'Manage' })).toBeVisible();
  await chat.logOut();
  provider.identity = { ...provider.identity, groups: ['staff'] };
  await logInWithSso(page);
  await chat.logOut();
  await chat.logIn(admin.name);
  await expect(await openManage(page, 'Audit log')).toContainText(
    `${provider.identity.preferred_username} stopped being an admin`,
  );
});

test('with passwords off, only the emergency admin uses one, and others claim their account by link', async ({
  open,
  person,
  admin,
  provider,
}) => {
  const ann = await person('ann');
  const boss = await open({ as: admin });
  const manage = await openManage(boss.page, 'Login');
  await manage.getByLabel('Turn off passwords').check();
  await press(manage, 'Save policy');
  await expect(manage).toContainText('Saved.');
  expect(await admin.client(LoginService).getLoginSettings({})).toMatchObject({ emergencyAdmin: admin.name });
  await press(manage, 'Close');
  await boss.logOut();
  await expectAccessible(boss.page.getByRole('button', { name: "I'm the emergency admin" }));
  await expect(boss.page.locator('input')).toHaveCount(0);
  await press(boss.page, "I'm the emergency admin");
  await boss.logIn(ann.name);
  await expect(boss.page.getByRole('alert')).toContainText('single sign-on');
  await boss.logIn(admin.name);

  const chat = await open();
  await chat.visit(`#/reset/${(await admin.client(AdminService).createResetLink({ name: ann.name })).code}`);
  await expect(chat.page.getByRole('heading', { name: 'Claim your account' })).toBeVisible();
  await logInWithSso(chat.page);
  await expectLoggedIn(chat, ann.name);

  await test.step('the admin links the account to another identity', async () => {
    await managePerson(boss.page, ann.name);
    await press(manage, 'Unlink single sign-on…');
    await press(manage, 'Unlink');
    await expect(chat.loginScreen).toBeVisible();
    provider.identity = newIdentity();
    await press(manage, 'Link single sign-on…');
    await fill(manage, 'Subject', provider.identity.sub);
    await press(manage, 'Link');
    await expectAccessible(manage.getByRole('button', { name: 'Unlink single sign-on…' }));
    await logInWithSso(chat.page);
    await expectLoggedIn(chat, ann.name);
  });
});

// The browser has used the chat before, so it has cached the web app and knows the other nodes.
test('a login finishes although the node that began it is killed before the callback', async ({
  open,
  person,
  cluster,
  provider,
}) => {
  const chat = await open({ as: await person('ann'), node: await cluster.follower() });
  const { page } = chat;
  await page.waitForFunction(
    () => navigator.serviceWorker.controller && localStorage.getItem('parley.nodes'),
  );
  await chat.logOut();
  const begun = page.waitForResponse((response) => response.url().endsWith('/BeginSso') && response.ok());
  await press(page, 'Log in with Acme');
  await page.waitForURL(`${provider.issuer}/interaction/*`);
  const { origin } = new URL((await begun).url());
  await cluster.kill(cluster.ids.find((id) => cluster.origin(id) === origin)!);
  await answerProvider(page);
  await expectLoggedIn(chat, provider.identity.preferred_username);
  await chat.expectLive();
});
