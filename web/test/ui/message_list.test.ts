import { expect, test } from 'vitest';
import type { ShownMessage } from '../../src/model/contract/messages';
import { rowsOf, type Row } from '../../src/ui/messages/message_grouping';
import { kStep, RenderedRange } from '../../src/ui/messages/rendered_range';
import { anchorsOf, scrollCorrection, isAtEnd, isSeen } from '../../src/ui/messages/scroll_anchoring';
import { dayLabel, durationLabel, msToNextDay, rowLabel } from '../../src/ui/text/time_format';

const now = new Date(2026, 10, 21, 12, 0, 0);
const at = (day: number, hour: number, minute = 0): Date => new Date(2026, 10, day, hour, minute);
const message = (key: string, sent: Date | undefined, mine = false): ShownMessage => ({
  key,
  mine,
  senderId: mine ? 1n : 2n,
  body: key,
  unread: false,
  ...(sent && { at: sent }),
});
const shape = (rows: readonly Row[]): string =>
  rows
    .map((row) =>
      row.kind === 'day'
        ? `|${row.label}|`
        : row.kind === 'new'
          ? 'NEW'
          : row.kind === 'join'
            ? `+${row.join.accountIds.join()}/${row.join.count}`
            : row.kind === 'replies'
              ? `[${row.count}]`
              : `${row.beginsGroup ? '(' : ''}${row.key}${row.endsGroup ? ')' : ''}`,
    )
    .join(' ');

test('messages of one sender within five minutes are one group', () => {
  expect(
    shape(
      rowsOf(
        [
          message('a', at(21, 9)),
          message('b', at(21, 9, 5)),
          message('c', at(21, 9, 11)),
          message('d', at(21, 9, 12), true),
        ],
        null,
        now,
      ),
    ),
  ).toBe('|Today| (a b) (c) (d)');
});

test('a new day gets a separator and starts a new group', () => {
  expect(shape(rowsOf([message('a', at(20, 23, 59)), message('b', at(21, 0, 1))], null, now))).toBe(
    '|Yesterday| (a) |Today| (b)',
  );
});

test('the "New messages" divider precedes its message and splits the group', () => {
  expect(shape(rowsOf([message('a', at(21, 9)), message('b', at(21, 9, 1))], 'b', now))).toBe(
    '|Today| (a) NEW (b)',
  );
});

test('queued messages count as sent now, and a small clock skew does not repeat a day separator', () => {
  expect(shape(rowsOf([message('a', at(21, 9), true), message('q', undefined, true)], null, now))).toBe(
    '|Today| (a) (q)',
  );
  const backwards = rowsOf(
    [message('a', at(21, 0, 1)), message('b', at(20, 23, 59)), message('c', at(21, 0, 2))],
    null,
    now,
  );
  expect(shape(backwards)).toBe('|Today| (a) (b) (c)');
  const alternating = [
    message('a', at(21, 0, 1)),
    message('b', at(20, 23, 58)),
    message('c', at(20, 23, 59)),
    message('d', at(21, 0, 2)),
  ];
  expect(shape(rowsOf(alternating, null, now))).toBe('|Today| (a) (b c) (d)');
});

test('after a timestamp far in the future each day gets its separator again, with unique keys', () => {
  const ahead = new Date(2027, 10, 21, 9);
  const rows = rowsOf(
    [
      message('a', at(21, 8)),
      message('b', ahead),
      message('c', at(21, 9)),
      message('d', at(21, 10)),
      message('e', ahead),
    ],
    null,
    now,
  );
  expect(shape(rows)).toMatch(
    /^\|Today\| \(a\) \|[^|]*2027\| \(b\) \|Today\| \(c\) \(d\) \|[^|]*2027\| \(e\)$/u,
  );
  expect(new Set(rows.map((row) => row.key)).size).toBe(rows.length);
  expect(rowLabel(ahead, now)).toContain('2027');
});

test('join notices stand between the messages, split a group, and merge when they are consecutive', () => {
  const messages = [10n, 20n, 30n].map((id) => ({ ...message(`m${String(id)}`, at(21, 9)), id }));
  const join = (position: bigint, day: number, ...accountIds: bigint[]) => ({
    position,
    at: at(day, 9),
    accountIds,
    count: accountIds.length,
  });
  const joins = [join(5n, 20, 1n), join(21n, 21, 2n, 3n), join(22n, 21, 3n, 4n), join(31n, 21, 5n)];
  expect(shape(rowsOf(messages, null, now, { joins }))).toBe(
    '|Yesterday| +1/1 |Today| (m10 m20) +2,3,4/3 (m30) +5/1',
  );
});

