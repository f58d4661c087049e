// Tests that the web app stays connected when nodes fail over and when the leader tab changes, and what it
// shows without a majority. Also tests the quick switcher's list.
import { kPassword } from './support/api';
import { ChatPage } from './support/chat_page';
import { expect, test } from './support/test';

const kSoon = { timeout: 10_000 };

async function openTab({ page, origin }: ChatPage): Promise<ChatPage> {
  const chat = new ChatPage(await page.context().newPage(), origin);
  await chat.visit();
  await chat.expectLive();
  return chat;
}

// Freezes or resumes the tab, as a browser does with a hidden tab.
async function setLifecycle({ page }: ChatPage, state: 'frozen' | 'active'): Promise<void> {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Page.setWebLifecycleState', { state });
  await devtools.detach();
}

// Waits until the conversation list and the unread counts are cached, which happens shortly after they load.
async function expectKept({ page }: ChatPage): Promise<void> {
  const names = (): Promise<string[]> =>
    page.evaluate(
      () =>
        new Promise<string[]>((resolve) => {
          const opening = indexedDB.open('parley');
          opening.onsuccess = () => {
            const reading = opening.result.transaction('kept').objectStore('kept').getAllKeys();
            reading.onsuccess = () => {
              opening.result.close();
              resolve((reading.result as string[]).map((key) => key.replace(/^\d+\./, '')));
            };
          };
        }),
    );
  await expect.poll(names).toEqual(expect.arrayContaining(['conversations', 'unread']));
}

test('ten leaders are killed in a row without the web app showing a banner', async ({
  open,
  person,
  cluster,
}) => {
  test.setTimeout(300_000);
  const [ann, ben] = [await person('ann'), await person('ben')];
  const anns = await open({ as: ann });
  await anns.open(ben.name);
  await anns.page.evaluate(() => {
    const said: string[] = [];
    Object.assign(window, { said });
    new MutationObserver(() => {
      const banner = document.querySelector('[data-connection]');
      if (banner) said.push(banner.textContent);
    }).observe(document.body, { subtree: true, childList: true, attributes: true, characterData: true });
  });
  const texts = Array.from({ length: 10 }, (_, iteration) => `after leader ${String(iteration + 1)}`);
  for (const text of texts) {
    await cluster.kill(await cluster.leader());
    await anns.send(text);
    await anns.expectCommitted(text);
    await cluster.heal();
  }
  expect(await anns.page.evaluate(() => (window as unknown as { said: string[] }).said)).toEqual([]);
  await anns.expectBodies(texts);
});

test('when the leader tab is suspended the other tab receives and sends, and both agree afterwards', async ({
  open,
  person,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  const first = await open({ as: ann });
  const second = await openTab(first);
  await first.open(ben.name);
  await second.open(ben.name);
  await second.send('before');
  await first.expectCommitted('before');
  await setLifecycle(first, 'frozen');
  await ben.send(ann.name, 'can you hear me?');
  await expect(second.message('can you hear me?')).toHaveCount(1, kSoon);
  await second.send('yes');
  await expect(second.statusIcon('yes')).toHaveAttribute('data-mark', /committed|read/, kSoon);
  await setLifecycle(first, 'active');
  await first.expectBodies(['before', 'can you hear me?', 'yes']);
  await first.send('awake');
  await second.expectCommitted('awake');
  const held = await ann.conversation(ben.name);
  expect(held.map((message) => message.body)).toEqual(['before', 'can you hear me?', 'yes', 'awake']);
});

test('without a majority an action is refused promptly with a plain message, and has no effect', async ({
  open,
  person,
  cluster,
  consoles,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.send(ann.name, 'stays');
  const own = await cluster.follower();
  const anns = await open({ as: ann, node: own });
  const stranger = await open({ node: own });
  await anns.open(ben.name);
  await expect(anns.message('stays')).toBeVisible();
  await Promise.all(cluster.ids.filter((id) => id !== own).map((id) => cluster.kill(id)));
  await expect(anns.banner).toContainText("Messages can't be sent right now.");
  consoles.expectRefusal(401);
  await stranger.logIn(ben.name);
  await expect(stranger.page.getByRole('alert')).toHaveText(
    'Parley is temporarily unavailable. Try again in a moment.',
    kSoon,
  );
  const settings = await anns.openSettings();
  await settings.getByRole('button', { name: 'Delete account…' }).click();
  await settings.getByLabel('Password', { exact: true }).fill(kPassword);
  await settings.getByRole('button', { name: 'Permanently delete account' }).click();
  // Match only this form's alert, because the session list above it may show the same error.
  await expect(
    settings.locator('form', { hasText: 'Permanently delete account' }).getByRole('alert'),
  ).toHaveText('Parley is temporarily unavailable. Try again in a moment.', kSoon);
  await cluster.heal();
  await stranger.logIn(ben.name);
  await stranger.expectLive();
  expect((await ann.conversation(ben.name)).map((message) => message.body)).toEqual(['stays']);
});

test('a reload while all nodes are dead shows the banner at once, and the cached data', async ({
  open,
  person,
  cluster,
}) => {
  const [ann, ben] = [await person('ann'), await person('ben')];
  await ben.send(ann.name, 'not read yet');
  const anns = await open({ as: ann, host: 'localhost' });
  await anns.expectRow(ben.name, 'not read yet', 1);
  await anns.page.evaluate(async () => {
    await navigator.serviceWorker.ready;
    if (!navigator.serviceWorker.controller)
      await new Promise((resolve) => {
        navigator.serviceWorker.addEventListener('controllerchange', resolve);
      });
  });
  await expectKept(anns);
  await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
  await anns.page.reload();
  await expect(anns.banner).toHaveAttribute('data-connection', 'reconnecting', kSoon);
  await anns.expectRow(ben.name, 'not read yet', 1);
  await expect(anns.page).toHaveTitle('(1) Parley');
  await cluster.heal();
  await anns.expectLive();
  await expect(anns.banner).toHaveCount(0);
});

test('the quick switcher lists all users, recent conversations first, and accepts real-name spellings', async ({
  open,
  person,
}) => {
  const [ann, ben, other] = [await person('ann'), await person('li.wei'), await person('zoe')];
  await ann.send(other.name, 'hello');
  const anns = await open({ as: ann });
  await anns.expectRow(other.name, 'You: hello');
  await anns.page.getByRole('button', { name: /^Find people/ }).click();
  const options = anns.switcher.getByRole('option');
  await expect(options.first()).toContainText(other.name);
  await expect(async () => {
    expect(await options.count()).toBeGreaterThan(2);
  }).toPass();
  await anns.switcher.getByRole('combobox').fill(ben.name.replace('li.wei-', 'Li Wei '));
  await expect(options).toHaveCount(1);
  await expect(options).toContainText(ben.name);
});
