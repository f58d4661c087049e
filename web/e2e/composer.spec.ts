// Tests of the composer: code, tables, emoji, room links, and mentions that reach nobody.
import { setTimeout as delay } from 'node:timers/promises';
import { fromBinary } from '@bufbuild/protobuf';

import { GetAccountRequestSchema, RoomService } from '../src/gen/parley/v1/api_pb';
import { expectAccessible } from './support/actions';
import { expect, freshName, test } from './support/test';

test('the composer helps with code, tables, emoji, rooms and mentions', async ({
  open,
  person,
  consoles,
}) => {
  consoles.expectRefusal(404); // The web app looks up the unknown names that the test types, and gets 404.
  const [ann, ben, cat] = await Promise.all([person('ann'), person('ben'), person('cat')]);
  const [name, other] = [freshName('team'), freshName('other')];
  const roomId = await ann.makeRoom(name, [ben]);
  const otherId = await ann.makeRoom(`${other} room`, [ben]);
  const linked = await ann.post(otherId, 'The linked message');
  const chat = await open({ as: ben, permissions: ['clipboard-read', 'clipboard-write'] });
  const { page, composer } = chat;
  const last = chat.messages.last();
  await chat.room(name).click();
  await expect(composer).toBeFocused();

  await test.step('Enter adds a line inside a fence, and wide code scrolls sideways', async () => {
    await page.keyboard.type('```py\npass\n');
    await page.keyboard.insertText(`# ${'wide '.repeat(55)}`);
    await page.keyboard.type('\n```\n');
    await expect(last.locator('pre .hljs-keyword')).toHaveText('pass');
    expect(await last.locator('pre').evaluate((pre) => pre.scrollWidth > pre.clientWidth)).toBe(true);
  });

  await test.step('pasted cells become a table, and Undo restores them', async () => {
    const cells = 'Item\tQ1\tQ2\nTea\t1\t2';
    await page.evaluate((text) => navigator.clipboard.writeText(text), cells);
    await page.keyboard.press('Control+v');
    await expect(composer).toHaveValue(/^\| Item \| Q1/);
    await page.keyboard.press('Control+z');
    await expect(composer).toHaveValue(cells);
    await page.keyboard.press('Control+Shift+z');
    await page.keyboard.press('Enter');
    await expect(last.getByRole('cell')).toHaveText(['Tea', '1', '2']);
  });

  await test.step('emoji come from shortcodes, suggestions and the picker', async () => {
    await page.keyboard.type(':ow');
    await expect(page.getByRole('option', { selected: true })).toContainText(':owl:');
    await page.keyboard.type('\n:tada:');
    await expect(composer).toHaveValue('🦉 🎉');
    await page.getByRole('button', { name: 'Insert emoji' }).click();
    await page.getByLabel('Skin tone').selectOption('3');
    await page.getByRole('dialog').getByRole('textbox').fill('thumbs');
    await expectAccessible(page.getByRole('dialog'));
    for (const key of ['ArrowDown', 'ArrowRight', 'Enter']) await page.keyboard.press(key);
    await expect(composer).toHaveValue('🦉 🎉👎🏽');
    await page.keyboard.press('Enter');
    await chat.expectCommitted('🦉 🎉👎🏽');
    await last.hover();
    await last.getByRole('button', { name: 'React', exact: true }).click();
    await expect(page.getByRole('group', { name: 'Recent' }).getByRole('button').first()).toHaveText('👎🏽');
    await page.keyboard.type('😿\n');
    await expect(last.getByRole('button', { name: /^😿 1/ })).toBeVisible();
  });

  await test.step('a mention that reaches nobody is reported, and the person can be added', async () => {
    const warning = page.locator('.mention-warning');
    await composer.fill(`@all @${cat.name} @no-such-name \`@code\` hello`);
    await expect(warning.locator('p')).toHaveText([
      `@${cat.name} isn't in this room and won't be notified. Add them`,
      "No account is named @no-such-name, so the mention won't notify anyone.",
      /^@all won't notify anyone/,
    ]);
    await warning.getByRole('button', { name: 'Add them' }).click();
    await expect(warning).not.toContainText(cat.name);
    await composer.press('Enter');
    await expect(warning).toContainText('@all notified nobody');
    await expect(last.locator('.mention')).toHaveText([`@${cat.name}`]);
    expect(await cat.unreadActivity()).toHaveLength(1);
    await last.locator('.mention').click();
    await expect(page.getByRole('dialog', { name: `Profile of ${cat.name}` })).toBeVisible();
    await page.keyboard.press('Escape');
  });

  await test.step('a typing notice moves nothing', async () => {
    const before = await composer.boundingBox();
    // Repeat the typing notice until the indicator is seen, because a notice may be lost and the indicator
    // expires.
    await expect(async () => {
      await ann.sendTyping(roomId);
      await expect(page.getByText(`${ann.name} is typing…`)).toBeVisible({ timeout: 3_500 });
    }).toPass();
    expect(await composer.boundingBox()).toEqual(before);
  });

  await test.step('links to a room and to a message open in place', async () => {
    await composer.pressSequentially(`#nothing #${other}`);
    await page.getByRole('option', { name: `${other} room` }).click();
    await chat.send(`${await composer.inputValue()}${chat.origin}/#/message/${linked}`);
    const links = last.locator('.body').getByRole('link');
    await expect(links).toHaveText([`#${other} room`, / › .*: The linked message$/]);
    await links.first().click();
    await expect(chat.message('The linked message')).toBeVisible();
    await chat.room(name).click();
    await links.last().click();
    await expect(chat.message('The linked message')).toBeVisible();
    await ann.client(RoomService).updateRoom({ roomId: otherId, name: freshName('renamed') });
    await chat.room(name).click();
    await page.reload();
    await expect(links.first()).toHaveText(`#${other} room`);
    await expect(links.first()).toHaveAttribute('href', new RegExp(`^#/room/renamed-.*/${otherId}$`));
  });
});

