// Runs the web app in Debian's Chromium against real clusters. Use `npm run e2e`, or
// `npm run e2e -- -g "NAME"` for one test.
import { defineConfig } from '@playwright/test';

import { kChromiumFlags } from '../test/chromium_flags';

// Generous enough for a busy machine, so that a timeout indicates a real failure.
const kExpect_ms = Number(process.env['PARLEY_E2E_TIMEOUT_MS'] ?? 30_000);
const kTest_ms = 120_000;

// Chromium's headless shell needs about 40% less CPU time than the full browser. It cannot show notifications,
// install an app or lose the focus, so the tests of those features use the full browser.
const kHeadlessShell = process.env['CHROMIUM'] ?? '/usr/bin/chromium-headless-shell';
const kFullBrowser = process.env['CHROMIUM'] ?? '/usr/bin/chromium';
const kFullBrowserSpecs =
  /\/(?:direct_messages|hostile_text|integrations|one_address|plain_http)\.spec\.ts$/u;

const browserAt = (executablePath: string) => ({ launchOptions: { executablePath, args: kChromiumFlags } });

export default defineConfig({
  testDir: '.',
  testMatch: '*.spec.ts',
  outputDir: '../../build/web/e2e',
  timeout: kTest_ms,
  expect: { timeout: kExpect_ms, toPass: { timeout: 2 * kExpect_ms } },
  // Each worker has a cluster of its own.
  workers: Number(process.env['PARLEY_E2E_WORKERS'] ?? 1),
  fullyParallel: false,
  forbidOnly: true,
  reporter: [['list', { printSteps: false }]],
  use: {
    browserName: 'chromium',
    viewport: { width: 1280, height: 800 },
    locale: 'en-GB',
    timezoneId: 'UTC',
    actionTimeout: kExpect_ms,
    screenshot: 'only-on-failure',
    trace: 'off',
  },
  projects:
    process.env['PARLEY_SCREENSHOTS'] === undefined
      ? [
          { name: 'headless shell', testIgnore: kFullBrowserSpecs, use: browserAt(kHeadlessShell) },
          { name: 'full browser', testMatch: kFullBrowserSpecs, use: browserAt(kFullBrowser) },
        ]
      : [{ name: 'screenshots', testMatch: 'screenshots.ts', use: browserAt(kFullBrowser) }],
});
