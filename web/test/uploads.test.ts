// Tests that files in the outbox arrive complete and once, despite reloads, refusals and expiry, and leave no
// stored data behind.
import { randomBytes } from 'node:crypto';

import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { pause, type FailoverCaller } from '../src/api/failover_caller';
import { kChunk_bytes } from '../src/model/common/file_types';
import type { Timeline } from '../src/model/contract/messages';
import { ChunkUploader } from '../src/model/files/chunk_uploader';
import { bodies, FakeBrowser, statuses, until, type Tab } from './fake_browser';
import { FakeCluster } from './fake_cluster';

const kContent = randomBytes(11 * kChunk_bytes + 7);
const fileOf = (name: string, content: BlobPart = kContent, type = ''): File =>
  new File([content], name, { type });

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

// Sends a file, and blocks the `count`th call of method `name`. Resolves once that call is blocked, to a
// function that lets the call continue.
function sendUpTo(name: string, count = 1): Promise<() => void> {
  return new Promise((held) => {
    cluster.onCall = (_node, called) =>
      called === name && --count === 0
        ? new Promise((release) => {
            held(release);
          })
        : undefined;
    send();
  });
}

// Opens the web app's IndexedDB database, with the name and version that released web apps use. Returns the
// keys that the callback `ask` requests from that database.
function stored(ask: (transaction: IDBTransaction) => IDBRequest<IDBValidKey[]>): Promise<IDBValidKey[]> {
  return new Promise((resolve) => {
    browser.indexedDB.open('parley', 1).onsuccess = function () {
      ask(this.result.transaction(['outbox', 'kept'])).onsuccess = function () {
        resolve(this.result);
      };
    };
  });
}
const storedFiles = () =>
  stored((all) => all.objectStore('kept').getAllKeys(IDBKeyRange.lowerBound('files')));

async function expectArrivedOnce(): Promise<void> {
  await until(() => cluster.messages.length > 0);
  await expect.poll(storedFiles, { timeout: 30_000 }).toEqual([]);
  const ids = cluster.messages.flatMap(({ details }) => details!.files.map(({ id }) => id));
  expect([ids.length, ids]).toEqual([1, [...cluster.files.held.keys()]]);
  expect(cluster.files.bytes(ids[0]!).equals(kContent)).toBe(true);
}

test('lost responses duplicate neither the file nor the message', async () => {
  cluster.files.loseCreations = 2;
  for (const node of cluster.nodes) node.responsesToLose = 1;
  send();
  await expectArrivedOnce();
});

test("a message shows its files after the send's response, before its event arrives", async () => {
  for (const node of cluster.nodes) node.appliedTo = cluster.position;
  send();
  await until(() => statuses(timeline)[0] === 'committed');
  expect(timeline.messages.value).toMatchObject([
    { hasOnlyFiles: true, files: [{ id: 1n, name: 'big.bin' }] },
  ]);
});

test('after a reload an upload resumes at the first missing chunk', async () => {
  await sendUpTo('writeFile', 10);
  tabs.pop()!.close();
  tabs.push(browser.openTab());
  await expectArrivedOnce();
  expect(cluster.files.writes).toBeLessThan(18);
});

test.each(['createFile', 'writeFile'])(
  'a file arrives once if a second leader tab overtakes the first during %s',
  async (name) => {
    const release = await sendUpTo(name);
    browser.hasChannels = false;
    tabs.push(browser.openTab());
    await expectArrivedOnce();
    release();
    await until(() => tabs.every(({ app }) => app.queuedCount.value === 0));
    await expectArrivedOnce();
  },
);

test.each(['writeFile', 'sendMessage'])('an upload restarts if the file has expired at %s', async (name) => {
  const release = await sendUpTo(name);
  cluster.files.held.clear();
  release();
  await expectArrivedOnce();
});

test("texts and other conversations overtake an upload, but one conversation's files stay in order", async () => {
  const release = await sendUpTo('createFile');
  send(fileOf('second', 'x'));
  timeline.send('text');
  send(fileOf('elsewhere', 'x'), await tabs[0]!.open('carol'));
  await until(() => cluster.messages.length >= 2);
  release();
  await until(() => cluster.messages.length === 4);
  expect(cluster.messages.map(({ body }) => body)).toEqual(['text', 'elsewhere', 'big.bin', 'second']);
});

