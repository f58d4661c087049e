// Tests of the outbox entry's state machine, whose steps two tabs may take in any order.
import { expect, test } from 'vitest';

import { isStartedElsewhere, kTransitions, applyStep, type Step } from '../src/model/outbox/outbox_states';
import type { OutboxEntry } from '../src/model/storage/store';

const entry = (state: OutboxEntry['state'], requestId?: string): OutboxEntry => ({
  sequence: 1,
  key: 'k',
  account: '1',
  recipient: 'bob',
  body: 'hello',
  state,
  ...(requestId === undefined ? {} : { requestId }),
});

test('an entry that may have been sent is never requeued, discarded or treated as a first attempt', () => {
  const steps = Object.keys(kTransitions.asking) as Step[];
  for (const step of steps.filter((each) => each !== 'renew' && each !== 'fail'))
    expect(kTransitions.asking[step], step).toBe('asking');
  for (const step of ['join', 'lose'] as const) expect(kTransitions.sending[step]).toBe('asking');
  expect(kTransitions.sending.discard).toBe('sending');
});

test('a failed entry stays failed until the user retries or discards it', () => {
  for (const step of ['try', 'ask', 'join', 'lose', 'give_back'] as const)
    expect(kTransitions.failed[step]).toBe('failed');
  const failed = { ...entry('failed', 'id'), failure: 'refused', canRetry: true };
  expect(applyStep('try', failed)).toBe(failed);
  expect(applyStep('retry', failed)).toEqual(entry('queued', 'id'));
  expect(applyStep('discard', failed)).toBeUndefined();
});

test('an entry in flight with an unfamiliar request id counts as started by another tab', () => {
  const own = new Set(['ours']);
  expect(
    [
      entry('queued'),
      entry('sending', 'ours'),
      entry('sending', 'theirs'),
      entry('asking', 'theirs'),
      entry('failed', 'theirs'),
    ].map((each) => isStartedElsewhere(each, own)),
  ).toEqual([false, false, true, true, false]);
});
