// Tests of how the tabs of one browser maintain its push subscription.
import { createRouterTransport, type HandlerContext, type Transport } from '@connectrpc/connect';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { PushService, type SubscribePushRequest } from '../src/gen/parley/v1/on_demand_pb';
import type { Push } from '../src/model/contract/integrations';
import { BrowserSubscription } from '../src/model/integrations/browser_subscription';
import { FakeBrowser, until, type Tab } from './fake_browser';
import { FakeCluster } from './fake_cluster';

// Fakes the cluster's Web Push methods. A FakeCluster serves all other methods.
class PushServer {
  readonly subscriptions = new Map<string, SubscribePushRequest>(); // By the session's authorization header.
  serverKey = 'a-_1';
  pushEnabled = true;

  transport(others: Transport): Transport {
    const sessionOf = ({ requestHeader }: HandlerContext): string => requestHeader.get('authorization') ?? '';
    const push = createRouterTransport((router) =>
      router.service(PushService, {
        getPushKey: () => ({ serverKey: this.serverKey }),
        listPushDevices: (_request, context) => ({
          pushEnabled: this.pushEnabled,
          devices: [...this.subscriptions.keys()].map((each) => ({ current: each === sessionOf(context) })),
        }),
        subscribePush: (request, context) => {
          this.subscriptions.set(sessionOf(context), request);
          return {};
        },
        unsubscribePush: (_request, context) => {
          this.subscriptions.delete(sessionOf(context));
          return {};
        },
        sendTestPush: () => ({ delivery: { succeeded: false, problem: 'the push service answered 403' } }),
      }),
    );
    return {
      stream: (...call) => others.stream(...call),
      unary: (method, ...rest) => (method.parent === PushService ? push : others).unary(method, ...rest),
    };
  }

  get endpoints(): string[] {
    return [...this.subscriptions.values()].map(({ endpoint }) => endpoint);
  }
}

let server: PushServer;
let browser: FakeBrowser;
let tabs: Tab[];
let tab: Tab;

async function openTab(): Promise<Tab> {
  const opened = browser.openTab();
  tabs.push(opened);
  await opened.isLive();
  return opened;
}

// Waits until the tab's push subscriber has finished its work, and returns that subscriber.
async function settled(of = tab): Promise<Push> {
  const integrations = await of.app.integrations();
  if (!integrations.ok) throw new Error(integrations.message);
  await browser.lockQueue;
  return integrations.value.push;
}

function askForPushes(): Promise<Push> {
  tab.app.settings.pushAccount.value = String(tab.app.team.value!.me);
  return settled();
}

beforeEach(async () => {
  const cluster = new FakeCluster();
  for (const name of ['alice', 'bob']) cluster.addPerson(name);
  server = new PushServer();
  browser = new FakeBrowser((origin) => server.transport(cluster.transport(origin)), cluster.node(0).origin);
  tab = browser.openTab();
  tabs = [tab];
  await tab.signIn('alice');
});
afterEach(() => {
  vi.useRealTimers();
  for (const each of tabs) each.close();
});

test('a browser subscribes only on request, and follows the settings from then on', async () => {
  await settled();
  expect(browser.pushManager.subscription).toBeNull();
  expect((await askForPushes()).state.value).toEqual({ kind: 'on' });
  expect([...server.subscriptions.values()]).toMatchObject([
    { p256dh: 'key', auth: 'secret', serverKey: 'a-_1', appUrl: `${browser.origin}/`, hideText: false },
  ]);
  tab.app.settings.hideText.value = true;
  await settled();
  expect([...server.subscriptions.values()]).toMatchObject([
    { endpoint: 'https://push.test/1', hideText: true },
  ]);
  tab.app.settings.notify.value = false;
  expect((await settled()).state.value).toEqual({ kind: 'off' });
  expect([server.endpoints, browser.pushManager.subscription]).toEqual([[], null]);
});

test('the subscription moves to the new session when the user logs in again', async () => {
  await askForPushes();
  const logins = await tab.app.logins();
  expect(logins.ok && (await logins.value.logInAgain('password'))).toMatchObject({ ok: true });
  expect(await (await settled()).devices()).toMatchObject({
    value: { items: [{ current: false }, { current: true }] },
  });
});

test('every start registers the subscription, and replaces it if it is gone or bound to another key', async () => {
  await askForPushes();
  await settled(await openTab());
  expect(server.endpoints).toEqual(['https://push.test/1']);
  server.serverKey = 'b-_2';
  await openTab();
  await until(() => server.endpoints.join() === 'https://push.test/2', 'a subscription for the new key');
  server.subscriptions.clear();
  await openTab();
  await until(
    () => server.endpoints.join() === 'https://push.test/3',
    'a replacement for the deleted subscription',
  );
});

test('a logout unsubscribes the browser, and only the same account subscribes again', async () => {
  await askForPushes();
  await tab.app.logOut();
  await settled();
  expect(browser.pushManager.subscription).toBeNull();
  await tab.signIn('bob');
  await settled();
  expect(browser.pushManager.subscription).toBeNull();
  await tab.app.logOut();
  await tab.signIn('alice');
  await settled();
  expect(server.endpoints.at(-1)).toBe('https://push.test/2');
});

test('a tab that has not learned of the permission yet leaves the subscription alone', async () => {
  const other = await openTab();
  other.permission.value = 'default';
  await askForPushes();
  await settled(other);
  expect(server.endpoints).toEqual(['https://push.test/1']);
  expect(browser.pushManager.subscription).not.toBeNull();
});

test('a failure says why, and a retry can succeed', async () => {
  server.pushEnabled = false;
  const push = await askForPushes();
  const problem = (): string => (push.state.value.kind === 'failed' ? push.state.value.problem : '');
  expect(problem()).toContain('An admin has turned off');
  server.pushEnabled = true;
  browser.pushManager.behavior = 'refuse';
  push.retry();
  await settled();
  expect(problem()).toContain("The browser couldn't subscribe");
  browser.pushManager.behavior = 'work';
  push.retry();
  await settled();
  expect(push.state.value).toEqual({ kind: 'on' });
  expect(await push.sendTest(1n)).toMatchObject({
    ok: false,
    message: "The test wasn't delivered: the push service answered 403",
  });
});

test('a push service that never responds causes a timeout', async () => {
  tab.close();
  vi.useFakeTimers();
  browser.pushManager.behavior = 'hang';
  const subscription = new BrowserSubscription({ pushManager: () => Promise.resolve(browser.pushManager) });
  const failure = expect(subscription.subscribe('a-_1', true)).rejects.toThrow("didn't respond");
  await vi.advanceTimersByTimeAsync(15_000);
  await failure;
});

test('a service worker that never starts is not blamed on the push service', async () => {
  tab.close();
  vi.useFakeTimers();
  const subscription = new BrowserSubscription({ pushManager: () => new Promise(() => undefined) });
  const failure = expect(subscription.subscribe('a-_1', true)).rejects.toThrow("the chat's certificate");
  await vi.advanceTimersByTimeAsync(15_000);
  await failure;
});
