// Files in the outbox: whole and once, through reloads, refusals and expiry; and nothing of them is left behind.
import { File as NodeFile } from 'node:buffer';
import { randomBytes } from 'node:crypto';

import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { pause, type Caller } from '../src/api/caller';
import type { Timeline } from '../src/model/contract';
import { kChunk_bytes } from '../src/model/files/facts';
import { Uplink } from '../src/model/files/uplink';
import { bodies, FakeBrowser, marks, until, type Tab } from './browser';
import { FakeCluster } from './fake_cluster';

const kContent = randomBytes(11 * kChunk_bytes + 7);
const fileOf = (name: string, content: Buffer | string = kContent, type = ''): File => new NodeFile([content], name, { type }) as unknown as File;

let cluster: FakeCluster;
let browser: FakeBrowser;
let tabs: Tab[];
let timeline: Timeline;

beforeEach(async () => {
  cluster = new FakeCluster();
  for (const name of ['alice', 'bob', 'carol']) cluster.addPerson(name);
  browser = FakeBrowser.of(cluster);
  tabs = [browser.openTab()];
  await tabs[0]!.signIn('alice');
  timeline = await tabs[0]!.open('bob');
});
afterEach(() => {
  vi.restoreAllMocks();
  for (const tab of tabs) tab.close();
});

function send(file = fileOf('big.bin'), to = timeline): void {
  to.tray.add([file]);
  to.send('');
}

// Sends, and holds the `count`th call of this name until the result is called.
function sendUpTo(name: string, count = 1): Promise<() => void> {
  return new Promise((held) => {
    cluster.onCall = (_node, called) => (called === name && --count === 0 ? new Promise((release) => { held(release); }) : undefined);
    send();
  });
}

// As the released page opens the database.
function stored(ask: (transaction: IDBTransaction) => IDBRequest<IDBValidKey[]>): Promise<IDBValidKey[]> {
  return new Promise((resolve) => {
    browser.indexedDB.open('parley', 1).onsuccess = function () {
      ask(this.result.transaction(['outbox', 'kept'])).onsuccess = function () { resolve(this.result); };
    };
  });
}
const storedFiles = () => stored((all) => all.objectStore('kept').getAllKeys(IDBKeyRange.lowerBound('files')));

async function expectArrivedOnce(): Promise<void> {
  await until(() => cluster.messages.length > 0);
  await expect.poll(storedFiles, { timeout: 30_000 }).toEqual([]);
  const ids = cluster.messages.flatMap(({ details }) => details!.files.map(({ id }) => id));
  expect([ids.length, ids]).toEqual([1, [...cluster.files.held.keys()]]);
  expect(cluster.files.bytes(ids[0]!).equals(kContent)).toBe(true);
}

test('lost answers double neither file nor message', async () => {
  cluster.files.loseCreations = 2;
  for (const node of cluster.nodes) node.loseAnswers = 1;
  send();
  await expectArrivedOnce();
});

test('a message shows its files between its answer and its event', async () => {
  for (const node of cluster.nodes) node.appliedTo = cluster.position;
  send();
  await until(() => marks(timeline)[0] === 'committed');
  expect(timeline.messages.value).toMatchObject([{ hasOnlyFiles: true, files: [{ id: 1n, name: 'big.bin' }] }]);
});

test('after a reload it goes on at the first gap', async () => {
  await sendUpTo('writeFile', 10);
  tabs.pop()!.close();
  tabs.push(browser.openTab());
  await expectArrivedOnce();
  expect(cluster.files.writes).toBeLessThan(18);
});

test.each(['createFile', 'writeFile'])('a second tab that leads too overtakes one in %s', async (name) => {
  const release = await sendUpTo(name);
  browser.hasChannels = false;
  tabs.push(browser.openTab());
  await expectArrivedOnce();
  release();
  await until(() => tabs.every(({ app }) => app.queuedCount.value === 0));
  await expectArrivedOnce();
});

test.each(['writeFile', 'sendMessage'])('a file that has expired at %s begins anew', async (name) => {
  const release = await sendUpTo(name);
  cluster.files.held.clear();
  release();
  await expectArrivedOnce();
});

