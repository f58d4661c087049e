// Tests of using the web app without a mouse.
import { ActivityService } from '../src/gen/parley/v1/api_pb';
import { expect, test } from './support/test';

test('Ctrl-K opens the switcher, Alt-Shift-arrows go to unread conversations, Esc closes, and ? opens help', async ({
  open,
  person,
}) => {
  const [ann, ben, cleo, dora] = [
    await person('ann'),
    await person('ben'),
    await person('cleo'),
    await person('dora'),
  ];
  await ben.send(ann.name, 'unread from ben');
  await cleo.send(ann.name, 'to be read');
  await dora.send(ann.name, 'unread from dora');
  const chat = await open({ as: ann });
  const { keyboard } = chat.page;
  await keyboard.press('Control+k');
  await expect(chat.switcher.getByRole('combobox')).toBeFocused();
  await keyboard.type(cleo.name);
  await expect(chat.switcher.getByRole('option')).toHaveCount(1);
  await keyboard.press('Enter');
  await expect(chat.log(cleo.name)).toBeVisible();
  await expect(chat.composer).toBeFocused();
  await expect(chat.page).toHaveTitle('(2) Parley');

  await keyboard.press('Alt+Shift+ArrowDown');
  await expect(chat.log(ben.name)).toBeVisible();
  await expect(chat.page).toHaveTitle('(1) Parley');
  await keyboard.press('Alt+Shift+ArrowUp');
  await expect(chat.log(dora.name)).toBeVisible();
  await expect(chat.page).toHaveTitle('Parley');

  await keyboard.type('first line');
  await keyboard.press('Shift+Enter');
  await keyboard.type('second line?');
  await keyboard.press('Enter');
  await chat.expectCommitted('first line\nsecond line?');

  // In the composer "?" is typed as text. In the message list it opens the help.
  await expect(chat.page.getByRole('dialog', { name: 'Help' })).toHaveCount(0);
  await chat.log().focus();
  await keyboard.press('?');
  await expect(chat.page.getByRole('dialog', { name: 'Help' })).toBeVisible();
  await keyboard.press('Escape');
  await expect(chat.page.getByRole('dialog')).toHaveCount(0);
  await expect(chat.log()).toBeFocused();

  // The arrows move between messages, and Tab reaches a message's toolbar.
  await keyboard.press('ArrowUp');
  await expect(chat.messages.last()).toBeFocused();
  await keyboard.press('Tab');
  await expect(chat.messages.last().getByRole('button', { name: 'Copy text' })).toBeFocused();
  await keyboard.press('Escape');
  await expect(chat.composer).toBeFocused();

  // A dialog traps the focus, and restores it on closing.
  await keyboard.press('Control+k');
  for (let step = 0; step < 12; ++step) {
    await keyboard.press('Tab');
    expect(
      await chat.page.evaluate(
        () => document.activeElement === document.body || document.activeElement?.closest('dialog') !== null,
      ),
    ).toBe(true);
  }
  await keyboard.press('Escape');
  await expect(chat.composer).toBeFocused();
});

test('the focus is always visible, and Tab reaches every control', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.send(ann.name, 'hello');
  const chat = await open({ as: ann });
  await chat.open(ben.name);
  const reached = new Set<string>();
  for (let step = 0; step < 40; ++step) {
    await chat.page.keyboard.press('Tab');
    const focus = await chat.page.evaluate(() => {
      const element = document.activeElement;
      if (!element || element === document.body) return null;
      const style = getComputedStyle(element);
      const around = [element, element.parentElement]
        .filter((each) => each !== null)
        .map((each) => getComputedStyle(each));
      const seen = around.some(
        (each) =>
          (each.outlineStyle !== 'none' && parseFloat(each.outlineWidth) >= 1) || each.boxShadow !== 'none',
      );
      return {
        name: element.getAttribute('aria-label') ?? element.textContent.trim(),
        seen,
        style: `${style.outline} ${style.boxShadow}`,
      };
    });
    if (!focus) continue;
    expect(focus.seen, `the focus on "${focus.name}" shows: ${focus.style}`).toBe(true);
    reached.add(focus.name);
  }
  for (const name of ['Help', 'Settings', `Message to ${ben.name}`, `Messages with ${ben.name}`, 'Cluster'])
    expect([...reached]).toContain(name);
  expect([...reached].some((name) => name.startsWith('Find people'))).toBe(true);
  expect([...reached].some((name) => name.startsWith(ben.name))).toBe(true);
});

test('a room can be joined by keyboard, and the arrows move on from a link in a message', async ({
  open,
  person,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.makeRoom('leads', [ann], { byInvitation: true });
  const roomId = await ben.makeRoom('garden', [await person('cleo')]);
  await ben.post(roomId, 'see https://example.org');
  await ben.post(roomId, 'and then?');
  const chat = await open({ as: ann });
  const { keyboard } = chat.page;
  await expect(chat.room('leads')).toHaveAccessibleName(/private/);
  await keyboard.press('Control+k');
  await chat.switcher.getByRole('combobox').fill('garden');
  await expect(chat.switcher.getByRole('option').first()).toContainText('garden');
  await keyboard.press('Enter');
  await expect(chat.page.getByRole('heading', { name: "You're not in this room" })).toBeFocused();
  await keyboard.press('Tab');
  await keyboard.press('Enter');
  await expect(chat.composer).toBeFocused();
  await expect(chat.messages).toHaveCount(2);
  // Retry these steps, because the response to the join may arrive after the room is shown, and then moves
  // the focus back to the composer.
  await expect(async () => {
    await chat.composer.focus();
    await keyboard.press('Shift+Tab');
    await expect(chat.messages.getByRole('link')).toBeFocused({ timeout: 1_000 });
    await keyboard.press('ArrowDown');
    await expect(chat.messages.last()).toBeFocused({ timeout: 1_000 });
  }).toPass();
});

test('Alt-Shift-arrows follow the order of the sidebar', async ({ open, person }) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  // The room "plums" is last by name, but the sidebar lists it first because it is a favorite.
  for (const name of ['apples', 'melons', 'plums']) {
    const conversationId = await ben.makeRoom(name, [ann]);
    await ben.post(conversationId, `fresh ${name}`);
    if (name === 'plums')
      await ann.client(ActivityService).setConversationPreference({ conversationId, favorite: true });
  }
  const chat = await open({ as: ann });
  await expect(chat.page.locator('[data-section=favorites]')).toContainText('plums');
  for (const name of ['plums', 'apples', 'melons']) {
    await chat.page.keyboard.press('Alt+Shift+ArrowDown');
    await expect(chat.log()).toContainText(`fresh ${name}`);
  }
});
