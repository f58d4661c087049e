// Tests of direct conversations between two users in separate browsers.
import { chromium, type Request } from '@playwright/test';

import { expect, test } from './support/test';
import { kTimeout_ms, until } from './support/wait';

const kMethod = /\/parley\.v1\.\w+\/(\w+)$/;
// The number of heartbeats for which an idle tab must send no request. Six heartbeats take at least ten seconds.
const kQuiet = 6;

const methodOf = (request: Request): string => kMethod.exec(request.url())?.[1] ?? request.url();

test('two browsers chat live through two different nodes, without polling', async ({
  open,
  person,
  launchOptions,
}) => {
  test.slow();
  const ann = await person('ann');
  const ben = await person('ben');
  const second = await chromium.launch(launchOptions);
  try {
    const anns = await open({ as: ann, node: 1 });
    const bens = await open({ as: ben, node: 2, in: second });
    await anns.open(ben.name);
    await anns.send('Are you there?');
    await anns.expectStatus('Are you there?', 'Sent');
    await bens.expectRow(ann.name, 'Are you there?', 1);
    await bens.open(ann.name);
    await anns.expectStatus('Are you there?', 'Read');

    // An idle tab must not poll for messages. Wait for a period in which the tab sends no request and
    // receives only heartbeats, one every two seconds. That period may not start at once, because the tab
    // sends requests after the user's actions, while there is no leader, and to refresh the online status.
    const devtools = await bens.page.context().newCDPSession(bens.page);
    await devtools.send('Network.enable');
    let heard = 0;
    const asked: Request[] = [];
    devtools.on('Network.dataReceived', () => {
      heard += 1;
    });
    bens.page.on('request', (request) => {
      asked.push(request);
      heard = 0;
    });
    // `heard` counts every arrival of data as a heartbeat. Reset it when a request finishes, because the data
    // that arrived was that request's response.
    bens.page.on('requestfinished', () => {
      heard = 0;
    });
    await until(
      `${String(kQuiet)} heartbeats, and nothing is asked in between`,
      () => heard >= kQuiet,
      2 * kTimeout_ms,
    );
    asked.length = 0;

    const lines = ['one', 'two', 'three', 'four', 'five'];
    for (const line of lines) {
      await anns.send(line);
      await expect(bens.message(line)).toBeVisible();
    }
    await bens.expectBodies(['Are you there?', ...lines]);
    await bens.send('All five.');
    await expect(anns.message('All five.')).toBeVisible();
    await bens.expectCommitted('All five.');
    for (const line of lines) await anns.expectStatus(line, 'Read');
    // The tab should have made requests only for reading and replying. If there is no leader or a node is
    // slow, it also retries and probes other nodes. A retried write has the same request id and thus the same
    // body. To count such a write only once, `writes` returns the number of distinct bodies.
    const all = (wanted: string): Request[] => asked.filter((request) => methodOf(request) === wanted);
    const writes = (wanted: string): number =>
      new Set(all(wanted).map((request) => request.postDataBuffer()?.toString('latin1'))).size;
    // GetProfiles polls the online status, for which there is no event.
    const expected = [
      'MarkRead',
      'GetUnreadCounts',
      'SendMessage',
      'SendTyping',
      'GetStatus',
      'Watch',
      'GetAccount',
      'GetProfiles',
    ];
    expect(asked.map(methodOf).filter((method) => !expected.includes(method))).toEqual([]);
    expect(writes('SendMessage')).toBe(1);
    expect(writes('MarkRead')).toBeLessThanOrEqual(lines.length);
    // Each MarkRead causes one reload of the unread counts. It causes a second reload if another MarkRead
    // takes effect while the first reload is in progress.
    const answers = await Promise.all(all('GetUnreadCounts').map((request) => request.response()));
    expect(answers.filter((answer) => answer?.ok()).length).toBeLessThanOrEqual(2 * writes('MarkRead'));
  } finally {
    await second.close();
  }
});

