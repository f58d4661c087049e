import { expect, test } from 'vitest';
import type { Activity } from '../../src/model/contract/activity';
import type { ConversationRow } from '../../src/model/contract/app';
import type { Room } from '../../src/model/contract/team';
import { arrange, conversationsInActivity, keepPlaces, type PlacedRow } from '../../src/ui/sidebar/sections';

const row = (peer: string, more: Partial<ConversationRow> = {}): ConversationRow => ({
  key: peer,
  peer,
  ...(peer.startsWith('#') && { room: { archived: false } as Room }),
  peerGone: false,
  lastLine: '',
  lastAt: new Date(0),
  lastMine: false,
  unread: 0,
  forMe: 0,
  hasDraft: false,
  favorite: false,
  level: 'all',
  queued: 0,
  ...more,
});
const filler = Array.from({ length: 20 }, (_, at) => row(`#quiet${at}`));
const places = (placed: readonly PlacedRow[]): string[] =>
  placed.filter(({ row }) => !filler.includes(row)).map(({ row, section }) => `${section} ${row.key}`);

test('a short list has no Unread section, and lists groups among the direct conversations by time', () => {
  const rows = [
    row('#a', { unread: 1 }),
    row('#b', { favorite: true }),
    row('#group', { group: [1n, 2n], lastAt: new Date(5) }),
    row('ann', { lastAt: new Date(9) }),
    row('bob', { lastAt: new Date(1) }),
  ];
  expect(places(arrange(rows, undefined, []))).toEqual([
    'favorites #b',
    'rooms #a',
    'direct ann',
    'direct #group',
    'direct bob',
  ]);
});

test('a long list starts with unread direct conversations, then mentions, then other unread rooms', () => {
  const rows = [
    row('#a', { unread: 9 }),
    row('#b', { forMe: 1 }),
    ...filler,
    row('ann', { unread: 1, forMe: 1 }),
  ];
  expect(places(arrange(rows, undefined, []))).toEqual(['unread ann', 'unread #b', 'unread #a']);
});

test('the open conversation neither enters nor leaves the Unread section', () => {
  const [unread, read] = [
    [row('#a', { unread: 1 }), ...filler],
    [row('#a'), ...filler],
  ];
  expect(places(arrange(unread, '#a', arrange(read, '#a', [])))).toEqual(['rooms #a']);
  const whileReading = arrange(read, '#a', arrange(unread, undefined, []));
  expect(places(whileReading)).toEqual(['unread #a']);
  expect(places(arrange(read, undefined, whileReading))).toEqual(['rooms #a']);
});

test('held rows get their new counts but keep their places', () => {
  const before = arrange([row('#a'), ...filler, row('ann')], undefined, []);
  const held = keepPlaces(
    [row('#a', { unread: 3 }), ...filler, row('bob', { unread: 1 }), row('ann')],
    before,
  );
  expect(places(held)).toEqual(['rooms #a', 'direct ann', 'direct bob']);
  expect(held[0]?.row.unread).toBe(3);
});

test('a room that is added while rows are held comes before the direct conversations', () => {
  const before = arrange([row('#b'), row('ann')], undefined, []);
  const held = keepPlaces([row('#a'), row('#b'), row('ann')], before);
  expect(places(held)).toEqual(['rooms #b', 'rooms #a', 'direct ann']);
});

test('Activity lists a group as an unread conversation only if it notifies of all messages', () => {
  const activity = { isAvailable: { value: true }, unreadInDirectThreads: () => 0 } as unknown as Activity;
  const rows = [
    row('#all', { group: [1n, 2n], unread: 3, forMe: 3 }),
    row('#mentions', { group: [1n, 2n], unread: 3, forMe: 1, level: 'mentions' }),
    row('#muted', { group: [1n, 2n], forMe: 1, level: 'nothing' }),
    row('#read-except-for-a-thread', { group: [1n, 2n], forMe: 1 }),
    row('ann', { unread: 1, forMe: 1, level: 'nothing' }),
  ];
  expect(conversationsInActivity(rows, activity).map(({ key }) => key)).toEqual(['#all', 'ann']);
});