test('text and other conversations pass an upload; files of one conversation keep their order', async () => {
  const release = await sendUpTo('createFile');
  send(fileOf('second', 'x'));
  timeline.send('text');
  send(fileOf('elsewhere', 'x'), await tabs[0]!.open('carol'));
  await until(() => cluster.messages.length >= 2);
  release();
  await until(() => cluster.messages.length === 4);
  expect(cluster.messages.map(({ body }) => body)).toEqual(['text', 'elsewhere', 'big.bin', 'second']);
});

test.each(['createFile', 'writeFile'])('a cancel during %s leaves nothing', async (name) => {
  const deleted = vi.spyOn(cluster.files.held, 'delete');
  const release = await sendUpTo(name);
  timeline.discard(timeline.messages.value[0]!.key);
  await until(() => bodies(timeline).length === 0);
  release();
  await until(() => deleted.mock.calls.length > 0);
  expect([cluster.files.held.size, cluster.messages, await storedFiles()]).toEqual([0, [], []]);
});

test('a full account is told, and a retry asks anew', async () => {
  cluster.files.isFull = true;
  send();
  await until(() => marks(timeline)[0] === 'failed');
  expect(timeline.messages.value[0]!.failure).toMatch(/space for files is used up/u);
  cluster.files.isFull = false;
  timeline.retry(timeline.messages.value[0]!.key);
  await expectArrivedOnce();
});

test('an older page does not find a waiting file, and logging out removes it', async () => {
  await sendUpTo('writeFile');
  expect(await stored((all) => all.objectStore('outbox').index('account').getAllKeys('101'))).toEqual([]);
  expect(await storedFiles()).toHaveLength(1);
  await tabs[0]!.app.logOut();
  expect(await storedFiles()).toEqual([]);
});

test('a message is not sent without a file that is refused after Enter', async () => {
  timeline.tray.add([fileOf('empty', ''), fileOf('large', Buffer.alloc(25_000_001)), ...Array.from({ length: 9 }, () => fileOf('fine', 'x'))]);
  expect(timeline.tray.problems.value.join()).toMatch(/up to 10 files: 1 left out/u);
  timeline.send('all of them');
  await until(() => timeline.draft.value === 'all of them');
  expect(timeline.tray.problems.value.join()).toMatch(/is empty.*The limit is 25 MB/u);
  expect([timeline.tray.items.value.length, bodies(timeline)]).toEqual([8, []]);
});

test('a node that is behind does not make a file count as deleted', async () => {
  send(fileOf('new', 'x'));
  await until(() => marks(timeline)[0] === 'committed');
  const { files } = tabs[0]!.app.team.value!;
  const file = timeline.messages.value[0]!.files![0]!;
  cluster.files.isBehind = true;
  expect([await files.address(file.id), files.isGone(file)]).toMatchObject([{ message: expect.stringMatching(/Try again/u) as string }, false]);
  cluster.files.isBehind = false;
  cluster.files.held.clear();
  await files.address(file.id);
  expect(files.isGone(file)).toBe(true);
});

test('a name of more bytes than a node takes is cut before its ending', async () => {
  send(fileOf(`${'議'.repeat(100)}.docx`, 'x'));
  await until(() => cluster.messages.length > 0);
  expect(cluster.messages[0]!.body).toBe(`${'議'.repeat(83)}.docx`);
});

test.each([['image/png', true], ['image/svg+xml', false], ['text/html', false]])('%s gets a URL of this origin: %s', async (type, gets) => {
  send(fileOf('picture', 'x', type));
  await until(() => marks(timeline)[0] === 'committed');
  const url = await new Promise((show) => tabs[0]!.app.team.value!.files.picture({ file: timeline.messages.value[0]!.files![0]!, isPreview: false }, show));
  expect(url !== null).toBe(gets);
});

test.each([[10, 3], [9_000, 1]])('chunks that take %i ms go %i at once', async (each_ms, expected) => {
  let [now_ms, flying, most] = [Date.now(), 0, 0];
  vi.spyOn(Date, 'now').mockImplementation(() => now_ms);
  const read = async (): Promise<void> => {
    most = Math.max(most, ++flying);
    await pause(0);
    now_ms += each_ms;
    flying -= 1;
  };
  const atHand = { size: kContent.length, slice: () => ({ arrayBuffer: () => new ArrayBuffer(kChunk_bytes) }) } as unknown as Blob;
  await new Uplink({ read } as unknown as Caller).write(1n, atHand, 0, new AbortController().signal, () => undefined);
  expect(most).toBe(expected);
});
