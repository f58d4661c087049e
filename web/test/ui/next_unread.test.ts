import { expect, test } from 'vitest';
import { nextUnread } from '../../src/ui/sidebar/sections';
import { row } from './conversation_row';

test('the next unread conversation is found in both directions, wrapping around', () => {
  const rows = [row('a'), row('b', 1), row('c'), row('d', 2)];
  expect(
    [
      nextUnread(rows, 2, 1),
      nextUnread(rows, 3, 1),
      nextUnread(rows, 1, -1),
      nextUnread(rows, -1, -1),
      nextUnread(rows, -1, 1),
    ].map((found) => found?.peer),
  ).toEqual(['d', 'b', 'd', 'd', 'b']);
  expect(nextUnread([row('a'), row('b', 1)], 1, 1)).toBeNull();
  expect(nextUnread([], -1, 1)).toBeNull();
});

test('the next unread conversation is never one that is muted completely', () => {
  const rows = [row('a'), { ...row('b', 1), level: 'nothing' as const }, row('c', 1)];
  expect(nextUnread(rows, 0, 1)?.peer).toBe('c');
});
