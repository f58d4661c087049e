// Compares the main-thread time of two builds of the web app when switching rooms and when scrolling back.
//
//   node bench/room_switch.mjs BASELINE_PARLEYD CANDIDATE_PARLEYD
//
// The baseline creates a chat, and both programs serve a copy of it. The candidate must be able to read the
// baseline's data, so the baseline must not be the newer release. All figures are CPU time of Chromium's main
// thread, on which other load has little effect. The exit code is 1 if the candidate exceeds kMaxRatio or
// kMaxTask_ms.
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { chromium } from 'playwright-core';

import {
  kBigRoom,
  kPassword,
  kReader,
  kVisitedRooms,
  lastWordsOf,
  seedChat,
  startNode,
} from './seeded_chat.mjs';

const kMaxRatio = 0.5;
const kMaxTask_ms = 100;
const kRounds = 2;
// The measurement of a switch continues for this long after the newest message has appeared, to include work
// that the app defers.
const kSettle_ms = 1_400;
const kScrolledMessages = 400;

const median = (values) => [...values].sort((a, b) => a - b)[values.length >> 1];

async function logIn(browser, origin) {
  const page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
  await page.goto(origin);
  await page.fill('input[name=username]', kReader);
  await page.fill('input[name=password]', kPassword);
  await page.keyboard.press('Enter');
  await page.waitForSelector(`a[href^="#/room/${kBigRoom}"]`);
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const busyTime_ms = async () => {
    const { metrics } = await devtools.send('Performance.getMetrics');
    return metrics.find(({ name }) => name === 'TaskDuration').value * 1_000;
  };
  return { page, busyTime_ms };
}

// Runs in the page, because Playwright's own waiting would add to the measured time.
function clickAndAwaitPaint([room, words]) {
  return new Promise((resolve, reject) => {
    const observer = new MutationObserver(() => {
      if (!document.querySelector('.log')?.textContent.includes(words)) return;
      observer.disconnect();
      requestAnimationFrame(() => setTimeout(resolve));
    });
    observer.observe(document.body, { childList: true, subtree: true });
    setTimeout(() => reject(new Error(`#${room} did not open`)), 60_000);
    document.querySelector(`a[href^="#/room/${room}"]`).click();
  });
}

async function switchTo({ page, busyTime_ms }, room) {
  const before = await busyTime_ms();
  await page.evaluate(clickAndAwaitPaint, [room, lastWordsOf(room)]);
  const shown = await busyTime_ms();
  await pause(kSettle_ms);
  return { shown: shown - before, total: (await busyTime_ms()) - before };
}

// Returns the CPU time of the longest task while the mouse wheel scrolls back through the big room.
async function longestScrollTask_ms(browser, { page }) {
  const oldestShown = () =>
    page.evaluate(() => Number(/No\. (\d+)/u.exec(document.querySelector('.message .body').textContent)[1]));
  const goal = (await oldestShown()) - kScrolledMessages;
  await page.mouse.move(900, 400);
  await browser.startTracing(page, { categories: ['toplevel'] });
  for (let turns = 0; (await oldestShown()) > goal; ++turns) {
    if (turns > 1_000) throw new Error('the list does not load older messages');
    await page.mouse.wheel(0, -700);
    await pause(50);
  }
  const { traceEvents } = JSON.parse((await browser.stopTracing()).toString());
  const mainThreads = traceEvents.filter(({ args }) => args?.name === 'CrRendererMain');
  const tasks = traceEvents.filter(
    ({ pid, tid, tdur }) => tdur && mainThreads.some((thread) => thread.pid === pid && thread.tid === tid),
  );
  if (tasks.length === 0) throw new Error('the trace has no tasks of the main thread');
  return tasks.reduce((longest, { tdur }) => Math.max(longest, tdur), 0) / 1_000;
}

// The two builds are measured in alternation, so that a change in the machine's load affects both alike.
async function measure(browser, origins) {
  const apps = [];
  for (const origin of origins) apps.push({ ...(await logIn(browser, origin)), switches: [] });
  for (const app of apps) await switchTo(app, kBigRoom); // Warms up the app before it is measured.
  for (let round = 0; round < kRounds; ++round)
    for (const room of [...kVisitedRooms, kBigRoom])
      for (const app of apps) app.switches.push(await switchTo(app, room));
  const results = [];
  for (const app of apps)
    results.push({
      shown: median(app.switches.map(({ shown }) => shown)),
      total: median(app.switches.map(({ total }) => total)),
      task: await longestScrollTask_ms(browser, app),
    });
  return results;
}

function report([baseline, candidate]) {
  const row = (label, ...cells) =>
    console.log(label.padEnd(52) + cells.map((cell) => cell.padStart(11)).join(''));
  const figures = (label, name) =>
    row(
      label,
      baseline[name].toFixed(0),
      candidate[name].toFixed(0),
      (candidate[name] / baseline[name]).toFixed(2),
    );
  row('Main-thread CPU time in ms', 'baseline', 'candidate', 'ratio');
  figures('Room switch until painted, median', 'shown');
  figures('Room switch with deferred work, median', 'total');
  figures(`Longest task while scrolling back ${kScrolledMessages} messages`, 'task');
  const holds = candidate.total <= baseline.total * kMaxRatio && candidate.task <= kMaxTask_ms;
  console.log(
    `Limits (switch with deferred work: ratio ${kMaxRatio}; task: ${kMaxTask_ms} ms): ${holds ? 'met' : 'MISSED'}`,
  );
  return holds;
}

async function main(programs) {
  const folder = mkdtempSync(join(tmpdir(), 'parley-bench-'));
  const nodes = [];
  let browser;
  try {
    const data = ['baseline', 'candidate'].map((name) => join(folder, name));
    nodes.push(await startNode(programs[0], data[0]));
    await seedChat(nodes[0].origin);
    await nodes.pop().stop();
    cpSync(data[0], data[1], { recursive: true });
    for (const index of [0, 1]) nodes.push(await startNode(programs[index], data[index]));
    browser = await chromium.launch({
      executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium',
      args: [
        '--no-sandbox',
        '--disable-gpu',
        '--disable-background-networking',
        '--disable-component-update',
      ],
    });
    return report(
      await measure(
        browser,
        nodes.map(({ origin }) => origin),
      ),
    );
  } finally {
    await browser?.close();
    for (const node of nodes) await node.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

if (process.argv.length === 4) {
  process.exitCode = (await main(process.argv.slice(2))) ? 0 : 1;
} else {
  console.error('Usage: node bench/room_switch.mjs BASELINE_PARLEYD CANDIDATE_PARLEYD');
  process.exitCode = 2;
}