test("in a thread, the number of replies separates the first message from its author's reply", () => {
  const first = { ...message('a', at(21, 9)), id: 1n, thread: { replyCount: 1, participantIds: [2n] } };
  const reply = { ...message('b', at(21, 9)), id: 2n };
  expect(shape(rowsOf([first, reply], null, now, { threadId: 1n }))).toBe('|Today| (a) [1] (b)');
});

const numbered = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, index) => ({ key: String(from + index) }));
const ends = ({ rendered }: RenderedRange<{ key: string }>): number[] =>
  [rendered[0], rendered.at(-1)].map((each) => Number(each?.key));

test('a list renders one screen at first, and a loaded page in steps', () => {
  const range = new RenderedRange();
  range.update(numbered(100, 140), 25, true);
  expect(ends(range)).toEqual([115, 139]);
  range.grow();
  expect(ends(range)).toEqual([100, 139]);
  range.update(numbered(0, 140), 25, false);
  expect(ends(range)).toEqual([100 - kStep, 139]);
});

test('a list that follows new messages renders a whole burst, and a jump renders only its surroundings', () => {
  const range = new RenderedRange();
  range.update(numbered(0, 200), 20, true);
  range.update(numbered(0, 290), 20, true);
  expect(ends(range)).toEqual([180, 289]);
  range.include(50, 20);
  expect(ends(range)).toEqual([40, 70]);
  range.update(numbered(0, 291), 20, false);
  expect(ends(range)).toEqual([40, 70]);
});

test('days and times are labelled relative to now', () => {
  expect(dayLabel(at(21, 1), now)).toBe('Today');
  expect(dayLabel(at(15, 1), now)).toBe('Sunday');
  expect(dayLabel(at(14, 1), now)).toMatch(/Saturday,? (14 November|November 14)/u);
  expect(dayLabel(new Date(2025, 0, 2), now)).toContain('2025');
  expect(rowLabel(at(20, 23), now)).toBe('Yesterday');
  expect(rowLabel(at(16, 23), now)).toBe('Mon');
  expect([0, 41, 999, 1_500, 61_000, 600_000, 9e6].map(durationLabel)).toEqual([
    '0 ms',
    '41 ms',
    '999 ms',
    '1.5 s',
    '61 s',
    '10 min',
    '3 h',
  ]);
  expect(msToNextDay(new Date(2026, 10, 21, 23, 59, 59))).toBe(1_000);
});

test('the scroll anchor is the first fully visible message, or the next one that still exists', () => {
  const anchors = anchorsOf(
    [
      { key: 'a', top: -90, bottom: -10 },
      { key: 'b', top: -8, bottom: 40 },
      { key: 'c', top: 42, bottom: 90 },
      { key: 'd', top: 92, bottom: 200 },
      { key: 'e', top: 600, bottom: 640 },
    ],
    500,
  );
  expect(anchors.map((anchor) => anchor.key)).toEqual(['c', 'd', 'b']);
  const all: Record<string, number> = { b: 992, c: 1_042, d: 1_092 };
  expect(scrollCorrection(anchors, (key) => all[key])).toBe(1_000);
  const withoutC: Record<string, number> = { b: 992, d: 1_040 };
  expect(scrollCorrection(anchors, (key) => withoutC[key])).toBe(948);
  expect(scrollCorrection(anchors, () => undefined)).toBe(0);
  expect(scrollCorrection([], () => 5)).toBe(0);
});

test('the list counts as at its end only within 48 pixels of it', () => {
  expect([isAtEnd(952, 500, 1_500), isAtEnd(951, 500, 1_500), isAtEnd(0, 500, 300)]).toEqual([
    true,
    false,
    true,
  ]);
});

test('a message is seen if half of it is visible or it fills half of the viewport', () => {
  expect([
    isSeen(20, 40, 500),
    isSeen(19, 40, 500),
    isSeen(250, 4_000, 500),
    isSeen(249, 4_000, 500),
    isSeen(0, 0, 500),
  ]).toEqual([true, false, true, false, false]);
});
