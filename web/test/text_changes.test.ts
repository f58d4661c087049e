// Tests that the copies of a message's text outside an open conversation follow the message's edits, its
// retraction and its erasure.
import { create } from '@bufbuild/protobuf';
import { Code } from '@connectrpc/connect';
import { describe, expect, onTestFinished, test, vi } from 'vitest';

import { MessageChange, MessageSchema, WatchResponseSchema } from '../src/gen/parley/v1/api_pb';
import { quoteOf } from '../src/model/common/message_versions';
import { kMaxRememberedChars, kMaxTextChanges, TextChanges } from '../src/model/common/text_changes';
import type { LiveHit } from '../src/model/contract/common';
import { kMaxShownMessages } from '../src/model/contract/messages';
import type { SearchHit, Team } from '../src/model/contract/team';
import { cachedPageName } from '../src/model/messages/cached_pages';
import { openStore } from '../src/model/storage/store';
import { bodies, statuses, until } from './fake_browser';
import { refusal } from './fake_cluster';
import { loaded, TeamFixture } from './team_fixture';

const kSecret = 'The secret plan';
const kPolling = { timeout: 20_000, interval: 10 };

const changes = {
  edited: (chat: TeamFixture, id: bigint) => chat.server.edit(id, 'Another plan'),
  retracted: (chat: TeamFixture, id: bigint) => chat.server.edit(id, ''),
  erased: (chat: TeamFixture, id: bigint) => chat.server.erase(id),
};
const kinds = ['edited', 'retracted', 'erased'] as const;

const lists = {
  'saved messages': (team: Team) => team.saved.list(''),
  'search results': (team: Team) => team.messages.search('plan', ''),
  pins: (team: Team, roomId: bigint) => team.messages.pinned(roomId, ''),
};
type List = keyof typeof lists;

// Logs alice in to a room with one message, which is pinned and which she has saved.
async function setUp() {
  const chat = new TeamFixture();
  const id = chat.post(kSecret);
  chat.server.find(id)!.details!.pinned = true;
  await chat.signIn();
  await chat.team.saved.set(id, true);
  return { chat, id };
}

// Loads a list, and returns a function that returns the entries that the list shows at the time of the call.
async function openList(chat: TeamFixture, list: List) {
  const outcome = await lists[list](chat.team, chat.roomId);
  if (!outcome.ok) throw new Error(outcome.message);
  const hits: readonly LiveHit<SearchHit>[] = outcome.value.items;
  return () => hits.flatMap((hit) => hit.value ?? []);
}

// Waits until the tab has received all events so far.
async function eventsReceived(chat: TeamFixture): Promise<void> {
  const marker = `Marker ${chat.cluster.position.toString()}`;
  chat.cluster.sendFrom('carol', 'alice', marker);
  await until(() => chat.tab.row('carol')?.lastLine === marker, 'the events');
}

const storeOf = (chat: TeamFixture) => openStore(chat.browser.indexedDB);
const pageNameOf = ({ team, roomId }: TeamFixture, conversationId = roomId) =>
  cachedPageName(team.me, conversationId);

async function cachedText(chat: TeamFixture, conversationId?: bigint): Promise<string> {
  const store = await storeOf(chat);
  return new TextDecoder().decode(await store.getCached(pageNameOf(chat, conversationId)));
}

describe.each(Object.keys(lists) as List[])('%s', (list) => {
  // Only the list of saved messages shows the placeholder of a retracted message, which is empty in the fake cluster.
  const expected = { edited: ['Another plan'], retracted: list === 'saved messages' ? [''] : [], erased: [] };

  test.each(kinds)('an open list drops the text of a message that is %s', async (kind) => {
    const { chat, id } = await setUp();
    const shown = await openList(chat, list);
    expect(shown().map(({ message }) => message.body)).toEqual([kSecret]);
    changes[kind](chat, id);
    await eventsReceived(chat);
    expect(shown().map(({ message }) => message.body)).toEqual(expected[kind]);
  });

  test('a response that was read before a retraction and arrives after its event shows no text', async () => {
    const { chat, id } = await setUp();
    chat.cluster.onResponse = (name) => {
      if (!['listSavedMessages', 'searchMessages', 'listMessages'].includes(name)) return undefined;
      chat.cluster.onResponse = undefined;
      changes.retracted(chat, id);
      return eventsReceived(chat);
    };
    const shown = await openList(chat, list);
    expect(shown().map(({ message }) => message.body)).toEqual(expected.retracted);
  });
});

