// Tests of sending while IndexedDB is closed, cleared, unavailable or full.

import { forceCloseDatabase } from 'fake-indexeddb';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import type { Timeline } from '../src/model/contract/messages';
import { openStore } from '../src/model/storage/store';
import { bodies, FakeBrowser, statuses, until, type Tab } from './fake_browser';
import { FakeCluster } from './fake_cluster';

let cluster: FakeCluster;
let browser: FakeBrowser;
let tabs: Tab[];
let timeline: Timeline;
let connections: IDBDatabase[];
let opens: 'normally' | 'with_an_error' | 'never';

beforeEach(async () => {
  cluster = new FakeCluster();
  for (const name of ['alice', 'bob']) cluster.addPerson(name);
  browser = FakeBrowser.of(cluster);
  connections = [];
  opens = 'normally';
  const open = browser.indexedDB.open.bind(browser.indexedDB);
  browser.indexedDB.open = (name, version) => {
    if (opens === 'with_an_error')
      throw new DOMException('Connection to Indexed Database server lost', 'UnknownError');
    if (opens === 'never') return {} as IDBOpenDBRequest;
    const opening = open(name, version);
    opening.addEventListener('success', () => {
      connections.push(opening.result);
    });
    return opening;
  };
  tabs = [browser.openTab()];
  await tabs[0]!.signIn('alice');
  timeline = await tabs[0]!.open('bob');
  // Wait until the database is open, because a test cannot close a connection that is still opening. The app
  // itself starts without waiting for its database.
  await until(() => connections.length > 0, 'the database is open', 20_000);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  for (const tab of tabs) tab.close();
});

const received = (): string[] => cluster.messages.map(({ body }) => body);

function setOnline(isOnline: boolean): void {
  for (const node of cluster.nodes) node.state = isOnline ? 'up' : 'down';
  browser.setOnline(isOnline);
}

function closeConnections(): void {
  for (const connection of connections) connection.close();
}

function breakDatabase(): void {
  opens = 'with_an_error';
  closeConnections();
}

async function expectReceived(expected: readonly string[]): Promise<void> {
  await until(
    () => received().length >= expected.length && tabs.every(({ app }) => app.queuedCount.value === 0),
    'all messages are sent',
    20_000,
  );
  expect(received()).toEqual(expected);
}

async function openFollowingTab(): Promise<Timeline> {
  const tab = browser.openTab();
  tabs.push(tab);
  await tab.isLive();
  return tab.open('bob');
}

test('a closed connection is reopened, and the message survives a reload', async () => {
  setOnline(false);
  closeConnections();
  timeline.send('saved');
  await until(() => bodies(timeline).length === 1, 'the message is queued', 20_000);
  expect([tabs[0]!.app.hasUnsaved(), timeline.storageProblem.value]).toEqual([false, null]);
  tabs.pop()!.close();
  setOnline(true);
  tabs.push(browser.openTab());
  await expectReceived(['saved']);
});

test('the answer to a message from before the database was cleared does not remove a newer message', async () => {
  const release = await new Promise<() => void>((held) => {
    cluster.onCall = (_node, name) =>
      name === 'sendMessage'
        ? new Promise((resume) => {
            held(resume);
          })
        : undefined;
    timeline.send('before');
  });
  cluster.onCall = () => undefined;
  closeConnections();
  await new Promise((resolve) => {
    browser.indexedDB.deleteDatabase('parley').onsuccess = resolve;
  });
  timeline.send('after');
  await until(() => bodies(timeline).includes('after'), 'the message is queued', 20_000);
  release();
  await expectReceived(['before', 'after']);
});

