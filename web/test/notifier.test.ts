// Tests of notifications in a browser with two tabs. To check without sleeping that a message causes no
// notification, a test sends a second message that must cause one, and waits for that notification.
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeBrowser, until, type Tab } from './fake_browser';
import { FakeCluster } from './fake_cluster';

let cluster: FakeCluster;
let browser: FakeBrowser;
let leader: Tab;
let follower: Tab;

async function shownAfterCarol(): Promise<string[]> {
  cluster.sendFrom('carol', 'alice', 'last');
  await until(() => browser.notifications.some(({ peer }) => peer === 'carol'));
  return browser.notifications.map(({ body }) => body);
}

beforeEach(async () => {
  cluster = new FakeCluster();
  for (const name of ['alice', 'bob', 'carol']) cluster.addPerson(name);
  browser = FakeBrowser.of(cluster);
  leader = browser.openTab();
  await leader.signIn('alice');
  follower = browser.openTab();
  await follower.isLive();
});
afterEach(() => {
  leader.close();
  follower.close();
});

test('a conversation has one notification, which closes when it is read or the user logs out', async () => {
  const ids = ['one', 'two'].map((body) => cluster.sendFrom('bob', 'alice', body).id);
  cluster.sendFrom('alice', 'bob', 'my own');
  expect(await shownAfterCarol()).toEqual(['two', 'last']);
  expect(browser.soundCount).toBe(1);
  cluster.markReadBy('alice', ids);
  await until(() => browser.notifications.length === 1);
  await follower.app.logOut();
  expect(browser.notifications).toEqual([]);
});

test('there is no notification while any tab is in the foreground', async () => {
  for (const [index, tab] of [leader, follower].entries()) {
    browser.foregroundTab = tab;
    cluster.sendFrom('bob', 'alice', 'seen');
    await until(() => follower.app.totalUnread.value === index + 1);
  }
  browser.foregroundTab = undefined;
  expect(await shownAfterCarol()).toEqual(['last']);
});

test('old messages replayed by a new stream do not notify', async () => {
  cluster.clockAhead_ms = -3_600_000;
  cluster.sendFrom('bob', 'alice', 'an hour ago');
  cluster.clockAhead_ms = 0;
  expect(await shownAfterCarol()).toEqual(['last']);
});

test('a hidden text is not revealed by the notification', async () => {
  follower.app.settings.hideText.value = true;
  expect(await shownAfterCarol()).toEqual(['New message']);
  expect(browser.notifications[0]?.title).toBe('Parley');
});

test('sound and notifications can be switched off separately', async () => {
  follower.app.settings.sound.value = false;
  await shownAfterCarol();
  expect([browser.soundCount, browser.notifications[0]?.silent]).toEqual([0, true]);
  follower.app.settings.sound.value = true;
  follower.app.settings.notify.value = false;
  cluster.sendFrom('bob', 'alice', 'heard only');
  await until(() => browser.soundCount === 1);
  expect(browser.notifications).toHaveLength(1);
});