test.each(kinds)('a search result drops the text of a neighbor or a last reply that is %s', async (kind) => {
  const { chat, id: threadId } = await setUp();
  const before = chat.post('The secret before');
  chat.post('A second plan');
  const reply = chat.post('The secret reply', { threadId });
  const shown = await openList(chat, 'search results');
  const texts = () => {
    const [second, first] = shown();
    const quotes = [second, first].flatMap((hit) => [hit?.before, hit?.after]);
    return [...quotes, first?.message.thread?.lastReply].filter((quote) => quote?.text.includes('secret'));
  };
  expect(texts()).toHaveLength(4);
  for (const id of [before, reply]) changes[kind](chat, id);
  await eventsReceived(chat);
  expect(texts()).toEqual([]);
});

test('open lists must be loaded again after missed events, and after the deletion of a room or an account', async () => {
  const { chat, id } = await setUp();
  const { cluster } = chat;
  const missEvents = () =>
    cluster.change(() => {
      changes.retracted(chat, id);
      cluster.horizon = cluster.position;
      for (const node of cluster.nodes) if (cluster.streams.get(node.origin)) node.state = 'down';
    });
  for (const act of [
    missEvents,
    () => chat.server.deleteRoom(chat.roomId),
    () => cluster.deleteAccount('bob'),
  ]) {
    const before = chat.team.messages.listGeneration.value;
    act();
    await until(() => chat.team.messages.listGeneration.value > before, 'the next generation');
    await eventsReceived(chat);
  }
});

test('open lists must be loaded again if the reload after an erasure overtakes the stream', async () => {
  const { chat, id } = await setUp();
  const { cluster } = chat;
  changes.erased(chat, chat.post('Another message'));
  await eventsReceived(chat);
  const before = chat.team.messages.listGeneration.value;
  // A read-only node delivers no events, but the reload one second after the erasure sees the retraction.
  for (const node of cluster.nodes) Object.assign(node, { writable: false, reportedWritable: true });
  changes.retracted(chat, id);
  await until(() => chat.team.messages.listGeneration.value > before, 'the next generation');
});

// This test leaves out the list of pins. The fake cluster ignores `pinnedOnly` and returns all messages. The
// web app shows no pins if such a response contains an unpinned message, and this test posts unpinned
// messages.
test.each(['saved messages', 'search results'] as const)(
  'a list of %s is loaded again only if an erasure removes a reply to a listed message',
  async (list) => {
    const { chat, id: threadId } = await setUp();
    const reply = chat.post('A reply', { threadId });
    const otherReply = chat.post('Another reply', { threadId: chat.post('Another thread') });
    await eventsReceived(chat);
    await openList(chat, list);
    const before = chat.team.messages.listGeneration.value;
    changes.erased(chat, otherReply);
    await eventsReceived(chat);
    expect(chat.team.messages.listGeneration.value).toBe(before);
    changes.erased(chat, reply);
    await eventsReceived(chat);
    expect(chat.team.messages.listGeneration.value).toBe(before + 1);
  },
);

