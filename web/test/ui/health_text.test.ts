// Tests the wording of the admin's "Health" tab.
import { expect, test } from 'vitest';

import { asSentence, describeBackups, describeCertificate, spanLabel } from '../../src/ui/admin/health_text';

test('a span uses the largest unit that fits twice, and is never negative', () => {
  expect([-3, 1, 119, 5_400, 172_799, 172_800].map(spanLabel)).toEqual([
    '0 seconds',
    '1 second',
    '119 seconds',
    '90 minutes',
    '47 hours',
    '2 days',
  ]);
});

test('a finding becomes a sentence without changing a host name or a path', () => {
  expect(['node 3 is down', 'chat.example has none', '/var/b is local.'].map(asSentence)).toEqual([
    'Node 3 is down.',
    'chat.example has none.',
    '/var/b is local.',
  ]);
});

test('backups and the certificate are described with their ages', () => {
  const backups = {
    location: 's3://b',
    lastLocation: undefined,
    isEncrypted: true,
    isRunning: false,
    age_s: 10_800,
    nextIn_s: 600,
  };
  expect(describeBackups(backups, false)).toContain('is 3 hours old. The next is due in 10 minutes.');
  expect(describeBackups(backups, false)).toContain('is set to store new backups encrypted in s3://b.');
  expect(describeBackups({ ...backups, lastLocation: '/mnt/a' }, false)).toContain(
    'is 3 hours old and was written to /mnt/a.',
  );
  expect(describeBackups({ ...backups, age_s: undefined }, true)).toMatch(/no good backup yet.*paused/u);
  expect(describeCertificate({ domain: 'a.example', age_s: 864_000, left_s: -1 })).toContain(
    'is 10 days old and has expired',
  );
});