test('unread messages show in the badge, the preview and the title until they are seen', async ({
  open,
  person,
}) => {
  const [ann, ben, cleo] = [await person('ann'), await person('ben'), await person('cleo')];
  await ben.send(ann.name, 'first from ben');
  const chat = await open({ as: ann });
  await expect(chat.page).toHaveTitle('(1) Parley');
  await ben.send(ann.name, 'second from ben');
  await cleo.send(ann.name, 'hello from cleo');
  await expect(chat.page).toHaveTitle('(3) Parley');
  await chat.expectRow(ben.name, 'second from ben', 2);
  await chat.expectRow(cleo.name, 'hello from cleo', 1);
  // The newest conversation is on top.
  await expect(chat.list.getByRole('listitem').getByRole('link').first()).toHaveAccessibleName(
    new RegExp(`^${cleo.name}`),
  );

  await chat.open(ben.name);
  await expect(chat.page.getByRole('separator', { name: 'New messages' })).toBeVisible();
  await expect(chat.page).toHaveTitle('(1) Parley');
  await chat.expectRow(ben.name, 'second from ben');
  await chat.open(cleo.name);
  await expect(chat.page).toHaveTitle('Parley');
  expect(await ann.unread()).toBe(0);
});

test('a message is marked as read only when it is seen in a focused window with the setting on', async ({
  open,
  person,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const bens = await open({ as: ben });
  await bens.open(ann.name);
  await bens.send('seen when opened');
  const anns = await open({ as: ann, node: 2 });
  await anns.expectRow(ben.name, 'seen when opened', 1);
  await bens.expectStatus('seen when opened', 'Sent');
  await anns.open(ben.name);
  await bens.expectStatus('seen when opened', 'Read');

  // A message that arrives while the window has no focus stays unread until the focus returns.
  const devtools = await anns.page.context().newCDPSession(anns.page);
  await devtools.send('Emulation.setFocusEmulationEnabled', { enabled: false });
  const other = await anns.page.context().newPage();
  await other.bringToFront();
  await until('the window has no focus', () => anns.page.evaluate(() => !document.hasFocus()));
  await bens.send('arrived behind her back');
  await expect(anns.page).toHaveTitle('(1) Parley');
  await bens.expectStatus('arrived behind her back', 'Sent');
  await devtools.send('Emulation.setFocusEmulationEnabled', { enabled: true });
  await anns.page.bringToFront();
  await bens.expectStatus('arrived behind her back', 'Read');
  await expect(anns.page.locator('.unread-divider + [data-key]')).toContainText('arrived behind her back');
  await other.close();

  // A message also stays unread if the user has switched off marking as read.
  const settings = await anns.openSettings();
  await settings.getByRole('checkbox', { name: 'Mark messages as read when I see them' }).uncheck();
  await anns.page.keyboard.press('Escape');
  await bens.send('seen in secret');
  await expect(anns.message('seen in secret')).toBeVisible();
  await anns.send('an answer that comes after it');
  await expect(bens.message('an answer that comes after it')).toBeVisible();
  await bens.expectStatus('seen in secret', 'Sent');
  expect(await ann.unread()).toBe(1);
  await anns.page.reload();
  await anns.expectLive();
  await expect(anns.message('seen in secret')).toBeVisible();
  await expect(
    (await anns.openSettings()).getByRole('checkbox', { name: /^Mark messages/ }),
  ).not.toBeChecked();
  await anns.page.getByRole('checkbox', { name: /^Mark messages/ }).check();
  await anns.page.keyboard.press('Escape');
  await bens.expectStatus('seen in secret', 'Read');
});

test('users are found by part of their name or by a glob, and a conversation can be started', async ({
  open,
  person,
}) => {
  const stem = `z${Date.now().toString(36)}`;
  const [ann, first, second] = [
    await person('ann'),
    await person(`${stem}-first`),
    await person(`${stem}-second`),
  ];
  const chat = await open({ as: ann });
  await chat.page.getByRole('button', { name: 'Find people' }).first().click();
  const field = chat.switcher.getByRole('combobox');
  await field.fill(stem.toUpperCase());
  await expect(chat.switcher.getByRole('option')).toHaveCount(2);
  await field.fill(`${stem}-s*`);
  await expect(chat.switcher.getByRole('option')).toHaveCount(1);
  await expect(chat.switcher.getByRole('option')).toContainText(second.name);
  await field.fill(`${stem}-nobody`);
  await expect(chat.switcher.getByText(/No results for/)).toBeVisible();
  await field.fill(first.name);
  await expect(chat.switcher.getByRole('option')).toHaveCount(1);
  await field.press('Enter');
  await expect(chat.log(first.name)).toBeVisible();
  await expect(chat.page.getByText('This is the beginning of your conversation')).toBeVisible();
  await chat.send('nice to find you');
  await chat.expectStatus('nice to find you', 'Sent');
  await chat.expectRow(first.name, 'You: nice to find you');
  expect((await first.conversation(ann.name)).map((message) => message.body)).toEqual(['nice to find you']);
});

test('a message can be copied, and deleted for one user only', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const text = 'two lines,\n  the second one indented';
  await ben.send(ann.name, text);
  await ben.send(ann.name, 'goes away');
  const chat = await open({ as: ann, permissions: ['clipboard-read', 'clipboard-write'] });
  await chat.open(ben.name);
  const first = chat.messages.first();
  await first.hover();
  // The toast is shown for only 2.6 s. Look for it with a script that runs in the page. If the test process
  // polled for the toast instead, it could be too slow to see it.
  const said = chat.page.waitForFunction(() => document.querySelector('.toast')?.textContent === 'Copied.');
  await Promise.all([said, first.getByRole('button', { name: 'Copy text' }).click()]);
  expect(await chat.page.evaluate(() => navigator.clipboard.readText())).toBe(text);

  const doomed = chat.message('goes away');
  await doomed.hover();
  await doomed.getByRole('button', { name: 'Delete' }).click();
  await chat.page
    .getByRole('dialog', { name: 'Delete this message?' })
    .getByRole('button', { name: 'Delete', exact: true })
    .click();
  await expect(doomed).toHaveCount(0);
  await chat.expectBodies([text]);
  expect((await ann.conversation(ben.name)).map((message) => message.body)).toEqual([text]);
  expect((await ben.conversation(ann.name)).map((message) => message.body)).toEqual([text, 'goes away']);
});

