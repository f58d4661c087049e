import { expect, test } from 'vitest';
import { fragmentOf, parseRoute } from '../../src/ui/state/routes';

test('a route survives conversion to a URL fragment and back', () => {
  for (const place of [
    { cluster: false },
    { cluster: true },
    { peer: 'bob', cluster: false },
    { peer: 'cluster', cluster: false },
    { peer: 'cluster', cluster: true },
    { peer: '#thread', conversationId: 4n, threadId: 9n, cluster: true },
    { peer: 'bob', threadId: 9n, cluster: false },
    { screen: 'saved' as const, cluster: true },
    { messageId: 89n, cluster: false },
    { peer: 'a/ b%', conversationId: 18_446_744_073_709_551_615n, cluster: true },
  ]) {
    expect(parseRoute(fragmentOf(place))).toEqual(place);
  }
  for (const odd of ['', '#', '#/x', '#/with', '#/with/', '#/with/%E0%A4%A'])
    expect(parseRoute(odd)).toEqual({ cluster: false });
});

test('a message link survives trailing punctuation, and a damaged one has the id zero', () => {
  expect(parseRoute('#/message/89).').messageId).toBe(89n);
  expect(parseRoute('#/message/89/activity')).toEqual({ messageId: 89n, isActivity: true, cluster: false });
  for (const damaged of ['#/message', '#/message/', '#/message/8x', '#/message/18446744073709551616'])
    expect(parseRoute(damaged).messageId).toBe(0n);
});
