// Tests of attaching, uploading, viewing and downloading files, including through failovers.
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Locator, Page } from '@playwright/test';

import { FileService, type File as Sent } from '../src/gen/parley/v1/api_pb';
import { AdminService } from '../src/gen/parley/v1/on_demand_pb';
import { kLatitude, withExif } from '../test/exif';
import type { Api } from './support/api';
import { audit } from './support/axe';
import { kDarkPhone, kReducedMotion } from './support/devices';
import { chart } from './support/drawing';
import { expect, test, type ChatPage } from './support/test';

test.use({ clusterOptions: { nodes: 5, proxied: false } });

const kNotes = { name: 'הערות <b>.txt', mimeType: 'text/plain', buffer: Buffer.from('<script>Grüße') };

// An animation with two frames of 200 by 150 pixels.
const kAnimatedWebp =
  'UklGRpAAAABXRUJQVlA4WAoAAAACAAAAxwAAlQAAQU5JTQYAAAD/////AABBTk1GLgAAAAAAAAAAAMcAAJUAACwBAAJWUDhMFQAAAC/HQCUABxCFjv4HABTp/3+K6H9KKgBBTk1GLgAAAAAAAAAAAMcAAJUAACwBAABWUDhMFQAAAC/HQCUABxBR6P4HABTp/3+K6H9KKgA=';

const button = (within: Page | Locator, name: string | RegExp): Locator =>
  within.getByRole('button', { name, exact: true }).last();
const link = (within: Page | Locator, name: string | RegExp): Locator =>
  within.getByRole('link', { name, exact: true }).last();
const uploadsOf = async (who: Api): Promise<Sent[]> => (await who.client(FileService).listUploads({})).files;

async function bytesOf(who: Api, origin: string, file: Sent | undefined): Promise<Buffer> {
  const { path } = await who.at(origin).client(FileService).getFile({ fileId: file!.id });
  return Buffer.from(await (await fetch(`${origin}/${path}`)).arrayBuffer());
}

async function bring(
  { composer }: ChatPage,
  how: 'paste' | 'drop',
  { name, mimeType, buffer }: { name: string; mimeType: string; buffer: Buffer },
): Promise<void> {
  await composer.evaluate(
    (field, given) => {
      const data = new DataTransfer();
      data.items.add(
        new File([Uint8Array.from(atob(given.bytes), (each) => each.charCodeAt(0))], given.name, {
          type: given.mimeType,
        }),
      );
      const flags = { bubbles: true, cancelable: true };
      field.dispatchEvent(
        given.how === 'drop'
          ? new DragEvent('drop', { ...flags, dataTransfer: data })
          : new ClipboardEvent('paste', { ...flags, clipboardData: data }),
      );
    },
    { how, name, mimeType, bytes: buffer.toString('base64') },
  );
}

async function expectAccessible({ page }: ChatPage): Promise<void> {
  expect.soft(await audit(page)).toEqual([]);
}