test('an undeliverable message is marked as failed with its reason, and can be discarded', async ({
  open,
  person,
  consoles,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  await chat.send('while you were here');
  await chat.expectStatus('while you were here', 'Sent');
  consoles.wasOffline = true;
  consoles.expectRefusal(404);
  await chat.page.context().setOffline(true);
  await expect(chat.banner).toHaveAttribute('data-connection', 'offline');
  await chat.send('too late');
  await chat.expectStatus('too late', 'Queued');
  await ben.deleteAccount();
  await chat.page.context().setOffline(false);
  await chat.expectStatus('too late', 'Failed');
  await expect(chat.message('too late')).toContainText('Not sent. This account no longer exists.');
  await chat.message('too late').getByRole('button', { name: 'Discard' }).click();
  await expect(chat.message('too late')).toHaveCount(0);
});

test('two tabs of one account show the same data and share one stream', async ({
  open,
  person,
  consoles,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const first = await open();
  const context = first.page.context();
  const streams = new Set<Request>();
  context.on('request', (request) => {
    if (request.url().endsWith('/Watch')) streams.add(request);
  });
  context.on('requestfinished', (request) => {
    streams.delete(request);
  });
  context.on('requestfailed', (request) => {
    streams.delete(request);
  });
  await first.logIn(ann.name);
  await first.expectLive();
  const page = await context.newPage();
  await page.goto(`${first.origin}/`);
  const { ChatPage } = await import('./support/chat_page');
  const second = new ChatPage(page, first.origin);
  await second.expectLive();
  await first.open(ben.name);
  await first.composer.fill('half a thou');
  await second.open(ben.name);
  await expect(second.composer).toHaveValue('half a thou');
  await second.send('a whole thought');
  await first.expectStatus('a whole thought', 'Sent');
  await second.expectStatus('a whole thought', 'Sent');
  await expect(first.composer).toHaveValue('');
  await ben.send(ann.name, 'heard');
  await expect(first.message('heard')).toHaveCount(1);
  await expect(second.message('heard')).toHaveCount(1);
  await first.send('from the first');
  await second.expectCommitted('from the first');
  for (const tab of [first, second]) await tab.expectBodies(['a whole thought', 'heard', 'from the first']);
  // Poll, because there may briefly be two streams: a new tab also becomes the leader tab if the first tab's
  // heartbeat reaches it late.
  await expect.poll(() => streams.size, 'one stream for both').toBe(1);

  // When the older tab closes, the other takes over.
  await first.page.close();
  await ben.send(ann.name, 'still there?');
  await expect(second.message('still there?')).toHaveCount(1);
  await second.send('of course');
  await second.expectCommitted('of course');

  const third = new ChatPage(await second.page.context().newPage(), first.origin);
  await third.visit();
  await third.expectLive();
  const settings = await third.openSettings();
  // The settings dialog's calls that are still in flight at the logout will get status 401.
  consoles.expectRefusal(401);
  await settings.getByRole('button', { name: 'Log out' }).click();
  await expect(third.loginScreen).toBeVisible();
  await expect(second.loginScreen).toBeVisible();
});