test.each(['createFile', 'writeFile'])(
  'cancelling during %s leaves no file or message behind',
  async (name) => {
    const deleted = vi.spyOn(cluster.files.held, 'delete');
    const release = await sendUpTo(name);
    timeline.discard(timeline.messages.value[0]!.key);
    await until(() => bodies(timeline).length === 0);
    release();
    await until(() => deleted.mock.calls.length > 0);
    expect([cluster.files.held.size, cluster.messages, await storedFiles()]).toEqual([0, [], []]);
  },
);

test("exceeding the account's quota is reported, and a retry creates the file again", async () => {
  cluster.files.isFull = true;
  send();
  await until(() => statuses(timeline)[0] === 'failed');
  expect(timeline.messages.value[0]!.failure).toMatch(/^Not sent\. .*reached your storage limit/u);
  cluster.files.isFull = false;
  timeline.retry(timeline.messages.value[0]!.key);
  await expectArrivedOnce();
});

test('an older release does not see a queued file, and logging out removes it', async () => {
  await sendUpTo('writeFile');
  expect(await stored((all) => all.objectStore('outbox').index('account').getAllKeys('101'))).toEqual([]);
  expect(await storedFiles()).toHaveLength(1);
  await tabs[0]!.app.logOut();
  expect(await storedFiles()).toEqual([]);
});

test('a message is not sent if one of its files is rejected after Enter', async () => {
  timeline.tray.add([
    fileOf('empty', ''),
    fileOf('large', Buffer.alloc(25_000_001)),
    ...Array.from({ length: 9 }, () => fileOf('fine', 'x')),
  ]);
  expect(timeline.tray.problems.value.join()).toMatch(/up to 10 files per message\. Skipped 1/u);
  timeline.send('all of them');
  await until(() => timeline.draft.value === 'all of them');
  expect(timeline.tray.problems.value.join()).toMatch(/is empty.*The limit is 25 MB/u);
  expect([timeline.tray.items.value.length, bodies(timeline)]).toEqual([8, []]);
});

test('a node that is behind does not make a file count as deleted', async () => {
  send(fileOf('new', 'x'));
  await until(() => statuses(timeline)[0] === 'committed');
  const { files } = tabs[0]!.app.team.value!;
  const file = timeline.messages.value[0]!.files![0]!;
  cluster.files.isBehind = true;
  expect([await files.fetchUrl(file.id), files.isGone(file)]).toMatchObject([
    { message: expect.stringMatching(/Try again/u) as string },
    false,
  ]);
  cluster.files.isBehind = false;
  cluster.files.held.clear();
  await files.fetchUrl(file.id);
  expect(files.isGone(file)).toBe(true);
});

test('a file name that exceeds the byte limit is shortened before its extension', async () => {
  send(fileOf(`${'議'.repeat(100)}.docx`, 'x'));
  await until(() => cluster.messages.length > 0);
  expect(cluster.messages[0]!.body).toBe(`${'議'.repeat(83)}.docx`);
});

test.each([
  ['image/png', true],
  ['image/svg+xml', false],
  ['text/html', false],
])('%s gets a blob URL: %s', async (type, gets) => {
  send(fileOf('picture', 'x', type));
  await until(() => statuses(timeline)[0] === 'committed');
  const url = await new Promise((show) =>
    tabs[0]!.app.team.value!.files.picture(
      { file: timeline.messages.value[0]!.files![0]!, isPreview: false },
      show,
    ),
  );
  expect(url !== null).toBe(gets);
});

test.each([
  [10, 3],
  [9_000, 1],
])('chunks that take %i ms each are sent %i at a time', async (each_ms, expected) => {
  let [now_ms, flying, most] = [Date.now(), 0, 0];
  vi.spyOn(Date, 'now').mockImplementation(() => now_ms);
  const read = async (): Promise<void> => {
    most = Math.max(most, ++flying);
    await pause(0);
    now_ms += each_ms;
    flying -= 1;
  };
  const atHand = {
    size: kContent.length,
    slice: () => ({ arrayBuffer: () => new ArrayBuffer(kChunk_bytes) }),
  } as unknown as Blob;
  await new ChunkUploader({ read } as unknown as FailoverCaller).write(
    1n,
    atHand,
    0,
    new AbortController().signal,
    () => undefined,
  );
  expect(most).toBe(expected);
});