describe('the remembered changes', () => {
  const quote = { messageId: 1n, sender: 'bob', senderId: 2n, text: '(message deleted)' };
  const edit = create(WatchResponseSchema, {
    position: 10n,
    event: {
      case: 'messageChanged',
      value: { change: MessageChange.EDITED, message: { id: 1n, body: kSecret } },
    },
  });

  test('do not bring back an earlier text if the stream lags behind a response', () => {
    const textChanges = new TextChanges();
    textChanges.apply(edit);
    expect(textChanges.quote(quote, 9n).text).toBe(kSecret);
    expect(textChanges.quote(quote, 11n)).toBe(quote);
  });

  test('start a new generation when they reach their limit, and keep the newest change', () => {
    const textChanges = new TextChanges();
    const messageIds = Array.from({ length: kMaxTextChanges }, (_, at) => BigInt(100 + at));
    textChanges.apply(
      create(WatchResponseSchema, { position: 9n, event: { case: 'deleted', value: { messageIds } } }),
    );
    textChanges.apply(edit);
    expect([textChanges.generation.value, textChanges.quote(quote).text]).toEqual([1, kSecret]);
  });

  test('start a new generation when their texts become too long', () => {
    const textChanges = new TextChanges();
    const value = {
      change: MessageChange.EDITED,
      message: { id: 2n, body: 'a'.repeat(kMaxRememberedChars) },
    };
    textChanges.apply(
      create(WatchResponseSchema, { position: 9n, event: { case: 'messageChanged', value } }),
    );
    textChanges.apply(edit);
    expect([textChanges.generation.value, textChanges.quote(quote).text]).toEqual([1, kSecret]);
  });

  test('do not count the earlier texts of a message that is edited again', () => {
    const textChanges = new TextChanges();
    const body = 'a'.repeat(kMaxRememberedChars - 1);
    const value = { change: MessageChange.EDITED, message: { id: 2n, body } };
    for (const position of [7n, 8n, 9n])
      textChanges.apply(create(WatchResponseSchema, { position, event: { case: 'messageChanged', value } }));
    expect(textChanges.generation.value).toBe(0);
  });
});

describe('the quote of an unsent message', () => {
  const expected = {
    edited: { sender: 'bob', text: 'Another plan' },
    retracted: { sender: 'bob', text: '' },
    erased: { sender: '', text: '' },
  };

  async function setUpReply() {
    const { chat, id } = await setUp();
    chat.cluster.refuseSend = () => refusal(Code.FailedPrecondition, 'ROOM_ARCHIVED');
    const timeline = await chat.open();
    const quote = { messageId: id, sender: 'bob', senderId: chat.server.account('bob').id, text: kSecret };
    const reply = async () => {
      timeline.send('Agreed', quote);
      await until(() => statuses(timeline).includes('failed'), 'the refusal');
    };
    const expectQuote = async (kind: keyof typeof expected) => {
      const wanted = { messageId: id, ...expected[kind] };
      await expect.poll(() => timeline.messages.value.at(-1)?.replyTo, kPolling).toMatchObject(wanted);
      const stored = async () => (await (await storeOf(chat)).list(chat.team.me.toString()))[0]?.replyTo;
      await expect.poll(stored, kPolling).toMatchObject(wanted);
    };
    return { chat, id, reply, expectQuote };
  }

  test.each(kinds)('drops the text of a message that is %s, on screen and in IndexedDB', async (kind) => {
    const { chat, id, reply, expectQuote } = await setUpReply();
    await reply();
    changes[kind](chat, id);
    await expectQuote(kind);
  });

  test('is updated in IndexedDB after the database has recovered from a failure', async () => {
    const { chat, id, reply, expectQuote } = await setUpReply();
    await reply();
    const put = vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(() => {
      throw new DOMException('The disk is full.', 'QuotaExceededError');
    });
    onTestFinished(() => put.mockRestore());
    changes.retracted(chat, id);
    await until(
      () => put.mock.calls.some(([value]) => Object.hasOwn(value as object, 'replyTo')),
      'the failed write',
    );
    put.mockRestore();
    await expectQuote('retracted');
  });

  // The user's message enters the outbox only after its files have been prepared, which can take seconds.
  test('drops the text of a message that was retracted before the reply entered the outbox', async () => {
    const { chat, id, reply, expectQuote } = await setUpReply();
    changes.retracted(chat, id);
    await eventsReceived(chat);
    await reply();
    await expectQuote('retracted');
  });
});

