// Usage: npm run measure:markdown [-- PART_OF_A_NAME]
//
// Renders each message of test/ui/pathological_markdown.ts in Chromium, and prints the processor time that the
// main thread spent on parsing, rendering, layout and painting. Fails if a message exceeds the limit.
import { fileURLToPath } from 'node:url';

import { chromium } from 'playwright-core';
import { build } from 'vite';

const limit_ms = 100;
const entry = fileURLToPath(new URL('../test/ui/markdown_benchmark.tsx', import.meta.url));
const [{ output }] = await build({
  configFile: false,
  logLevel: 'warn',
  build: { write: false, minify: false, target: 'es2022', lib: { entry, name: 'page', formats: ['iife'] } },
});

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium' });
const results = [];
try {
  const page = await browser.newPage();
  await page.addStyleTag({ content: String(output.find(({ type }) => type === 'asset').source) });
  await page.addScriptTag({ content: output.find(({ type }) => type === 'chunk').code });
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const busy_ms = async () =>
    (await devtools.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration')
      .value * 1000;
  const show = (name) => page.evaluate((shown) => globalThis.benchmark.show(shown), name);
  for (const name of await page.evaluate(() => globalThis.benchmark.names())) {
    if (!name.includes(process.argv[2] ?? '')) continue;
    await show('');
    const before_ms = await busy_ms();
    await show(name);
    results.push({ name, time_ms: (await busy_ms()) - before_ms });
  }
} finally {
  await browser.close();
}

results.sort((a, b) => a.time_ms - b.time_ms);
for (const { name, time_ms } of results) console.log(`${time_ms.toFixed(0).padStart(6)} ms  ${name}`);
if (results.some(({ time_ms }) => time_ms > limit_ms)) {
  console.error(`a message exceeds the limit of ${limit_ms} ms`);
  process.exit(1);
}
