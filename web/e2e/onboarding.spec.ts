// Follows a team from an empty chat to its first group message. The usual fixtures create an account, so
// their chat is never empty. This test therefore starts a node of its own.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test, type Locator, type Page } from '@playwright/test';

import { freePort } from '../e2e-node/free_port';
import { NodeProcess } from '../e2e-node/node_process';
import { AccountService, RoomService } from '../src/gen/parley/v1/api_pb';
import { AdminService } from '../src/gen/parley/v1/on_demand_pb';
import { Api, kPassword } from './support/api';
import { audit } from './support/axe';
import { ChatPage } from './support/chat_page';
import { ConsoleWatch } from './support/console';
import { until } from './support/wait';

const press = (within: Page | Locator, name: string | RegExp): Promise<void> =>
  within.getByRole('button', { name, exact: true }).last().click();

let node: NodeProcess;
let origin: string;

test.use({ contextOptions: { reducedMotion: 'reduce' } });

test.beforeAll(async () => {
  const address = async (): Promise<string> => `127.0.0.1:${String(await freePort())}`;
  const folder = mkdtempSync(join(tmpdir(), 'parley-e2e-'));
  node = new NodeProcess({
    id: 1,
    folder,
    client: await address(),
    http: await address(),
    peers: [await address()],
  });
  node.start();
  origin = `http://${node.settings.http}`;
  await until('the node is ready', async () => (await fetch(`${origin}/readyz`)).ok);
});

test.afterAll(async () => {
  await node.stop('SIGKILL');
  rmSync(node.settings.folder, { recursive: true, force: true });
});

test('the first visitor sets up the chat, and an invited colleague finds her rooms and people', async ({
  page,
}) => {
  const consoles = new ConsoleWatch({ wasFaulty: false, isOrigin: (url) => new URL(url).origin === origin });
  consoles.watch(page.context());
  const chat = new ChatPage(page, origin);
  const dialog = page.getByRole('dialog').last();

  await test.step('the first visitor becomes the admin and names the chat', async () => {
    await chat.visit();
    await expect(page.getByRole('main')).toContainText('become the admin');
    await press(page, 'Create an account');
    await chat.fillLoginForm('ann', kPassword);
    await page.getByLabel('Chat name').fill('<b>Acme</b>');
    await page.getByRole('radio', { name: 'Invited people' }).check();
    expect(await audit(page)).toEqual([]);
    await press(page, 'Create account');
    await expect(page).toHaveTitle('<b>Acme</b>');
    await expect(chat.list).toContainText('<b>Acme</b>');
  });

  const ann = await Api.logIn(origin, 'ann');
  await expect(
    ann.client(AccountService).createAccount({ name: 'eve', password: kPassword }),
  ).rejects.toThrow(/invit/);
  const { code } = await ann.client(AdminService).createInvitation({ uses: 1 });
  await ann.client(AccountService).createAccount({ name: 'ben', password: kPassword, invitation: code });
  const ben = await Api.logIn(origin, 'ben');
  await ben.setProfile('Ben Okafor', 'Ask me about invoices');
  await ann.makeRoom('general', [ben]);
  await ann.makeRoom('design', [ben], { byInvitation: true });
  const garden = await ann.makeRoom('garden', [ben]);
  await ben.post(garden, 'The tomatoes are ripe');
  await ann.client(RoomService).updateRoom({ roomId: garden, name: 'allotment' });

  const invitation =
    await test.step('the admin chooses a default room and rooms for an invitation', async () => {
      await press(page, 'Invite people');
      await press(dialog, 'Choose default rooms');
      await dialog.getByRole('checkbox', { name: 'general' }).check();
      await expect.poll(async () => (await ann.room('general')).isDefault).toBe(true);
      expect(await audit(page)).toEqual([]);
      await dialog.getByRole('radio', { name: 'Invitations' }).check();
      await dialog.getByText('Rooms for this invitation').click();
      await dialog.getByRole('checkbox', { name: 'design' }).check();
      await press(dialog, 'Create link');
      return dialog.locator('code').innerText();
    });

  await test.step('the colleague starts in those rooms', async () => {
    await page.goto(invitation);
    await press(page, 'Log out and continue');
    await expect(page.getByRole('main')).toContainText("You'll join #design.");
    await chat.fillLoginForm('cleo', kPassword);
    await press(page, 'Create account');
    await expect(chat.room('general')).toBeVisible();
    await expect(chat.room('design')).toBeVisible();
  });

  await test.step("a room's former name leads to its preview, and a name to a profile card", async () => {
    await chat.visit('#/room/garden');
    await expect(chat.message('The tomatoes are ripe')).toBeVisible();
    await expect(page).toHaveURL(new RegExp(`#/room/allotment/${String(garden)}$`));
    await press(page, 'Join allotment');
    await expect(chat.composer).toBeVisible();
    await chat.message('The tomatoes are ripe').getByText('Ben Okafor').first().click();
    await expect(dialog).toContainText('Ask me about invoices');
    expect(await audit(page)).toEqual([]);
    await press(dialog, 'Message');
    await expect(chat.log('ben')).toBeVisible();
  });

  await test.step("a group is shown by its members' names", async () => {
    await press(page, 'Start a conversation');
    await dialog.getByRole('checkbox', { name: 'ann' }).check();
    await dialog.getByRole('textbox').fill('okaf');
    await page.keyboard.press('Enter');
    await press(dialog, 'Message 2 people');
    await expect(chat.row('ann, Ben Okafor')).toHaveAttribute('aria-current', 'true');
    await press(page, 'Members and details');
    await expect(dialog).toHaveAccessibleName('ann, Ben Okafor');
    await expect(dialog.getByRole('listitem')).toHaveCount(3);
    await expect(dialog.getByRole('button', { name: /Add people|Archive/ })).toHaveCount(0);
  });
  expect(consoles.errors(), 'errors on consoles').toEqual([]);
});
