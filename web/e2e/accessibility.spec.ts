// Runs axe-core on the main views and dialogs, on a phone in the light theme and on a desktop in the dark
// theme.
import { ActivityService } from '../src/gen/parley/v1/api_pb';
import { audit } from './support/axe';
import { expect, test } from './support/test';

test.use({ clusterOptions: { nodes: 5, proxied: true } });

for (const { colorScheme, viewport } of [
  { colorScheme: 'light', viewport: { width: 360, height: 640 } },
  { colorScheme: 'dark', viewport: { width: 1400, height: 900 } },
] as const) {
  test(
    `axe finds no serious violation in the ${colorScheme} theme at ${String(viewport.width)} px`,
    { tag: colorScheme === 'dark' ? '@long' : [] },
    async ({ open, person, cluster, consoles }) => {
      test.slow();
      const [ann, ben, cleo] = [await person('ann'), await person('ben'), await person('cleo')];
      const own = await cluster.follower();
      const chat = await open({ node: own, colorScheme, viewport, reducedMotion: 'reduce' });
      const { page } = chat;
      const found: string[] = [];
      const look = async (view: string): Promise<void> => {
        for (const line of await audit(page)) found.push(`${view}: ${line}`);
      };
      await expect(chat.loginScreen).toBeVisible();
      await look('log in');
      await page.getByRole('button', { name: 'Create an account' }).click();
      await chat.fillLoginForm('bad name', 'short');
      await page.getByRole('button', { name: 'Create account', exact: true }).click();
      await expect(page.getByRole('alert').first()).toBeVisible();
      await look('create an account, with errors');
      await page.getByRole('button', { name: 'Log in' }).click();
      await chat.logIn(ann.name);
      await chat.expectLive();
      await look('no conversations');
      for (const body of ['hello', 'see https://example.org/ for more', 'third'])
        await ben.send(ann.name, body);
      await cleo.send(ann.name, 'unread');
      await chat.showList();
      await expect(chat.row(cleo.name)).toBeVisible();
      await look('the list');

      await page.keyboard.press('Control+k');
      await chat.switcher.getByRole('combobox').fill('e');
      await expect(chat.switcher.getByRole('option').first()).toBeVisible();
      await look('the palette');
      await page.keyboard.press('Escape');
      await chat.row(ben.name).click();
      await expect(chat.message('third')).toBeVisible();
      await chat.send('an answer');
      await chat.expectCommitted('an answer');
      await look('a conversation');
      await chat.messages.first().hover();
      await chat.messages.first().getByRole('button', { name: 'More' }).click();
      await page.getByRole('button', { name: 'Delete for me' }).click();
      await expect(page.getByRole('dialog', { name: 'Delete this message?' })).toBeVisible();
      await look('asked before a deletion');
      await page.keyboard.press('Escape');

      await chat.showList();
      const roomId = await ben.makeRoom(`plans-${colorScheme}`, [ann]);
      const question = await ann.post(roomId, 'Who has the plan?');
      await ben.replyInThread(roomId, question, `It is ready, @${ann.name}`);
      await ann.client(ActivityService).saveMessage({ messageId: question });
      await chat.list.getByRole('link', { name: /^Activity/ }).click();
      await expect(page.getByRole('list', { name: 'New' }).getByRole('listitem')).toHaveCount(2);
      await look('Activity');
      await page.getByRole('button', { name: /Thread in/ }).click();
      await expect(page.getByRole('region', { name: 'Thread' })).toContainText('It is ready');
      await look('a thread');
      await page.keyboard.press('Escape');
      await page.getByRole('button', { name: /^Notifications:/ }).click();
      await expect(page.getByRole('radio', { name: 'Nothing' })).toBeVisible();
      await look('the notification level');
      await page.keyboard.press('Escape');
      await chat.showList();
      await chat.list.getByRole('link', { name: 'Saved' }).click();
      await expect(page.getByRole('button', { name: 'Remove from saved' })).toBeVisible();
      await look('Saved');
      await chat.showList();

      const settings = await chat.openSettings();
      await settings.getByLabel('Quiet hours').check();
      await expect(settings.getByLabel('Until')).toBeVisible();
      await settings.getByRole('button', { name: 'Delete account…' }).click();
      await settings.getByRole('button', { name: 'Permanently delete account' }).click();
      await expect(settings.getByLabel('Password', { exact: true })).toHaveAttribute('aria-invalid', 'true');
      await look('settings');
      await page.keyboard.press('Escape');
      await page.getByRole('button', { name: 'Help' }).click();
      await expect(page.getByRole('dialog', { name: 'Help' })).toBeVisible();
      await look('help');
      await page.keyboard.press('Escape');

      await chat.connectionIndicator.click();
      await expect(page.getByRole('complementary', { name: 'Cluster' })).toContainText(
        'is the leader in term',
      );
      await look('the cluster');
      await page.keyboard.press('Escape');

      consoles.wasOffline = true;
      const dead = cluster.ids.filter((id) => id !== own).slice(0, 3);
      await Promise.all(dead.map((id) => cluster.kill(id)));
      await expect(chat.banner).toHaveAttribute('data-connection', 'read_only');
      await chat.row(ben.name).click();
      await chat.send('waits for better times');
      await chat.send('so does this');
      await chat.expectStatus('so does this', 'Queued');
      await look('no majority, with a queue');
      await chat.showList();
      await chat.connectionIndicator.click();
      await expect(page.getByRole('complementary', { name: 'Cluster' })).toContainText('no majority');
      await look('the cluster without a majority');
      expect(found).toEqual([]);
    },
  );
}
