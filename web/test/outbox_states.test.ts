// Tests of the outbox entry's state machine, whose steps two tabs may take in any order.
import { expect, test } from 'vitest';

import { isBegunElsewhere, kNext, take, type Step } from '../src/model/outbox/outbox_states';
import type { OutboxEntry } from '../src/model/storage/store';

const entry = (state: OutboxEntry['state'], requestId?: string): OutboxEntry => ({ sequence: 1, key: 'k', account: '1', recipient: 'bob', body: 'hello', state, ...(requestId === undefined ? {} : { requestId }) });

test('an entry that may have been sent is never requeued, discarded or treated as a first attempt', () => {
  const steps = Object.keys(kNext.asking) as Step[];
  for (const step of steps.filter((each) => each !== 'renew' && each !== 'fail')) expect(kNext.asking[step], step).toBe('asking');
  for (const step of ['join', 'lose'] as const) expect(kNext.sending[step]).toBe('asking');
  expect(kNext.sending.discard).toBe('sending');
});

test('a failed entry stays failed until the user retries or discards it', () => {
  for (const step of ['try', 'ask', 'join', 'lose', 'give_back'] as const) expect(kNext.failed[step]).toBe('failed');
  const failed = { ...entry('failed', 'id'), failure: 'refused', canRetry: true };
  expect(take('try', failed)).toBe(failed);
  expect(take('retry', failed)).toEqual(entry('queued', 'id'));
  expect(take('discard', failed)).toBeUndefined();
});

test('an entry in flight with an unfamiliar request id counts as started by another tab', () => {
  const own = new Set(['ours']);
  expect([entry('queued'), entry('sending', 'ours'), entry('sending', 'theirs'), entry('asking', 'theirs'), entry('failed', 'theirs')].map((each) => isBegunElsewhere(each, own))).toEqual([false, false, true, true, false]);
});
