import { expect, test } from 'vitest';
import { bannerText, tabTitle, waitingText } from '../../src/ui/text/labels';

test('the banner describes problems without jargon, and is absent while connected', () => {
  expect([bannerText('live'), bannerText('connecting')]).toEqual([null, null]);
  expect(bannerText('read_only')).toEqual({
    tone: 'warning',
    headline: "Messages can't be sent right now.",
    detail: 'You can keep writing. Messages will be sent later.',
  });
  for (const kind of ['read_only', 'reconnecting', 'offline'] as const)
    expect(JSON.stringify(bannerText(kind))).not.toMatch(/node|majority|cluster|leader|term|queue/iu);
  expect([waitingText(0), waitingText(1), waitingText(2_000)]).toEqual([
    '',
    '1 message waiting',
    '2,000 messages waiting',
  ]);
  expect([tabTitle(0), tabTitle(3), tabTitle(1_000)]).toEqual(['Parley', '(3) Parley', '(999+) Parley']);
});