test('a half-typed mention is not looked up while the members are still loading', async ({
  open,
  person,
  consoles,
}) => {
  consoles.expectRefusal(404); // The web app looks up the unknown name that the test types, and gets 404.
  const [ann, ben] = await Promise.all([person('ann'), person('ben')]);
  const name = freshName('team');
  await ann.makeRoom(name, [ben]);
  const chat = await open({ as: ben, serviceWorkers: 'block' });
  const { page, composer } = chat;
  await chat.room(name).click();
  await expect(composer).toBeFocused();

  // The composer looks up the mentioned names 250 ms after the last keystroke. Its suggestions for a
  // half-typed name come from the list of members. Delay that list by more than 250 ms, so that the lookup is
  // due before any suggestion can be shown.
  await page.route('**/parley.v1.RoomService/ListMembers', async (route) => {
    await delay(700);
    await route.continue().catch(() => undefined); // The web app may have abandoned this attempt meanwhile.
  });
  const namesLookedUp: string[] = [];
  page.on('request', (request) => {
    const body = request.postDataBuffer();
    if (body && request.url().endsWith('/GetAccount'))
      namesLookedUp.push(fromBinary(GetAccountRequestSchema, body).name);
  });
  await composer.fill('@no-such-name hello @ann');

  await expect(page.getByRole('option', { name: ann.name })).toBeVisible();
  await expect(page.locator('.mention-warning')).toHaveText(
    "No account is named @no-such-name, so the mention won't notify anyone.",
  );
  expect(namesLookedUp).toContain('no-such-name');
  expect(namesLookedUp).not.toContain('ann');
});

test('text that is typed while an edit is being saved stays in the composer', async ({ open, person }) => {
  const ann = await person('ann');
  await ann.send(ann.name, 'first');
  const chat = await open({ as: ann, serviceWorkers: 'block' });
  const { page, composer } = chat;
  await chat.row(ann.name).click();
  await expect(chat.messages).toContainText('first');
  let releaseEdit = (): void => undefined;
  const isReleased = new Promise<void>((resolve) => (releaseEdit = resolve));
  await page.route('**/EditMessage', async (route) => {
    await isReleased;
    await route.continue().catch(() => undefined); // The web app may have abandoned this attempt meanwhile.
  });
  await composer.press('ArrowUp');
  await expect(composer).toHaveValue('first');
  await composer.fill('second');
  // Starting a reply must not discard the edited text.
  await chat.message('first').hover();
  await chat.message('first').getByRole('button', { name: 'Reply', exact: true }).click();
  await expect(page.getByText('Save or cancel your edit first.')).toBeVisible();
  await expect(composer).toHaveValue('second');
  await composer.press('Enter');
  await composer.fill('third');
  releaseEdit();
  await expect(chat.messages).toContainText('second');

  // The edit is still open. Enter has no effect until the first response has arrived, so it may have to be repeated.
  await expect(async () => {
    await composer.press('Enter');
    await expect(chat.messages).toContainText('third', { timeout: 1_000 });
  }).toPass();
  await expect(composer).toHaveValue('');
});
