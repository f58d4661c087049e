// Tests of the shown range of messages as messages are added, deleted, read and jumped to.
import { create } from '@bufbuild/protobuf';
import { expect, test } from 'vitest';

import { MessageSchema, type Message } from '../src/gen/parley/v1/api_pb';
import { MessageWindow } from '../src/model/messages/message_window';

const messages = (from: number, to: number): Message[] =>
  Array.from({ length: to - from + 1 }, (_, at) => create(MessageSchema, { id: BigInt(from + at) }));
const one = (id: number): Message => create(MessageSchema, { id: BigInt(id) });
const ids = (...all: readonly number[]): Set<bigint> => new Set(all.map(BigInt));
// Formats a range of messages as "first–last".
const range = (of: readonly Message[]): string =>
  of.length === 0 ? 'nothing' : `${String(of[0]?.id)}–${String(of.at(-1)?.id)}`;
const look = (window: MessageWindow): string => `${range(window.shown)} of ${range(window.all)}`;

test('a window starts at the newest message and shows at most 300', () => {
  expect(look(MessageWindow.empty)).toBe('nothing of nothing');
  expect(look(MessageWindow.of(messages(1, 50), false))).toBe('1–50 of 1–50');
  const long = MessageWindow.of(messages(1, 1_000), true);
  expect([look(long), long.hasOlder, long.hasNewer, long.needsOlderPage]).toEqual([
    '701–1000 of 1–1000',
    true,
    false,
    false,
  ]);
});

test('the shown range moves in steps of 40 messages', () => {
  const long = MessageWindow.of(messages(1, 1_000), false);
  expect(look(long.older())).toBe('661–960 of 1–1000');
  expect(look(long.older().older().newer())).toBe('661–960 of 1–1000');
  expect(look(long.older().older().newest())).toBe('961–1000 of 1–1000');
  expect(look(long.older().newest())).toBe('701–1000 of 1–1000');
  let top = long;
  for (let step = 0; step < 20; ++step) top = top.older();
  expect([look(top), top.hasOlder, top.hasNewer]).toEqual(['1–300 of 1–1000', false, true]);
  expect(top.older()).toBe(top);
  expect(long.newer()).toBe(long);
});

test('prepending an older page does not move the shown range', () => {
  const window = MessageWindow.of(messages(101, 150), true);
  expect([window.needsOlderPage, window.hasOlder]).toEqual([true, true]);
  const more = window.withOlderPage(messages(1, 101), false); // Message 101 is already loaded.
  expect([look(more), more.all.length]).toEqual(['101–150 of 1–150', 150]);
  expect(look(more.older())).toBe('61–150 of 1–150');
});

test('a jump shows some messages before its target, and moves nothing if the target is shown', () => {
  const long = MessageWindow.of(messages(1, 1_000), false);
  expect(look(long.around(500n))).toBe('480–559 of 1–1000');
  expect(look(long.around(3n))).toBe('1–62 of 1–1000');
  expect(look(long.around(3n).around(990n))).toBe('961–1000 of 1–1000');
  expect(look(long.around(3n).around(881n))).toBe('861–1000 of 1–1000');
  expect(long.around(800n)).toBe(long);
});

test('the range follows new messages only if it is at the end', () => {
  const long = MessageWindow.of(messages(1, 400), false);
  expect(look(long.with(one(401)))).toBe('102–401 of 1–401');
  expect(look(long.older().with(one(401)))).toBe('61–360 of 1–401');
  expect(long.with(one(400))).toBe(long);
  // A message that arrives out of order is inserted at its place, here in the middle of the shown range.
  const gap = MessageWindow.of([...messages(1, 5), ...messages(7, 9)], false);
  expect(look(gap.with(one(6)))).toBe('1–9 of 1–9');
  // A message older than all loaded ones is added only if there are no older pages.
  const pages = MessageWindow.of(messages(5, 9), true);
  expect(pages.with(one(4))).toBe(pages);
  expect(look(MessageWindow.of(messages(5, 9), false).with(one(4)))).toBe('4–9 of 4–9');
});

test('deleting messages leaves the others in place', () => {
  const window = MessageWindow.of(messages(1, 600), false).older();
  expect(look(window)).toBe('261–560 of 1–600');
  const less = window.without(ids(1, 2, 300, 600, 999));
  expect([look(less), less.shown.length]).toEqual(['261–560 of 3–599', 299]);
  expect(window.without(ids(999))).toBe(window);
  expect(look(MessageWindow.of(messages(1, 1), false).without(ids(1)))).toBe('nothing of nothing');
});

test('marking as read changes only the unread messages', () => {
  const window = MessageWindow.of(messages(1, 3), false);
  const read = window.withRead(ids(2));
  expect(read.all.map((message) => message.read)).toEqual([false, true, false]);
  expect(read.all[0]).toBe(window.all[0]);
  expect(read.withRead(ids(2, 7))).toBe(read);
});

test('after a reload the range shows the same messages, or still follows the end', () => {
  const end = MessageWindow.of(messages(1, 50), false);
  expect(look(end.replacedBy(messages(1, 60), false))).toBe('1–60 of 1–60');
  const middle = MessageWindow.of(messages(1, 600), false).older();
  expect(look(middle.replacedBy(messages(1, 700), false))).toBe('261–560 of 1–700');
  expect(look(MessageWindow.empty.replacedBy(messages(1, 400), true))).toBe('101–400 of 1–400');
});
