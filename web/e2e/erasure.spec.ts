// Tests of renaming and erasing people, deleting rooms and retention: the admin's screens, and what other people's open
// tabs and their stored data show afterwards.
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { kParleyd } from '../e2e-node/node_process';
import { AdminService } from '../src/gen/parley/v1/on_demand_pb';
import { choose, expectAccessible, fill, managePerson, openManage, press } from './support/actions';
import { expect, freshName, test, type ChatPage } from './support/test';

// Polls the contents of localStorage and of the cache in IndexedDB.
const expectStored = ({ page }: ChatPage) =>
  expect.poll(
    () =>
      page.evaluate(async () => {
        const resultOf = <T>(request: IDBRequest<T>) =>
          new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
        const database = await resultOf(indexedDB.open('parley'));
        const cached = (await resultOf(
          database.transaction('kept').objectStore('kept').getAll(),
        )) as Uint8Array[];
        database.close();
        return JSON.stringify(localStorage) + cached.map((bytes) => new TextDecoder().decode(bytes)).join();
      }),
    { intervals: [100] },
  );

test('a renamed account keeps its session, and others keep their conversation and draft', async ({
  open,
  person,
  cluster,
}) => {
  const [admin, ann] = [await cluster.admin(), await person('ann')];
  await ann.send(admin.name, 'I have a new name');
  const anns = await open({ as: ann, node: 2 });
  const boss = await open({ as: admin });
  await boss.open(ann.name);
  await boss.composer.fill('Congratulations');
  const name = freshName('anna');
  const manage = await managePerson(boss.page, ann.name);
  await press(manage, 'Rename…');
  await fill(manage, 'New name', name);
  await expectAccessible(manage.getByLabel('New name'));
  await press(manage, 'Rename');
  await expect(manage.getByRole('button', { name })).toBeVisible();
  await press(manage, 'Close');
  await expect(boss.message('I have a new name')).toContainText(name);
  await expect(await anns.openSettings()).toContainText(name);
  await expect(boss.composer).toHaveValue('Congratulations');
  await boss.composer.fill('Congratulations!');
  await boss.page.reload();
  await expect(boss.composer).toHaveValue('Congratulations!');
  await boss.composer.press('Enter');
  await boss.expectCommitted('Congratulations!');
});

test('a person is erased, and later their messages', async ({ open, person, cluster, consoles }) => {
  consoles.expectRefusal(401);
  const [admin, ann] = [await cluster.admin(), await person('ann')];
  const room = freshName('room');
  const roomId = await admin.makeRoom(room, [ann]);
  await admin.post(roomId, 'Noted', await ann.post(roomId, 'A secret for the room'));
  await ann.send(admin.name, 'A secret for you');
  const anns = await open({ as: ann, node: 2 });
  await expectStored(anns).toContain('A secret');
  const boss = await open({ as: admin });
  await boss.open(ann.name);
  await boss.expectBodies(['A secret for you']);
  await boss.room(room).click();
  await expectStored(boss).toContain('A secret for the room');

  const manage = await managePerson(boss.page, ann.name);
  await press(manage, 'Erase…');
  await expectAccessible(manage.getByRole('button', { name: 'Erase permanently', disabled: true }));
  await manage.getByLabel('To confirm').fill(ann.name);
  await press(manage, 'Erase permanently');
  await expect(anns.loginScreen).toBeVisible();
  await expectStored(anns).not.toContain('A secret');
  const anonymous = `erased-${String(ann.id)}`;
  await expect(boss.messages.first()).toContainText(anonymous);
  await boss.expectBodies(['A secret for the room', 'Noted']);
  await expectStored(boss).not.toContain(ann.name);

  await manage.getByLabel('Show deleted accounts').check();
  await press(
    manage.getByRole('listitem').filter({ has: boss.page.getByText(new RegExp(`^${anonymous}\\D`)) }),
    'Erase messages…',
  );
  await manage.getByLabel('To confirm').fill(anonymous);
  await press(manage, 'Erase permanently');
  await boss.expectBodies(['Noted']);
  await expect(boss.page.locator('body')).not.toContainText('A secret');
  await expectStored(boss).not.toContain('A secret');
});