test('pasted, dropped and photographed files can be viewed, opened and saved through another node', async ({
  open,
  person,
  cluster,
  consoles,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const [anns, bens] = await Promise.all([
    open({ as: ann, ...kReducedMotion }),
    open({ as: ben, node: 2, ...kDarkPhone }),
  ]);
  const { page } = anns;
  await anns.open(ben.name);
  await bring(anns, 'paste', { name: 'screen.png', mimeType: 'image/png', buffer: await chart(page) });
  await bring(anns, 'drop', kNotes);
  await anns.attach({ name: 'logo.svg', mimeType: 'image/svg+xml', buffer: Buffer.from('<svg/>') });
  await expect(page.getByRole('list', { name: 'Attached files' }).locator('img')).toHaveCount(1);
  await anns.send('three things');
  await bens.showList();
  await bens.row(ann.name).click();
  await expect(bens.message('three things').locator('img')).toHaveJSProperty('naturalWidth', 800);
  await expect(link(bens.log(), /^Save logo ?.svg/)).toBeVisible();

  const photo = withExif(await chart(page, 'image/jpeg'));
  for (const keeps of [false, true]) {
    await bens.attach(
      { name: `${String(keeps)}.jpg`, mimeType: 'image/jpeg', buffer: photo },
      'Take a photo',
    );
    await bens.page.getByRole('checkbox', { name: 'Include location' }).setChecked(keeps);
    if (keeps) await expectAccessible(bens);
    await button(bens.page, 'Send').click();
    await expect(button(page, `View ${String(keeps)}.jpg`)).toBeVisible();
    const [sent] = await uploadsOf(ben);
    expect([sent?.width, (await bytesOf(ann, cluster.origin(3), sent)).includes(kLatitude)]).toEqual([
      360,
      keeps,
    ]);
  }
  await anns.expectBodies(['three things']);

  await button(page, 'View screen.png').click();
  await expect(page.getByAltText('screen.png')).toHaveJSProperty('naturalWidth', 900);
  await page.keyboard.press('ArrowRight');
  // Ben sent false.jpg with "Include location" off, so the web app removed the location from the photo's EXIF
  // data. Check that the app kept the EXIF tag that rotates the photo by 90 degrees. With that rotation, the
  // photo of 900 by 360 pixels is 900 pixels high.
  await expect(page.getByAltText('false.jpg')).toHaveJSProperty('naturalHeight', 900);
  await expectAccessible(anns);
  await page.keyboard.press('Escape');
  await expect(button(page, 'View screen.png')).toBeFocused();
  await expectAccessible(anns);

  await button(page, 'Pictures and files').click();
  const list = page.getByRole('dialog');
  await expect(link(list, /^Open .*txt/)).toHaveAttribute('href', /ticket=/);
  const [saved] = await Promise.all([
    page.waitForEvent('download'),
    link(list, `Download ${kNotes.name}`).click(),
  ]);
  expect(readFileSync(await saved.path())).toEqual(kNotes.buffer);
  await expectAccessible(anns);
  consoles.expectRefusal(404); // The file's new tab requests a favicon, which does not exist.
  const [tab] = await Promise.all([page.context().waitForEvent('page'), link(list, /^Open .*txt/).click()]);
  await expect(tab.locator('pre')).toHaveText('<script>Grüße');
});

test('a file opens when its link has expired', async ({ open, person, consoles }) => {
  const ann = await person('ann');
  const chat = await open({ as: ann, ...kReducedMotion });
  const { page } = chat;
  await chat.open(ann.name);
  await chat.attach(kNotes);
  await chat.send('old');
  const notes = link(page, /^Open .*txt/);
  await expect(notes).toHaveAttribute('href', /ticket=/);
  const expired = await notes.evaluate((each: HTMLAnchorElement) => each.href);
  await page.evaluate(() => {
    const now = Date.now.bind(Date);
    Date.now = () => now() + 3_600_000;
  });
  consoles.expectRefusal(404); // The file's new tab requests a favicon, which does not exist.
  // Dispatch a bare click event. A real click starts with pointer events, and those would make the web app renew the
  // expired link before the click.
  const [tab] = await Promise.all([page.context().waitForEvent('page'), notes.dispatchEvent('click')]);
  await expect(tab.locator('pre')).toHaveText('<script>Grüße');
  expect(tab.url()).not.toBe(expired);
});

test('the outbox keeps a file while offline, and does not send cancelled or oversized files', async ({
  open,
  person,
  consoles,
  cluster,
}) => {
  await (await cluster.admin()).client(AdminService).setFileLimits({ fileBytes: 1_000n });
  const ann = await person('ann');
  const chat = await open({ as: ann, host: 'localhost', ...kReducedMotion });
  const { page } = chat;
  await chat.open(ann.name);
  // Retry, because the web app accepts any file if the limits take too long to load.
  await expect(async () => {
    const remove = button(page, `Remove ${kNotes.name}`);
    if (await remove.isVisible()) await remove.click();
    await chat.attach({ ...kNotes, buffer: Buffer.alloc(2_000) });
    await expect(page.getByText('is too large (2 KB). The limit is 1 KB.')).toBeVisible({ timeout: 10_000 });
  }).toPass();
  await (await cluster.admin()).client(AdminService).setFileLimits({ fileBytes: 25_000_000n });
  await page.evaluate(() => navigator.serviceWorker.ready);
  consoles.wasOffline = true;
  await page.context().setOffline(true);
  for (const text of ['kept', 'cancelled']) {
    await chat.attach(kNotes);
    await chat.send(text);
    await chat.expectStatus(text, 'Queued');
  }
  await page.reload();
  await button(chat.message('cancelled'), 'Cancel upload').click();
  await chat.expectBodies(['kept']);
  await expectAccessible(chat);
  await page.context().setOffline(false);
  await chat.expectCommitted('kept');
  expect(
    await Promise.all((await uploadsOf(ann)).map((file) => bytesOf(ann, cluster.origin(2), file))),
  ).toEqual([kNotes.buffer]);
});

test('the web app warns before closing with files that are not yet in the outbox', async ({
  open,
  person,
}) => {
  const ann = await person('ann');
  const chat = await open({ as: ann });
  const asked: string[] = [];
  chat.page.on('dialog', (dialog) => {
    asked.push(dialog.type());
    void dialog.accept();
  });
  await chat.open(ann.name);
  await chat.attach(kNotes);
  await chat.send('kept');
  await chat.expectCommitted('kept');
  await chat.page.reload();
  expect(asked).toEqual([]);
  await chat.attach(kNotes);
  await chat.page.reload();
  expect(asked).toEqual(['beforeunload']);
});

test('a picture larger than the window can be seen at its own size', async ({ open, person }) => {
  const ann = await person('ann');
  const chat = await open({ as: ann, ...kReducedMotion, viewport: { width: 600, height: 500 } });
  const { page } = chat;
  await chat.open(ann.name);
  await chat.attach({ name: 'wide.png', mimeType: 'image/png', buffer: await chart(page) });
  await chat.send('look');
  await button(page, 'View wide.png').click();
  const picture = page.getByAltText('wide.png');
  await expect(picture).toHaveJSProperty('width', 600);
  await picture.click({ position: { x: 590, y: 100 } });
  // The picture has scrolled to the clicked point.
  await expect.poll(() => picture.boundingBox()).toMatchObject({ x: -300, width: 900 });
  await expectAccessible(chat);
  await button(page, 'Actual size').press('Enter');
  await expect(picture).toHaveJSProperty('width', 600);
});

test('on a phone a narrow picture is centered in its bubble, and the upload progress fits on one line', async ({
  open,
  person,
  consoles,
}) => {
  const ann = await person('ann');
  const chat = await open({ as: ann, ...kDarkPhone, viewport: { width: 340, height: 700 } });
  const { page } = chat;
  const middleOf = (element: Locator): Promise<number[]> =>
    element.evaluate((each) => {
      const { x, y, width, height } = each.getBoundingClientRect();
      return [x + width / 2, y + height / 2];
    });
  await chat.open(ann.name);
  consoles.wasOffline = true;
  await page.route('**/WriteFile', (route) =>
    route.request().postDataBuffer()!.includes('held') ? undefined : route.continue(),
  );
  const upright = withExif(await chart(page, 'image/jpeg'));
  await chat.attach([
    { name: 'upright.jpg', mimeType: 'image/jpeg', buffer: upright },
    { ...kNotes, buffer: Buffer.alloc(1_230_000, 'held') },
  ]);
  await button(page, 'Send').click();
  const progress = page.getByText(/KB of 1.2\d MB/);
  expect
    .soft((await middleOf(progress))[1])
    .toBeCloseTo((await middleOf(button(page, 'Cancel upload')))[1]!, -1);
  expect((await middleOf(chat.log().locator('img')))[0]).toBeCloseTo(
    (await middleOf(chat.log().locator('.bubble')))[0]!,
    -1,
  );
});

test('a strip is shown whole, a white drawing is visible, an animation is not flattened, and a CSV file is saved', async ({
  open,
  person,
}) => {
  const ann = await person('ann');
  const chat = await open({ as: ann, ...kReducedMotion, locale: 'en-US' });
  const { page } = chat;
  // A picture whose left half is white and whose right half is transparent.
  const halfWhite = async (width: number, height: number): Promise<Buffer> => {
    const url = await page.evaluate(
      (size) => {
        const canvas = Object.assign(document.createElement('canvas'), size);
        const graphics = canvas.getContext('2d')!;
        graphics.fillStyle = '#fff';
        graphics.fillRect(0, 0, size.width / 2, size.height);
        return canvas.toDataURL();
      },
      { width, height },
    );
    return Buffer.from(url.split(',')[1]!, 'base64');
  };
  const send = async (name: string, mimeType: string, buffer: Buffer): Promise<Locator> => {
    await chat.attach({ name, mimeType, buffer });
    await button(page, 'Send').click();
    await expect(chat.messages.last().getByLabel(name)).toBeVisible();
    return chat.messages.last();
  };
  await chat.open(ann.name);

  const strip = (await send('strip.png', 'image/png', await halfWhite(900, 40))).locator('img');
  await expect(strip).toHaveJSProperty('naturalWidth', 800);
  // Retry, because the picture is loaded again when its message is committed.
  await expect(async () => {
    const { ratio, contrast } = await strip.evaluate((picture: HTMLImageElement) => {
      const graphics = new OffscreenCanvas(800, 30).getContext('2d')!;
      graphics.drawImage(picture, 0, 0);
      const greenAt = (x: number): number => graphics.getImageData(x, 10, 1, 1).data[1]!;
      return { ratio: picture.width / picture.height, contrast: greenAt(200) - greenAt(600) };
    });
    expect(ratio).toBeGreaterThan(20);
    expect(contrast).toBeGreaterThan(100);
  }).toPass();

  const tall = await send('tall.png', 'image/png', await halfWhite(70, 500));
  await expect(tall.locator('time')).toHaveJSProperty('offsetHeight', 16);

  await send('clip.webp', 'image/webp', Buffer.from(kAnimatedWebp, 'base64'));
  await expect
    .poll(async () => (await uploadsOf(ann))[0])
    .toMatchObject({ name: 'clip.webp', previewBytes: 0 });
  await expect(chat.messages.last().locator('img')).toHaveJSProperty('naturalWidth', 200);

  await send('sales.csv', 'text/csv', Buffer.from('J\xf6rg;K\xf6ln', 'latin1'));
  await expect(link(page, /^Save sales/)).toHaveAttribute('download');
});

test('people and rooms have pictures, and a file can be deleted', async ({ open, person, cluster }) => {
  const [ann, ben] = [await cluster.admin(), await person('ben')];
  await ann.makeRoom('gallery', [ben]);
  await ann.send(ben.name, 'hello');
  const [anns, bens] = await Promise.all([open({ as: ann, ...kReducedMotion }), open({ as: ben, node: 2 })]);
  const { page } = anns;
  const picture = { name: 'a.png', mimeType: 'image/png', buffer: await chart(page) };
  await anns.room('gallery').click();
  await anns.attach(kNotes);
  await anns.send('soon gone');
  // Wait for the commit, because the list "Your uploads" loads only once and could otherwise miss this file.
  await anns.expectCommitted('soon gone');
  await button(page, 'Members and details').click();
  // The browser fires this event when the user dismisses the file picker. Playwright cannot dismiss the picker.
  const details = page.getByRole('dialog');
  await details.locator('input[type=file]').dispatchEvent('cancel', { bubbles: true });
  await expect(details).toBeVisible();
  await anns.attach(picture, 'Add a picture');
  await expect(bens.room('gallery').locator('img')).toHaveJSProperty('naturalWidth', 256);
  await page.keyboard.press('Escape');
  const settings = await anns.openSettings();
  await anns.attach(picture, 'Add a picture');
  await expect(bens.row(ann.name).locator('img')).toHaveJSProperty('naturalHeight', 256);
  await settings.getByText('Your uploads').click();
  await button(settings, `Delete ${kNotes.name}`).click();
  await button(page, 'Delete').click();
  await expect(settings.getByText('This file was deleted.')).toBeVisible();
  await settings.getByLabel('Per file (MB)').fill('30');
  await button(settings, 'Save limits').click();
  await expect(settings).toContainText('Up to 30 MB per file');
  await expectAccessible(anns);
  await bens.room('gallery').click();
  await expect(bens.message('soon gone')).toContainText('This file was deleted.');
});

test(
  'a 200 MB upload survives a killed node, a reload and a killed leader',
  { tag: '@long' },
  async ({ open, person, cluster }) => {
    test.slow();
    const content = randomBytes(200_000_000);
    writeFileSync(join(cluster.folder, 'large.bin'), content);
    await (await cluster.admin()).client(AdminService).setFileLimits({ fileBytes: BigInt(content.length) });
    const [ann, own] = [await person('ann'), await cluster.follower()];
    const chat = await open({ as: ann, node: own, host: 'localhost' });
    const { page } = chat;
    await page.evaluate(() => navigator.serviceWorker.ready);
    await chat.open(ann.name);
    await chat.attach(join(cluster.folder, 'large.bin'));
    await chat.send('large');
    const beyond = async (bytes: number): Promise<number> =>
      Number(
        await (
          await page.waitForFunction(
            (least) => {
              const sent = document.querySelector('progress')?.value ?? 0;
              return sent > least && sent;
            },
            bytes,
            { timeout: 120_000 },
          )
        ).jsonValue(),
      );
    await beyond(0);
    await chat.send('text does not wait');
    await chat.expectCommitted('text does not wait');
    await cluster.kill(own);
    const sent = await beyond((await beyond(0)) + 20e6);
    await page.reload();
    expect(await beyond(0)).toBeGreaterThan(sent / 2);
    await cluster.kill(await cluster.leader());
    await expect(page.getByRole('progressbar')).toHaveCount(0, { timeout: 200_000 });
    await chat.expectCommitted('large');
    await cluster.heal();
    expect((await ann.conversation(ann.name)).map(({ body }) => body)).toEqual([
      'text does not wait',
      'large',
    ]);
    const files = await uploadsOf(ann);
    expect(files).toHaveLength(1);
    for (const id of cluster.ids)
      expect((await bytesOf(ann, cluster.origin(id), files[0])).equals(content)).toBe(true);
  },
);
