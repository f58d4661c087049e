// Tests that an open dialog or room preview stops showing a message's text and files after the message is deleted.
import type { Page } from '@playwright/test';

import { FileService, MessageService } from '../src/gen/parley/v1/api_pb';
import { AdminService } from '../src/gen/parley/v1/on_demand_pb';
import { press } from './support/actions';
import type { Api } from './support/api';
import { chart } from './support/drawing';
import { expect, test as base, type ChatPage } from './support/test';

// `bens` is Ben's browser, which shows his conversation with Ann. The API client `ben` acts as his other device.
interface Scene {
  readonly admin: Api;
  readonly ann: Api;
  readonly ben: Api;
  readonly bens: ChatPage;
}

const test = base.extend<{ scene: Scene }>({
  scene: async ({ cluster, person, open, consoles }, use) => {
    consoles.expectRefusal(404); // A file can be deleted while the web app is requesting its link.
    const [admin, ann, ben] = [await cluster.admin(), await person('ann'), await person('ben')];
    await ben.send(ann.name, 'Hello');
    const bens = await open({ as: ben });
    await bens.open(ann.name);
    await use({ admin, ann, ben, bens });
  },
});

const deletions: Record<string, (scene: Scene, messageId: bigint) => Promise<unknown>> = {
  'deleted for everyone': ({ ann }, messageId) => ann.retract(messageId),
  'deleted for me': ({ ben }, messageId) =>
    ben.client(MessageService).deleteMessages({ messageIds: [messageId] }),
  erased: ({ admin, ann }) =>
    admin.client(AdminService).eraseAccount({ name: ann.name, eraseMessages: true }),
};

const dialog = (page: Page, name: string) => page.getByRole('dialog', { name, exact: true });

async function sendPicture({ bens }: Scene, from: Api, to: Api, name: string) {
  const data = await chart(bens.page);
  const files = from.client(FileService);
  const sizeBytes = BigInt(data.length);
  const { fileId } = await files.createFile({
    name,
    mediaType: 'image/png',
    sizeBytes,
    width: 900,
    height: 360,
  });
  await files.writeFile({ fileId, data });
  const sent = await from.client(MessageService).sendMessage({ recipient: to.name, fileIds: [fileId] });
  await expect(bens.log().getByRole('button', { name: `View ${name}` })).toBeVisible();
  return { fileId, messageId: sent.position };
}

for (const [kind, remove] of Object.entries(deletions)) {
  test(`the edit history closes when its message is ${kind}`, async ({ scene }) => {
    const { ann, ben, bens } = scene;
    const id = await ann.send(ben.name, 'The secret plan');
    await ann.edit(id, 'Another plan');
    await press(bens.page, 'Edited');
    await expect(dialog(bens.page, 'Edit history')).toContainText('The secret plan');
    await remove(scene, id);
    await expect(dialog(bens.page, 'Edit history')).toBeHidden();
    await expect(kind === 'deleted for everyone' ? bens.messages.last() : bens.log()).toBeFocused();
  });

  test(`"Pictures and files" and its viewer drop the file of a message that is ${kind}`, async ({
    scene,
  }) => {
    const { ann, ben, bens } = scene;
    const { messageId } = await sendPicture(scene, ann, ben, 'secret.png');
    await press(bens.page, 'Pictures and files');
    const list = dialog(bens.page, 'Pictures and files');
    await press(list, 'View secret.png');
    await expect(bens.page.getByAltText('secret.png')).toBeVisible();
    await remove(scene, messageId);
    await expect(list).toContainText('No files yet.');
    await expect(dialog(bens.page, 'Pictures')).toBeHidden();
    await expect(list).toBeFocused();
  });
}

test('"Pictures and files" drops a file that its sender deletes', async ({ scene }) => {
  const { ann, ben, bens } = scene;
  await sendPicture(scene, ann, ben, 'kept.png');
  const { fileId } = await sendPicture(scene, ann, ben, 'secret.png');
  await press(bens.page, 'Pictures and files');
  const rows = dialog(bens.page, 'Pictures and files').getByRole('listitem');
  await expect(rows).toHaveCount(2);
  await ann.client(FileService).deleteFile({ fileId });
  await expect(rows).toHaveText([/kept/]);
});

