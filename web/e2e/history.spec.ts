// Tests of long conversations.
import { existsSync, readdirSync } from 'node:fs';

import { Api, kPassword } from './support/api';
import { ChatPage } from './support/chat_page';
import { Cluster } from './support/cluster';
import { expect, freshName, test } from './support/test';
import { daytimeZone } from './support/time_zone';

const kMany = 3_000;
const kMostShown = 300;

interface Climb {
  readonly seen: number; // The number of distinct messages that were rendered while scrolling up.
  readonly mostShown: number;
  readonly loads: number;
  // The largest distance by which the first visible message moved while older messages were prepended.
  readonly furthest_px: number;
}

// Scrolls up repeatedly until the start of the conversation. In every frame, it measures how far the first
// visible message has moved since the last scroll.
async function climb(chat: ChatPage): Promise<Climb> {
  return chat.log().evaluate(async (log) => {
    const frame = (): Promise<unknown> => new Promise((resolve) => requestAnimationFrame(resolve));
    const all = (): HTMLElement[] => [...log.querySelectorAll<HTMLElement>('article[data-key]')];
    const seen = new Set<string>();
    let mostShown = 0;
    let loads = 0;
    let furthest_px = 0;
    const take = (): void => {
      const shown = all();
      for (const element of shown) seen.add(element.querySelector('.body')?.textContent ?? '');
      mostShown = Math.max(mostShown, shown.length);
    };
    // Measure from the top of the list, not from the top of the window. When the web app adds older messages,
    // it keeps a visible message in place only relative to the list.
    const topOf = (element: Element): number =>
      element.getBoundingClientRect().top - log.getBoundingClientRect().top;
    const isStart = (): boolean => log.textContent.includes('This is the beginning of your conversation');
    take();
    for (let idle = 0; idle < 600;) {
      // Scroll up, but stop short of the top. At the top the browser clamps the scroll position to 0, which
      // could hide a wrong adjustment of that position by the web app.
      log.scrollTop = Math.min(log.scrollTop, 150);
      const edge = log.getBoundingClientRect().top;
      const anchor = all().find((element) => element.getBoundingClientRect().bottom > edge);
      if (!anchor) throw new Error('no message is in view');
      const first = all()[0];
      const top = topOf(anchor);
      if (isStart()) break;
      for (idle = 0; idle < 600 && all()[0] === first && !isStart(); ++idle) {
        await frame();
        furthest_px = Math.max(furthest_px, Math.abs(topOf(anchor) - top));
      }
      // Measure in the frame in which the older messages arrived, and in the following frames.
      for (let frames = 0; frames < 3; ++frames) {
        furthest_px = Math.max(furthest_px, Math.abs(topOf(anchor) - top));
        await frame();
      }
      loads += 1;
      take();
    }
    return { seen: seen.size, mostShown, loads, furthest_px };
  });
}

test('with 3,000 messages at most 300 are rendered, and loading older ones does not move the list', async ({
  open,
  person,
}) => {
  test.slow();
  const [ann, ben] = [await person('ann'), await person('ben')];
  const bodies = Array.from(
    { length: kMany },
    (_, index) =>
      `message ${String(index)}${index % 7 === 0 ? `\nwith ${'a longer text '.repeat(index % 40)}` : ''}`,
  );
  await ben.sendMany(ann.name, bodies);
  const chat = await open({ as: ann });
  // Switch off "Mark messages as read", so that the conversation opens at its end.
  await (await chat.openSettings()).getByRole('checkbox', { name: /^Mark messages/ }).uncheck();
  await chat.page.keyboard.press('Escape');
  await chat.open(ben.name);
  await expect(chat.messages.first()).toBeVisible();
  expect(await chat.messages.count()).toBeLessThanOrEqual(kMostShown);
  const found = await climb(chat);
  console.log(
    `  ${String(kMany)} messages: ${String(found.loads)} loads of older ones, at most ${String(found.mostShown)} in the document, moved by ${String(found.furthest_px)} px`,
  );
  expect(found.seen).toBe(kMany);
  expect(found.mostShown).toBeLessThanOrEqual(kMostShown);
  // Chromium scrolls by whole pixels, so an error below half a pixel is unavoidable.
  expect(found.furthest_px).toBeLessThan(0.5);

  // One click returns to the end, which includes a message that has just arrived.
  await ben.send(ann.name, 'the very newest');
  const newest = chat.page.getByRole('button', { name: /Newest|New messages/ });
  await expect(newest).toBeVisible();
  await newest.click();
  await expect(chat.message('the very newest')).toBeInViewport();
  expect(await chat.messages.count()).toBeLessThanOrEqual(kMostShown);
});

test('a message that arrives while the list is scrolled up moves nothing, and shows a button', async ({
  open,
  person,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  for (let index = 0; index < 60; ++index) await ben.send(ann.name, `line ${String(index)}`);
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  // Wait until the conversation has opened at its first unread message.
  await expect(chat.message('line 0')).toBeInViewport();
  await chat.message('line 20').scrollIntoViewIfNeeded();
  const place = await chat.offsetOf('line 20');
  await ben.send(ann.name, 'news');
  await expect(chat.page.getByRole('button', { name: /New messages/ })).toBeVisible();
  expect(await chat.offsetOf('line 20')).toBe(place);
  await chat.page.getByRole('button', { name: /New messages/ }).click();
  await expect(chat.message('news')).toBeInViewport();
});

// The cluster first runs with yesterday's date, and is then restarted with today's.
test('messages from different days have day separators', async ({ browser, consoles }) => {
  const library = readdirSync('/usr/lib')
    .map((name) => `/usr/lib/${name}/faketime/libfaketime.so.1`)
    .find((path) => existsSync(path));
  expect(library, 'faketime is installed').toBeDefined();
  const yesterday = { LD_PRELOAD: library!, FAKETIME: '-1d', FAKETIME_DONT_FAKE_MONOTONIC: '1' };
  const cluster = await Cluster.start({ nodes: 1, proxied: false }, yesterday);
  try {
    const [annName, benName] = [freshName('ann'), freshName('ben')];
    const [ann, ben] = [
      await Api.register(cluster.origin(1), annName),
      await Api.register(cluster.origin(1), benName),
    ];
    await ben.send(ann.name, 'said yesterday');
    await ann.send(ben.name, 'answered yesterday');
    await cluster.stop(1);
    await cluster.startNode(1);
    await cluster.waitUntilWritable();
    await ben.send(ann.name, 'said today');
    const context = await browser.newContext({ timezoneId: daytimeZone() });
    consoles.watch(context);
    const chat = new ChatPage(await context.newPage(), cluster.origin(1));
    await chat.visit();
    await chat.logIn(annName, kPassword);
    await chat.expectLive();
    await chat.open(benName);
    await chat.expectBodies(['said yesterday', 'answered yesterday', 'said today']);
    const order = await chat.log().locator('article .body, [role=separator]').allTextContents();
    expect(order.filter((text) => text !== 'New messages')).toEqual([
      'Yesterday',
      'said yesterday',
      'answered yesterday',
      'Today',
      'said today',
    ]);
    await context.close();
  } finally {
    await cluster.close();
  }
});
