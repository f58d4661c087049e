// Drives the lab's page, which `parley-lab` serves.
import { readFile } from 'node:fs/promises';

import { expect, test, type Locator, type Page } from '@playwright/test';

import { audit } from './support/axe';
import { startLab, type Lab } from './support/lab';

const kDesktop = { width: 1400, height: 900 };
const kPhone = { width: 390, height: 844 };

let lab: Lab;
let consoleErrors: string[];

test.use({ viewport: kDesktop, contextOptions: { reducedMotion: 'reduce' } });
test.beforeAll(async () => {
  lab = await startLab();
});
test.afterAll(() => lab.stop());
test.beforeEach(({ page }) => {
  consoleErrors = [];
  page.on('pageerror', (error) => consoleErrors.push(String(error)));
  page.on('console', (message) => {
    // Chromium logs each refused request, and the tests send bad traces on purpose.
    if (message.type() === 'error' && !/status of (400|413)/u.test(message.text()))
      consoleErrors.push(message.text());
  });
});
test.afterEach(() => expect(consoleErrors).toEqual([]));

const summary = (page: Page, protocol: string): Locator => page.getByRole('region', { name: protocol });
const stepper = (page: Page): Locator => page.getByRole('region', { name: 'Current step' });
const button = (page: Page, name: string): Locator => page.getByRole('button', { name, exact: true });
const stored = (page: Page, protocol: string, server: number): Locator =>
  summary(page, protocol)
    .getByRole('listitem', { name: `Server ${server}` })
    .locator('.message:not(.discarded)');

async function downloadOf(page: Page, name: string): Promise<Buffer> {
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, name).click()]);
  return readFile(await download.path());
}

// Returns the diagram texts that the browser has drawn over another text, or past the left or right edge.
function misplacedTexts(page: Page): Promise<string[]> {
  return page.locator('svg.diagram').evaluateAll((diagrams) =>
    diagrams.flatMap((diagram) => {
      const texts = [...diagram.querySelectorAll('text')].map((text) => ({ text, box: text.getBBox() }));
      // A text's box includes the font's line spacing, so only the middle of its height counts.
      const overlap = (a: DOMRect, b: DOMRect): boolean =>
        a.x < b.x + b.width && b.x < a.x + a.width && Math.abs(a.y - b.y) < 0.7 * a.height;
      return texts
        .filter(
          ({ box }, index) =>
            box.x < 0 || box.x + box.width > 380 || texts.slice(0, index).some((t) => overlap(t.box, box)),
        )
        .map(({ text }) => text.textContent);
    }),
  );
}

test('the story shows by keyboard alone why a majority is needed', async ({ page }) => {
  const [simple, raft] = [summary(page, 'Write to all'), summary(page, 'Raft')];
  const next = async (title: string): Promise<void> => {
    await page.keyboard.press('ArrowRight');
    await expect(stepper(page).getByRole('heading')).toContainText(title);
  };
  await page.goto(lab.url);
  for (const run of [simple, raft]) await expect(run).toContainText('Servers 1, 2 and 3 store “Hi Bob”.');
  await next('Server 1 crashes');
  await expect(raft).toContainText('is now the leader');
  await next('Bob reads');
  for (const run of [simple, raft]) await expect(run).toContainText('Bob sees “Hi Bob”.');

  await next('A partition');
  await next('Alice sends');
  await expect(simple).toContainText('Server 1 stores “Lunch?” Alice gets an acknowledgement');
  await expect(raft).toContainText('not a majority. Alice gets no acknowledgement');
  await next('Bob sends');
  for (const run of [simple, raft]) await expect(run).toContainText('Bob gets an acknowledgement');
  await next('The network heals');
  await expect(stored(page, 'Write to all', 1)).toHaveText(['Lunch?']);
  await expect(stored(page, 'Write to all', 2)).toHaveText(['I’m away']);
  await expect(stored(page, 'Raft', 1)).toHaveText(['I’m away']);
  await next('Server 1 crashes');
  await next('Server 1 restarts');
  await expect(simple).toContainText('An acknowledged message is lost.');
  await expect(raft).toContainText('No promise broken');
  await expect(page.locator('.diagram-step.current .violation')).toBeInViewport();

  await next('Wait for one server?');
  await expect(page.getByText('Bob misses the message in 6 of 9 cases.')).toBeVisible();
  await next('Wait for all three?');
  await expect(page.getByText('One crash stops the chat.')).toBeVisible();
  await next('Wait for a majority.');
  await expect(page.getByRole('cell', { name: 'found on' })).toHaveCount(9);

  await next('Server 3 crashes');
  await next('Server 2 crashes');
  await next('Alice sends');
  await expect(simple).toContainText('Alice gets an acknowledgement');
  await expect(raft).toContainText('Alice gets no acknowledgement');
  await next('Server 2 restarts');
  await next('Bob sends');
  await expect(raft).toContainText('Bob gets an acknowledgement');
  await page.keyboard.press('ArrowLeft');
  await page.reload();
  await expect(stepper(page)).toContainText('Server 2 restarts');
});