test("a conversation's viewer skips a deleted picture, and closes when the shown picture is deleted", async ({
  scene,
}) => {
  const { ann, ben, bens } = scene;
  const first = await sendPicture(scene, ann, ben, 'first.png');
  const second = await sendPicture(scene, ann, ben, 'second.png');
  const third = await sendPicture(scene, ann, ben, 'third.png');
  await press(bens.page, 'View third.png');
  const viewer = dialog(bens.page, 'Pictures');
  await expect(viewer).toContainText('third.png, 3 of 3');
  await ann.retract(second.messageId);
  await expect(viewer).toContainText('third.png, 2 of 2');
  await bens.page.keyboard.press('ArrowLeft');
  await expect(viewer).toContainText('first.png, 1 of 2');
  await ann.client(FileService).deleteFile({ fileId: first.fileId });
  await expect(viewer).toBeHidden();
  await press(bens.page, 'View third.png');
  await expect(viewer).toContainText('third.png, 1 of 1');
  await ann.retract(third.messageId);
  await expect(viewer).toBeHidden();
  await expect(bens.messages.last()).toBeFocused();
});

test('the viewer of "Pictures and files" stays open while the list reloads', async ({ scene }) => {
  const { admin, ann, ben, bens } = scene;
  const { page } = bens;
  await sendPicture(scene, ann, ben, 'first.png');
  const second = await sendPicture(scene, ann, ben, 'second.png');
  const third = await sendPicture(scene, ann, ben, 'third.png');
  await ann.retract(second.messageId);
  const roomId = await ann.makeRoom(ann.name, [ben]);
  await press(page, 'Pictures and files');
  const list = dialog(page, 'Pictures and files');
  const viewer = dialog(page, 'Pictures');
  await press(list, 'View third.png');
  await press(viewer, 'Actual size');
  // The deletion of a room reloads the list. Delay the list's request, so that the test can see the reload.
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  await page.route(/ListFiles$/, (route) => released.then(() => route.continue()));
  await admin.client(AdminService).deleteRoom({ roomId });
  await expect(list).toContainText('Loading…');
  await expect(viewer).toContainText('third.png, 1 of 2');
  release();
  await expect(list.getByRole('listitem')).toHaveCount(2);
  await expect(viewer.getByRole('button', { name: 'Actual size' })).toHaveAttribute('aria-pressed', 'true');
  await ann.retract(third.messageId);
  await expect(viewer).toBeHidden();
});

test("a room's preview drops deleted messages when the user returns to it", async ({ scene }) => {
  const { admin, ann, bens } = scene;
  const { page } = bens;
  const roomId = await ann.makeRoom(ann.name, [admin]);
  const openPreview = async (): Promise<void> => {
    await page.getByRole('button', { name: /^Browse/ }).click();
    await press(page, `Preview ${ann.name}`);
  };
  // The headless browser never loses the focus, so the test sends the event itself.
  const focusWindow = () => page.evaluate(() => void dispatchEvent(new Event('focus')));
  const returns: Record<string, () => Promise<void>> = {
    'from another conversation': () => bens.open(ann.name).then(openPreview),
    'from another window': focusWindow,
    'from the list of rooms': openPreview,
  };
  const ids = new Map<string, bigint>();
  for (const way of Object.keys(returns)) ids.set(way, await ann.post(roomId, way));
  await openPreview();
  for (const [way, comeBack] of Object.entries(returns))
    await test.step(way, async () => {
      await expect(bens.message(way)).toBeVisible();
      await ann.retract(ids.get(way)!);
      await comeBack();
      await expect(bens.log()).toContainText('(message deleted)');
      await expect(bens.message(way)).toBeHidden();
    });
  await admin.client(AdminService).deleteRoom({ roomId });
  await focusWindow();
  await expect(page.getByText("The room doesn't exist")).toBeVisible();
});
