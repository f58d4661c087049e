// Tests of the web app's download size and load time.
import { expect, test } from './support/test';

const kMost_bytes = 130_000;

test('the first view is smaller than 130 KB when compressed', async ({ open, person, cluster, consoles }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.post(await ben.makeRoom(ann.name, [ann]), `Good morning, @${ann.name}`);
  // Block the service worker, which would download all other parts of the app after the first view.
  const chat = await open({ serviceWorkers: 'block' });
  await expect(chat.loginScreen).toBeVisible();
  const requested = await chat.page.evaluate(() =>
    performance.getEntriesByType('resource').map(({ name }) => new URL(name).pathname),
  );
  const assets = requested.filter((path) => path.startsWith('/assets/'));
  expect(assets.map((path) => path.split('.').at(-1))).toEqual(expect.arrayContaining(['css', 'js']));
  // Block all further downloads, to check that the start screen needs no more files.
  consoles.wasOffline = true;
  await chat.page.route('**/assets/*', (route) => route.abort());
  await chat.logIn(ann.name);
  await expect(chat.page.getByRole('region', { name: 'Activity' })).toContainText('Good morning');
  await expect(chat.room(ann.name)).toBeVisible();
  let total = 0;
  for (const path of ['/', '/sw.js', '/icon.svg', '/parley.webmanifest', ...assets]) {
    const response = await fetch(cluster.origin(1) + path, { headers: { 'accept-encoding': 'gzip' } });
    await response.text();
    expect(response.status, path).toBe(200);
    // `fetch` decompresses the body, so take the transferred size from the header.
    total += Number(response.headers.get('content-length') ?? NaN);
  }
  console.log(`  the first view: ${String(total)} bytes compressed`);
  expect(total).toBeLessThan(kMost_bytes);
});

test('the parts that load on demand work offline', async ({ open, person, consoles }) => {
  const ann = await person('ann');
  await ann.send(ann.name, 'Notes');
  const chat = await open({ as: ann });
  await chat.page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  await chat.row(ann.name).click();
  await chat.expectBodies(['Notes']);
  consoles.wasOffline = true;
  await chat.page.context().setOffline(true);
  await chat.send('```js\nlet a;\n```');
  await chat.composer.fill(':ow');
  await expect(chat.page.getByRole('option', { selected: true })).toContainText(':owl:');
  await chat.send('**Later** :tada:');
  await expect(chat.messages.locator('strong, .hljs-keyword')).toHaveText(['let', 'Later']);
  await expect(chat.messages.last()).toContainText('🎉');
});

test('without a service worker, a conversation opens after the node that served the web app has failed', async ({
  open,
  person,
  cluster,
}) => {
  const ann = await person('ann');
  await ann.send(ann.name, 'Notes');
  const chat = await open({ as: ann, serviceWorkers: 'block' });
  await chat.page.waitForFunction(() =>
    performance.getEntriesByType('resource').some(({ name }) => name.includes('/conversation_part-')),
  );
  await chat.page.waitForFunction(() => localStorage.getItem('parley.nodes'));
  await cluster.kill(1);
  await chat.row(ann.name).click();
  await chat.expectBodies(['Notes']);
});

test('a part that cannot be loaded is reported, and the text stays readable', async ({
  open,
  person,
  consoles,
}) => {
  const ann = await person('ann');
  const chat = await open({ serviceWorkers: 'block' });
  consoles.wasOffline = true; // Keeps the console error for the aborted download below from failing the test.
  await chat.page.route('**/commonmark_parser-*.js', (route) => route.abort());
  await ann.send(ann.name, '**Later**');
  await chat.logIn(ann.name);
  await chat.row(ann.name).click();
  await expect(chat.page.getByRole('alert')).toContainText(/couldn't be loaded.*Reload/);
  await expect(chat.messages).toContainText('**Later**');
  await chat.page.unrouteAll();
  await chat.page.reload();
  await expect(chat.messages.locator('strong')).toHaveText('Later');
});

test('the web app loads only from the cluster, and its assets are compressed and cacheable', async ({
  open,
  person,
  cluster,
}) => {
  const ann = await person('ann');
  const chat = await open({ as: ann });
  const devtools = await chat.page.context().newCDPSession(chat.page);
  await devtools.send('Network.enable');
  await devtools.send('Network.setCacheDisabled', { cacheDisabled: false });
  const origins = cluster.ids.map((id) => cluster.origin(id));
  const elsewhere: string[] = [];
  chat.page.on('request', (request) => {
    if (!origins.includes(new URL(request.url()).origin)) elsewhere.push(request.url());
  });
  await chat.page.reload();
  await chat.expectLive();
  expect(elsewhere, 'nothing comes from anywhere else').toEqual([]);
  const asset = await chat.page.evaluate(() => document.querySelector('script')?.src ?? '');
  const response = await fetch(asset);
  expect(response.headers.get('cache-control')).toMatch(/immutable/);
  expect(response.headers.get('content-encoding')).toMatch(/br|gzip/);
});

test('the time to the first paint is measured', { tag: '@long' }, async ({ open, person, cluster }) => {
  const ann = await person('ann');
  const times: { first: number; painted: number; usable: number }[] = [];
  for (const id of cluster.ids) {
    const chat = await open({ node: id });
    await expect(chat.loginScreen).toBeVisible();
    // An element can be in the DOM before the first paint has been recorded.
    await chat.page.waitForFunction(() => performance.getEntriesByName('first-contentful-paint').length > 0);
    times.push(
      await chat.page.evaluate(() => {
        const paint = performance.getEntriesByName('first-contentful-paint')[0]?.startTime ?? NaN;
        const [navigation] = performance.getEntriesByType('navigation');
        const entry = navigation as PerformanceNavigationTiming | undefined;
        return {
          first: Math.round(entry?.responseStart ?? NaN),
          painted: Math.round(paint),
          usable: Math.round(entry?.loadEventEnd ?? NaN),
        };
      }),
    );
    await chat.page.context().close();
  }
  const chat = await open({ as: ann });
  const started = Date.now();
  await chat.page.reload();
  await chat.expectLive();
  const painted = times.map((time) => time.painted).sort((a, b) => a - b);
  console.log(
    `  first view after ${painted.join(', ')} ms (empty cache), first byte after ${times.map((time) => time.first).join(', ')} ms; a reload is live after ${String(Date.now() - started)} ms`,
  );
  for (const each of painted) expect(each).toBeGreaterThan(0);
});