test('every example runs beside Raft, and the election storm can be watched', async ({ page, request }) => {
  const catalog = (await (await request.get(`${lab.url}api/catalog`)).json()) as {
    examples: { name: string; trace: { title: string; breaks?: string } }[];
  };
  expect(catalog.examples.length).toBeGreaterThan(4);
  for (const { name, trace } of catalog.examples) {
    await page.goto(`${lab.url}#examples/${name}/99`);
    await expect(page.locator('h1')).toHaveText(trace.title);
    await expect(page.locator('.stepper h2')).toContainText('Final check');
    await expect(summary(page, 'Raft')).toContainText('No promise broken');
    if (trace.breaks !== undefined) await expect(page.locator('.verdict.broken')).toHaveCount(1);
    expect(await misplacedTexts(page), name).toEqual([]);
  }
  await page.getByRole('link', { name: 'An election storm' }).click();
  await expect(stepper(page)).toContainText('Step 1 of');
  await expect(page.locator('.run-summary').first()).toContainText(
    /exchange [\d,]+ network messages.*Election requests/u,
  );
  await expect(page.locator('.diagram-step.current .burst')).toBeInViewport();
  await expect(page.getByText('The traffic never stops', { exact: true })).toBeVisible();
  await button(page, 'Continue in free mode').click();
  await expect(page.getByRole('combobox', { name: 'Protocol' })).toHaveValue('bully-latest-commit');
});

test('free mode builds a run by hand, saves it, opens it and exports its diagram', async ({ page }) => {
  const text = '<b>tea</b> & ☕';
  const open = (name: string, buffer: Buffer): Promise<void> =>
    page.locator('input[type=file]').setInputFiles({ name, mimeType: 'application/json', buffer });
  await page.goto(`${lab.url}#free`);
  await button(page, 'Cut these off').click();
  await page.getByLabel('Message text').fill(text);
  await page.keyboard.press('Enter');
  await expect(stored(page, 'Write to all', 1)).toHaveText([text]);
  await page.getByLabel('Message text').fill(text);
  await button(page, 'Bob sends').click();
  await expect(page.getByRole('alert')).toContainText('The step was not added');
  for (const name of ['Bob reads', 'Heal', 'Crash 1', 'Restart 1']) await button(page, name).click();
  await expect(summary(page, 'Write to all')).toContainText('An acknowledged message is lost.');

  const svg = (await downloadOf(page, 'Export SVG of Write to all')).toString();
  const description = await page.evaluate(
    (source) => new DOMParser().parseFromString(source, 'image/svg+xml').querySelector('desc')?.textContent,
    svg.replace(/<style>[^<]*<\/style>/u, ''), // The page's content security policy would report the style.
  );
  expect(description).toContain(`Alice sends “${text}”.`);
  const saved = await downloadOf(page, 'Save');
  await button(page, 'Undo').click();
  await expect(stepper(page)).toContainText('Server 1 crashes.');
  await button(page, 'Clear').click();
  await expect(stepper(page)).toContainText('No steps yet');

  await open('notes.txt', Buffer.from('not a trace'));
  await expect(page.getByRole('alert')).toContainText(/Cannot open notes\.txt: .*JSON/u);
  await open('huge.json', Buffer.alloc(2_000_000, ' '));
  await expect(page.getByRole('alert')).toContainText('at most 64 KiB');
  await open('saved.json', Buffer.from(`\uFEFF${saved.toString().replaceAll('\n', '\r\n')}`));
  await expect(stepper(page)).toContainText('Step 1 of 7');
  await expect(page.getByRole('alert')).toHaveCount(0);
  await page.getByRole('combobox', { name: 'Protocol' }).selectOption('bully');
  await expect(page.locator('.run-summary').first()).toContainText('Bully');
});

test('the page fits a phone and a desktop, and axe finds nothing serious in either theme', async ({
  page,
}) => {
  const views = {
    'story/2/6': '.violation-text',
    'story/3/1': '.quorums',
    examples: '.background',
    free: 'fieldset',
  };
  for (const [colorScheme, viewport] of [
    ['light', kPhone],
    ['dark', kDesktop],
  ] as const) {
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    for (const [view, content] of Object.entries(views)) {
      await page.goto(`${lab.url}#${view}`);
      await expect(page.locator(content).first()).toBeAttached();
      await expect(page.locator('[aria-busy]')).toHaveCount(0);
      expect(await page.evaluate(() => document.documentElement.scrollWidth), view).toBe(viewport.width);
      expect(await audit(page), `${view} in the ${colorScheme} theme`).toEqual([]);
    }
  }
});

test('on a phone, Next brings both results into view', async ({ page }) => {
  await page.setViewportSize(kPhone);
  await page.goto(`${lab.url}#examples`);
  await page.getByRole('combobox', { name: 'Example' }).selectOption('split-brain');
  await expect(stepper(page)).toContainText('A partition');
  await page.goto(`${lab.url}#story/2`);
  await expect(page.getByRole('link', { name: 'The network splits' })).toHaveAttribute(
    'aria-current',
    'step',
  );
  // Playwright's click() would scroll the page by itself, so dispatch the event directly.
  await button(page, 'Next').dispatchEvent('click');
  await expect(summary(page, 'Raft')).toContainText('Alice gets no acknowledgement');
  const [raft, bar] = [await summary(page, 'Raft').boundingBox(), await stepper(page).boundingBox()];
  expect(raft!.y + raft!.height).toBeLessThan(bar!.y);
});