test("a room's old messages expire, and then the room is deleted", async ({
  open,
  person,
  cluster,
  consoles,
}) => {
  consoles.expectRefusal(404);
  const [admin, ann] = [await cluster.admin(), await person('ann')];
  // Import a message with an old date, so that it expires without a change of the clock.
  const room = freshName('room');
  const folder = join(cluster.folder, room);
  mkdirSync(join(folder, room), { recursive: true });
  for (const [name, entry] of Object.entries({
    'users.json': { id: 'U1', name: ann.name },
    'channels.json': { id: 'C1', name: room, members: ['U1'] },
    [`${room}/2020-09-13.json`]: { user: 'U1', ts: '1600000000.1', text: 'Old news' },
  }))
    writeFileSync(join(folder, name), JSON.stringify([entry]));
  await promisify(execFile)(join(dirname(kParleyd), 'parley'), [
    'import',
    '--data',
    cluster.dataFolder(1),
    folder,
    '--source',
    room,
    '--link',
    ann.name,
  ]);
  const anns = await open({ as: ann, node: 2 });
  await anns.room(room).click();
  await anns.send('Fresh news');
  await expectStored(anns).toContain('Old news');

  const { page } = await open({ as: admin });
  const manage = await openManage(page, 'Rooms');
  const limitTo = async (days: string): Promise<void> => {
    await choose(manage, 'Limited');
    await fill(manage, 'Days', days);
    await expectAccessible(manage.getByRole('button', { name: 'Save and erase', disabled: true }));
    await manage.getByLabel(`Permanently erase messages older than ${days} days`).check();
    await press(manage, 'Save and erase');
    await expect(manage).toContainText(`kept for ${days} days`);
  };
  await fill(manage, 'Search rooms', room);
  await press(manage, 'Change…');
  await limitTo('36500');
  // Remove the chat's retention period again, because other tests share this cluster.
  await admin.client(AdminService).setRetention({ days: 0 });
  await press(manage, 'Retention…');
  await limitTo('30');
  await expectAccessible(manage);
  await anns.expectBodies(['Fresh news']);
  await expectStored(anns).not.toContain('Old news');
  await press(anns.page, 'Members and details');
  await expect(anns.page.getByRole('dialog')).toContainText('kept for 30 days');

  await expectStored(anns).toContain('Fresh news');
  await press(manage, 'Delete…');
  await manage.getByLabel('To confirm').fill(room);
  await press(manage, 'Delete permanently');
  await expect(manage).toContainText('No matching rooms.');
  await expect(anns.page.getByRole('heading', { name: 'An admin has deleted this room' })).toBeVisible();
  await expect(anns.room(room)).toHaveCount(0);
  await expectStored(anns).not.toContain('Fresh news');
});

test('a browser that was closed during a rename and an erasure catches up', async ({
  open,
  person,
  cluster,
  consoles,
}) => {
  consoles.expectRefusal(404);
  const [admin, ann] = [(await cluster.admin()).client(AdminService), await person('ann')];
  const room = freshName('room');
  const roomId = await ann.makeRoom(room, [await cluster.admin()]);
  await ann.post(roomId, 'A secret');
  await ann.post(roomId, 'The last line');
  const chat = await open({ as: ann });
  await chat.room(room).click();
  await expectStored(chat).toContain('A secret');
  await chat.page.goto('about:blank');
  await admin.deleteRoom({ roomId });
  await chat.page.clock.setSystemTime(Date.now() + 25 * 3_600_000);
  await chat.visit();
  await chat.expectLive();
  await expectStored(chat).not.toContain('A secret');

  await chat.page.goto('about:blank');
  const newName = freshName('anna');
  await admin.renameAccount({ name: ann.name, newName });
  await chat.visit();
  await expect(await chat.openSettings()).toContainText(newName);
});
