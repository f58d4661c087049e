// Imports a Slack export while a user has the web app open, and lets an imported person claim their account.
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { kParleyd } from '../e2e-node/node_process';
import { kPassword } from './support/api';
import { expect, freshName, test } from './support/test';

function writeExport(folder: string, first: string, second: string, room: string): void {
  const files = {
    'users.json': [
      { id: 'U1', name: first },
      { id: 'U2', name: second },
    ],
    'channels.json': [{ id: 'C1', name: room, members: ['U1', 'U2'] }],
    'dms.json': [{ id: 'D1', members: ['U1', 'U2'] }],
    [`${room}/2020-09-13.json`]: [
      { user: 'U2', ts: '1600000000.1', text: 'Is it *ready*?' },
      { user: 'U1', ts: '1600000001.1', thread_ts: '1600000000.1', text: 'Almost' },
    ],
    // This conversation has the newest message, so it is imported last. The test thus checks that the web app
    // shows a conversation even if no later event reloads the conversation list.
    'D1/2020-09-13.json': [{ user: 'U2', ts: '1600000002.1', text: 'Old greetings' }],
  };
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), JSON.stringify(content));
  }
}

test('imported history appears without a reload, and its author claims their account', async ({
  cluster,
  person,
  open,
}) => {
  const ann = await person('ann');
  const [bob, room] = [freshName('bob'), freshName('room')];
  const chat = await open({ as: ann });
  await chat.expectLive();
  const parley = async (command: string, ...rest: string[]): Promise<string> =>
    (
      await promisify(execFile)(join(dirname(kParleyd), 'parley'), [
        command,
        '--data',
        cluster.dataFolder(1),
        ...rest,
      ])
    ).stdout;

  const folder = join(cluster.folder, room);
  writeExport(folder, ann.name, bob, room);
  await parley('import', folder, '--source', room, '--link', ann.name);

  await expect(chat.row(bob)).toHaveAccessibleName(/2020 Old greetings$/); // The row has no unread count.
  await chat.room(room).click();
  await chat.expectBodies(['Is it ready?']);
  await expect(chat.log()).toContainText('2020');
  await expect(chat.log()).toContainText('1 reply');

  const link = (await parley('admin', 'claim-links')).split('\n').find((line) => line.startsWith(bob)) ?? '';
  const guest = await open();
  await guest.visit(link.slice(link.indexOf('#')));
  await guest.page.getByLabel('New password').fill(kPassword);
  await guest.page.getByRole('button', { name: 'Save and log in' }).click();
  await guest.expectLive();
  await guest.open(ann.name);
  await guest.send('New greetings');
  await guest.expectBodies(['Old greetings', 'New greetings']);
});
