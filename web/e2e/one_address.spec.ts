// Tests the web app over HTTPS, at one DNS name that resolves to all nodes, in a browser that trusts the
// cluster's CA.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { chromium, expect, test, type Browser, type LaunchOptions } from '@playwright/test';

import { freePort } from '../e2e-node/free_port';
import { kParleyd, NodeProcess } from '../e2e-node/node_process';
import { ChatPage } from './support/chat_page';
import { ConsoleWatch } from './support/console';
import { watchNotifications } from './support/notifications';
import { until } from './support/wait';

const kName = 'chat.example.test';
const kHosts = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];

const nodes = new Map<string, NodeProcess>(); // Keyed by host.
let folder: string;
let origin: string;
let browser: Browser | undefined; // Stays undefined if the setup fails.

const run = (program: string, ...words: string[]): string =>
  execFileSync(program, words, { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
const parley = (...words: string[]): string => run(join(dirname(kParleyd), 'parley'), ...words);

async function startNodes(): Promise<void> {
  const [client, peer, http] = [String(await freePort()), String(await freePort()), String(await freePort())];
  origin = `https://${kName}:${http}`;
  parley('cluster', 'init-tls', 'tls', '--domain', kName);
  for (const [index, host] of kHosts.entries()) {
    const node = new NodeProcess({
      id: index + 1,
      folder,
      client: `${host}:${client}`,
      http: `${host}:${http}`,
      peers: kHosts.map((each) => `${each}:${peer}`),
      extraFlags: ['--tls', 'tls', '--advertise-http', origin],
    });
    node.start();
    nodes.set(host, node);
  }
  await until('every node takes writes', () =>
    [...nodes.values()].every(({ dataFolder }) =>
      parley('--json', 'cluster', 'status', '--data', dataFolder).includes('"writable":true'),
    ),
  );
}

// Starts Chromium with its own home folder and /etc/hosts, which has one line for each node's address.
// Chromium's built-in resolver is disabled, because it would use only the first of those lines, and so reach
// only one node.
function startBrowser(launch: LaunchOptions): Promise<Browser> {
  mkdirSync(join(folder, '.pki/nssdb'), { recursive: true });
  run('certutil', '-d', 'sql:.pki/nssdb', '-N', '--empty-password');
  run('certutil', '-d', 'sql:.pki/nssdb', '-A', '-t', 'C,,', '-n', 'parley', '-i', 'tls/authority.crt');
  writeFileSync(join(folder, 'hosts'), kHosts.map((host) => `${host} ${kName}\n`).join(''));
  const unshare = process.getuid?.() === 0 ? 'unshare --mount' : 'unshare --mount --map-root-user';
  writeFileSync(
    join(folder, 'browser'),
    `#!/bin/sh\nexec ${unshare} sh -c 'mount --bind ~/hosts /etc/hosts && exec "$CHROMIUM" "$@"' sh "$@"\n`,
    { mode: 0o700 },
  );
  return chromium.launch({
    executablePath: join(folder, 'browser'),
    args: [...(launch.args ?? []), '--disable-features=AsyncDns', '--no-proxy-server'],
    env: { ...process.env, HOME: folder, RESOLV_MULTI: 'on', CHROMIUM: launch.executablePath ?? '' },
  });
}

test.beforeAll(async ({ launchOptions }) => {
  folder = mkdtempSync(join(tmpdir(), 'parley-e2e-'));
  await startNodes();
  browser = await startBrowser(launchOptions);
});

test.afterAll(async () => {
  await Promise.all([...nodes.values()].map((node) => node.stop()));
  await browser?.close();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

test('at one HTTPS address all features work, and nothing is lost when the serving node dies', async () => {
  test.slow(); // This test visits many features in the full browser, so it needs much CPU time.
  const context = await browser!.newContext({
    permissions: ['clipboard-read', 'clipboard-write', 'notifications'],
  });
  const consoles = new ConsoleWatch({ wasFaulty: true, isOrigin: (url) => new URL(url).origin === origin });
  consoles.watch(context);
  const page = await context.newPage();
  const chat = new ChatPage(page, origin);
  const served = await (await page.goto(origin))?.serverAddr();
  expect(
    await page.evaluate(
      () => (performance.getEntriesByType('navigation')[0] as PerformanceNavigationTiming).nextHopProtocol,
    ),
  ).toBe('h2');
  await chat.register('ann');
  await chat.expectLive();
  await chat.visit('#/with/ann');
  await chat.send('before');
  await chat.expectCommitted('before');

  await chat.messages.first().hover();
  await chat.messages.first().getByRole('button', { name: 'Copy text' }).click();
  await expect.poll(() => page.evaluate(() => navigator.clipboard.readText())).toBe('before');

  await test.step('a message notifies, a click leads to it, and reading closes it', async () => {
    const shown = await watchNotifications(page);
    const ben = new ChatPage(await browser!.newPage(), origin);
    consoles.watch(ben.page.context());
    await ben.visit();
    await ben.register('ben');
    await ben.expectLive();
    await ben.visit('#/with/ann');
    // Pretend that the tab is in the background, so that new messages cause notifications. Under automation,
    // every tab would otherwise report that it has the focus.
    await page.evaluate(() => {
      document.hasFocus = () => false;
    });
    const notify = async (body: string): Promise<void> => {
      await ben.send(body);
      await expect.poll(shown).toEqual([`ben: ${body}`]);
    };
    await notify('lunch?');
    await ben.send('**the code** is 4821');
    await expect.poll(shown).toEqual(['ben: the code is 4821']);
    await notify('at noon');
    await context
      .serviceWorkers()[0]!
      .evaluate(
        `registration.getNotifications().then(([notification]) => dispatchEvent(new NotificationEvent('notificationclick', { notification })))`,
      );
    await expect(chat.log('ben')).toBeVisible();
    await notify('or later');
    await page.evaluate(() => {
      document.hasFocus = () => true;
      dispatchEvent(new Event('focus'));
    });
    await expect.poll(shown).toEqual([]);
    await ben.page.close();
    await chat.row('ann').click();
  });

  const servingNode = nodes.get(served?.ipAddress ?? '');
  expect(servingNode?.isRunning).toBe(true);
  await servingNode?.stop();
  await chat.send('meanwhile');
  await chat.expectCommitted('meanwhile');
  await chat.composer.fill('a draft');
  await page.reload();
  await chat.expectLive();
  await chat.expectBodies(['before', 'meanwhile']);
  await expect(chat.composer).toHaveValue('a draft');
  expect(consoles.errors(), 'errors on consoles').toEqual([]);
});
