// The fixtures and helpers for the tests of logins. These tests share a cluster of their own, because they change the
// login policy. Each test starts with the default policy, and with single sign-on through the provider "Acme".
import type { Page } from '@playwright/test';

import { Registration } from '../../src/gen/parley/v1/api_pb';
import { AdminService, LoginService } from '../../src/gen/parley/v1/on_demand_pb';
import type { SsoProvider } from '../../src/model/contract/logins';
import { press } from './actions';
import type { Api } from './api';
import { Cluster, type ClusterOptions } from './cluster';
import { kClientId, kClientSecret, OidcProvider, type Identity } from './oidc_provider';
import { expect, freshName, test as base, type ChatPage } from './test';

export async function configureSso(
  admin: Api,
  { issuer }: OidcProvider,
  more: Partial<SsoProvider> = {},
): Promise<void> {
  await admin.client(LoginService).setSsoProvider({
    provider: { issuer, clientId: kClientId, label: 'Acme', ...more },
    clientSecret: kClientSecret,
  });
}

export async function startCluster(
  provider: OidcProvider,
  options: Pick<ClusterOptions, 'nodes' | 'balanced'>,
  environment?: NodeJS.ProcessEnv,
): Promise<Cluster> {
  const cluster = await Cluster.start({ ...options, proxied: false, flags: provider.nodeFlags }, environment);
  await provider.registerClient(cluster.ids.map((id) => `${cluster.origin(id)}/`));
  return cluster;
}

export const newIdentity = (name = freshName('sam')): Identity => ({
  sub: freshName('subject'),
  preferred_username: name,
});

export const answerProvider = (page: Page, name: 'Allow' | 'Deny' = 'Allow'): Promise<void> =>
  page.getByRole('link', { name }).click();

export async function logInWithSso(page: Page): Promise<void> {
  await press(page, 'Log in with Acme');
  await answerProvider(page);
}

export async function expectLoggedIn(chat: ChatPage, name: string): Promise<void> {
  await expect(chat.page.getByRole('button', { name: 'Settings' })).toBeVisible();
  expect(await chat.page.evaluate(() => localStorage.getItem('parley.session'))).toContain(
    `"name":"${name}"`,
  );
}

// Gives the page a virtual device that holds passkeys.
export async function addAuthenticator(page: Page): Promise<void> {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    },
  });
}

export const test = base.extend<{ admin: Api }, { provider: OidcProvider }>({
  ignoreHTTPSErrors: true,
  provider: [
    // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
    async ({}, use) => {
      const provider = await OidcProvider.start();
      await use(provider).finally(() => provider.close());
    },
    { scope: 'worker' },
  ],
  cluster: [
    async ({ provider }, use) => {
      const cluster = await startCluster(provider, { nodes: 3 });
      await use(cluster).finally(() => cluster.close());
    },
    { scope: 'worker', timeout: 120_000 },
  ],
  admin: [
    async ({ cluster, provider, consoles }, use) => {
      for (const status of [400, 401, 403] as const) consoles.expectRefusal(status);
      const admin = await cluster.admin();
      await admin
        .client(LoginService)
        .setLoginPolicy({ secondFactorRequired: false, maxSessionHours: 0, emergencyAdmin: '' });
      await admin.client(AdminService).setRegistration({ registration: Registration.OPEN });
      await configureSso(admin, provider);
      provider.identity = newIdentity();
      provider.tokenChange = undefined;
      await use(admin);
    },
    { auto: true },
  ],
});
