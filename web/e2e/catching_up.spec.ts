// Tests how a user finds the messages that they have not seen: on a phone's start screen, in the threads of
// direct conversations, and in a room's preview.
import { MessageService } from '../src/gen/parley/v1/api_pb';
import { audit } from './support/axe';
import { kPhone } from './support/devices';
import { chart } from './support/drawing';
import { expect, freshName, test } from './support/test';

test.use({ clusterOptions: { nodes: 1, proxied: false } });

test('a phone starts on Activity, with the conversations one tap away', async ({ open, person }) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const name = freshName('plans');
  const roomId = await ben.makeRoom(name, [ann]);
  await ben.post(roomId, `@${ann.name} the budget is due`);
  await ben.post(roomId, 'Which hall do we book?');
  const chat = await open({ as: ann, ...kPhone });
  const { page } = chat;
  const tap = (label: string | RegExp): Promise<void> => page.getByRole('button', { name: label }).tap();
  const tab = (label: RegExp) => chat.list.getByRole('link', { name: label });

  await expect(tab(/^Activity 1 new/)).toHaveAttribute('aria-current', 'page');
  await expect(page.getByRole('button', { name: /budget is due/ })).toBeInViewport({ ratio: 1 });
  expect(await audit(page)).toEqual([]);
  await tap(/budget is due/);
  await expect(chat.message('Which hall do we book?')).toBeInViewport();
  await tap('Back to Activity');
  await expect(tab(/^Activity$/)).toHaveAttribute('aria-current', 'page');

  await tab(/^Conversations/).tap();
  await page.reload();
  await chat.room(name).tap();
  await chat.message('Which hall do we book?').locator('.body').tap();
  await chat.message('Which hall do we book?').getByRole('button', { name: 'More' }).tap();
  await chat.menu.getByRole('button', { name: 'Reply in thread' }).tap();
  await tap('Follow');
  await expect(page.getByRole('button', { name: 'Unfollow' })).toBeVisible();
  await tap('Close thread');
  await tap('Back to conversations');
  await expect(chat.room(name)).toBeVisible();
  await tab(/^Activity/).tap();
  await expect(page.getByRole('list', { name: 'Earlier' }).getByRole('listitem')).toHaveText([
    /Thread in.*Which hall/,
    /budget is due/,
  ]);
});

test('a reply in a direct conversation stays in its thread, and is not missed', async ({
  open,
  person,
  consoles,
}) => {
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const threadId = await ann.send(ben.name, 'Where is the key?');
  const answer = (body: string) =>
    ben.client(MessageService).sendMessage({ recipient: ann.name, body, threadId });
  await answer('In the drawer');
  const chat = await open({ as: ann, reducedMotion: 'reduce' });
  const { page } = chat;
  const press = (name: string | RegExp): Promise<void> => page.getByRole('button', { name }).click();
  const entries = page.getByRole('region', { name: 'Activity' }).getByRole('listitem');
  const inConversation = chat.log(ben.name).locator('.body');

  await expect(entries).toHaveText([/1 new reply in a thread.*In the drawer/]);
  await press(/In the drawer/);
  await chat.expectThreadBodies(['Where is the key?', 'In the drawer']);
  await expect.poll(() => ann.unread()).toBe(0);

  for (const body of ['Found it', 'Thanks']) {
    await page.getByLabel('Also send to the conversation').setChecked(body === 'Thanks');
    await chat.threadComposer.fill(body);
    await chat.threadComposer.press('Enter');
    await expect(chat.threadComposer).toHaveValue('');
  }
  await expect(inConversation).toHaveText(['Where is the key?', 'Thanks']);
  await expect(chat.thread).toContainText('Also sent to the conversation');
  await press('Close thread');
  // Wait until Ann's replies are committed, so that Ben's next reply follows them. "Thanks" also appears in the
  // preview under the thread's first message, so use the last match.
  await expect(chat.statusIcon('Thanks').last()).toHaveAccessibleName(/^(Sent|Read)$/);

  await answer('Put it back later');
  await expect(page.getByRole('button', { name: /4 replies 1 new/ })).toBeVisible();
  await expect(page).toHaveTitle('(1) Parley');
  await expect(inConversation).toHaveText(['Where is the key?', 'Thanks']);

  // The user can still open the unread reply after the thread's first message is deleted.
  consoles.expectRefusal(404);
  await ann.client(MessageService).deleteMessages({ messageIds: [threadId] });
  await press('New in a thread');
  await chat.expectThreadBodies(['In the drawer', 'Found it', 'Thanks', 'Put it back later']);
  await expect(chat.thread).toContainText('The first message of this thread was deleted');
  await expect(page).toHaveTitle('Parley');
});

// The `consoles` fixture fails a test on an unexpected 404. This test therefore also checks that looking up
// the unknown room "#nonsense" causes no such response.
test("a room's preview loads pictures and files, and an unknown #word stays text", async ({
  open,
  person,
}) => {
  const [ann, ben, cleo] = await Promise.all([person('ann'), person('ben'), person('cleo')]);
  const name = freshName('garden');
  await ben.makeRoom(name, [cleo]);
  const bens = await open({ as: ben, reducedMotion: 'reduce' });
  await bens.room(name).click();
  await bens.attach([
    { name: 'beds.png', mimeType: 'image/png', buffer: await chart(bens.page) },
    { name: 'seeds.txt', mimeType: 'text/plain', buffer: Buffer.from('tomatoes') },
  ]);
  const body = `See #${name} and #nonsense`;
  await bens.send(body);
  await bens.expectCommitted(body);

  const anns = await open({ as: ann, reducedMotion: 'reduce' });
  const lookup = anns.page.waitForResponse(
    (response) => response.request().postData()?.includes('nonsense') ?? false,
  );
  await anns.visit(`#/room/${name}`);
  const message = anns.message(body);
  await expect(message.locator('img')).toHaveJSProperty('naturalWidth', 800);
  expect((await lookup).ok()).toBe(true);
  await expect(message.locator('.room-link')).toHaveText([`#${name}`]);
  const link = message.getByRole('link', { name: /seeds/ }).first();
  await expect(link).toHaveAttribute('href', /ticket=/);
  const download = await anns.page.request.get((await link.getAttribute('href'))!);
  expect(await download.text()).toBe('tomatoes');
});