describe('the cached page of a conversation that is not open', () => {
  async function setUpCache() {
    const { chat, id } = await setUp();
    chat.post('Agreed', { replyTo: id });
    (await chat.open()).close();
    await expect.poll(() => cachedText(chat), kPolling).toContain(kSecret);
    return { chat, id };
  }

  test.each(kinds)('drops the text of a message that is %s, also from quotes', async (kind) => {
    const { chat, id } = await setUpCache();
    changes[kind](chat, id);
    await expect.poll(() => cachedText(chat), kPolling).not.toContain(kSecret);
  });

  test('still opens without a reachable node after an edit', async () => {
    const { chat, id } = await setUpCache();
    changes.edited(chat, id);
    await eventsReceived(chat);
    for (const node of chat.cluster.nodes) node.state = 'down';
    const timeline = chat.tab.app.open(chat.peer);
    await expect.poll(() => bodies(timeline), kPolling).toEqual(['Another plan', 'Agreed']);
  });

  test('shows no earlier text if the page was read before the event', async () => {
    const { chat, id } = await setUpCache();
    const store = await storeOf(chat);
    const earlierPage = (await store.getCached(pageNameOf(chat)))!;
    changes.retracted(chat, id);
    await expect.poll(() => cachedText(chat), kPolling).not.toContain(kSecret);
    await store.putCached(pageNameOf(chat), earlierPage);
    for (const node of chat.cluster.nodes) node.state = 'down';
    const timeline = chat.tab.app.open(chat.peer);
    await expect.poll(() => bodies(timeline), kPolling).toEqual(['', 'Agreed']);
  });
});

test.each(['open', 'closed'])(
  '"Delete for me" on another device removes the text from the cached page of a conversation that is %s',
  async (state) => {
    const chat = new TeamFixture();
    const { id, conversationId, senderId } = chat.cluster.sendFrom('bob', 'alice', kSecret);
    const replyTo = { messageId: id, sender: 'bob', senderId, text: kSecret };
    chat.cluster.sendFrom('alice', 'bob', 'Agreed', { replyTo });
    await chat.signIn();
    const timeline = await loaded(chat.tab.app.open({ name: 'bob', conversationId }));
    await expect.poll(() => cachedText(chat, conversationId), kPolling).toContain(kSecret);
    if (state === 'closed') timeline.close();
    chat.cluster.deleteBy('alice', [id]);
    await eventsReceived(chat);
    timeline.close(); // An open timeline writes its messages to the cache when it is closed.
    await expect.poll(() => cachedText(chat, conversationId), kPolling).not.toContain(kSecret);
    expect(await cachedText(chat, conversationId)).toContain('Agreed');
  },
);

test("a deletion removes the text from the quote in an open thread's first message", async () => {
  const { chat, id } = await setUp();
  const threadId = chat.post('Agreed');
  chat.server.find(threadId)!.details!.replyTo = quoteOf(chat.server.find(id)!);
  const thread = await loaded(chat.tab.app.openThread(chat.peer, threadId));
  expect(thread.firstMessage.value?.replyTo?.text).toBe(kSecret);
  changes.erased(chat, id);
  await eventsReceived(chat);
  expect(thread.firstMessage.value?.replyTo?.text).toBe('');
});

// A message's dialogs and the picture viewer use latestCopy() to find out whether the message was deleted.
test.each(['conversation', 'thread'])(
  'a %s reports the deletion of a message that new messages have pushed out of the shown range',
  async (kind) => {
    const { chat, id } = await setUp();
    const isThread = kind === 'thread';
    const timeline = await (isThread ? loaded(chat.tab.app.openThread(chat.peer, id)) : chat.open());
    const message = timeline.messages.value[0]!;
    for (let count = 0; count <= kMaxShownMessages; ++count)
      chat.post('More', isThread ? { threadId: id } : {});
    await eventsReceived(chat);
    expect(bodies(timeline)).not.toContain(kSecret);
    expect(timeline.latestCopy(message)?.body).toBe(kSecret);
    changes.retracted(chat, id);
    await eventsReceived(chat);
    expect(timeline.latestCopy(message)?.retracted).toBe(true);
    changes.erased(chat, id);
    await eventsReceived(chat);
    expect(timeline.latestCopy(message)).toBeUndefined();
  },
);

test.each([
  ['ASCII text', 'a'.repeat(201), 'a'.repeat(200)],
  ['characters of three bytes', '語'.repeat(100), '語'.repeat(66)],
  ['an emoji that crosses the limit', `${'a'.repeat(197)}😀`, 'a'.repeat(197)],
])('a quote of %s ends where a node would cut it', (_, body, expected) => {
  expect(quoteOf(create(MessageSchema, { body })).text).toBe(expected);
});