test('a message is sent once if the connection closes during its commit', async () => {
  const connection = connections[0]!;
  const begin = connection.transaction.bind(connection);
  connection.transaction = (stores, mode) => {
    const transaction = begin(stores, mode);
    if (mode !== 'readwrite' || !transaction.objectStoreNames.contains('outbox')) return transaction;
    // Close the connection while the transaction commits. As in Chromium, the transaction then reports neither success
    // nor failure.
    transaction.addEventListener('complete', () => {
      forceCloseDatabase(connection as never);
    });
    return Object.defineProperty(transaction, 'oncomplete', { get: () => null, set: () => undefined });
  };
  timeline.send('once');
  await until(() => !tabs[0]!.app.hasUnsaved(), 'the message is saved', 20_000);
  await expectReceived(['once']);
});

test('without a database, messages wait in memory with a warning, and keep their order when it returns', async () => {
  setOnline(false);
  breakDatabase();
  timeline.send('one');
  await until(() => bodies(timeline).length === 1, 'the message is queued', 20_000);
  expect(timeline.storageProblem.value).toMatch(/could not save/u);
  expect(tabs[0]!.app.hasUnsaved()).toBe(true);
  opens = 'normally';
  timeline.send('two');
  await until(() => bodies(timeline).length === 2);
  setOnline(true);
  await expectReceived(['one', 'two']);
  expect([tabs[0]!.app.hasUnsaved(), timeline.storageProblem.value]).toEqual([false, null]);
});

test('a saved message waits for the database, does not block new messages, and is sent once', async () => {
  setOnline(false);
  timeline.send('saved');
  await until(() => bodies(timeline).length === 1);
  breakDatabase();
  setOnline(true);
  timeline.send('in memory');
  await until(
    () => /storage isn't working/u.test(timeline.storageProblem.value ?? '') && received().length > 0,
    'the warning',
    20_000,
  );
  expect([received(), statuses(timeline)]).toEqual([['in memory'], ['committed', 'queued']]);
  opens = 'normally';
  await expectReceived(['in memory', 'saved']);
  expect(timeline.storageProblem.value).toBeNull();
});

test('a sent message causes no warning if the database fails before the message leaves the outbox', async () => {
  cluster.onCall = (_node, name) => {
    if (name === 'sendMessage') breakDatabase();
    return undefined;
  };
  timeline.send('sent');
  await until(() => statuses(timeline).join() === 'committed', 'the message is committed', 20_000);
  timeline.send('in memory');
  await until(
    () => statuses(timeline).join() === 'committed,committed' && !tabs[0]!.app.hasUnsaved(),
    'the second message is committed',
    20_000,
  );
  expect(timeline.storageProblem.value).toBeNull();
});

test('an upload continues after the database was unavailable', async () => {
  cluster.onCall = (_node, name) => {
    if (name === 'createFile' && cluster.files.held.size === 0) breakDatabase();
    return undefined;
  };
  timeline.tray.add([new File(['x'], 'notes.txt')]);
  timeline.send('');
  await until(() => timeline.storageProblem.value !== null, 'the warning', 20_000);
  opens = 'normally';
  await expectReceived(['notes.txt']);
  expect(cluster.files.held.size).toBe(1);
});

test('a follower tab sends a file that the database refuses', async () => {
  const following = await openFollowingTab();
  vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(() => {
    throw new DOMException('Error preparing Blob/File data', 'UnknownError');
  });
  following.tray.add([new File(['hello'], 'notes.txt')]);
  following.send('');
  await expectReceived(['notes.txt']);
  expect(cluster.files.bytes(1n).toString()).toBe('hello');
});

test('logging out works without a database', async () => {
  breakDatabase();
  expect(await tabs[0]!.app.logOut()).toMatchObject({ ok: true });
});

test('a database that never opens delays a message only until the timeout', async () => {
  tabs.pop()!.close();
  opens = 'never';
  vi.useFakeTimers();
  const adding = openStore(browser.indexedDB).then((store) =>
    store.add({ key: 'k', account: '1', recipient: 'bob', body: 'text', state: 'queued' }),
  );
  await vi.advanceTimersByTimeAsync(5_000);
  expect(await adding).toMatchObject({ body: 'text' });
});
