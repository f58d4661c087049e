// The wording of the admin's "Health" tab.
import { sizeLabel } from '../../model/common/file_types';
import type { BackupHealth, CertificateHealth, Finding, NodeHealth } from '../../model/contract/health';
import { plural } from '../text/labels';

const kUnits = [
  [86_400, 'days'],
  [3_600, 'hours'],
  [60, 'minutes'],
] as const;

// For example "40 seconds", "90 minutes" or "3 days".
export function spanLabel(seconds: number): string {
  const unit = kUnits.find(([length_s]) => seconds >= 2 * length_s);
  return unit
    ? `${String(Math.floor(seconds / unit[0]))} ${unit[1]}`
    : plural(Math.max(0, seconds), 'second', 'seconds');
}

// Adds a capital letter and a full stop to `text`. The server words its findings for a terminal, without
// either.
export function asSentence(text: string): string {
  // A first word with a dot or a slash is a host name or a path, whose case must not change.
  const capitalized = /^[a-z]+[\s,;:]/u.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
  return /[.!?]$/u.test(text) ? capitalized : `${capitalized}.`;
}

const kSubjects: Readonly<Record<string, string>> = {
  acme: 'Public certificate',
  'ca-rotation': 'CA rotation',
};

export const subjectLabel = (subject: string): string =>
  kSubjects[subject] ?? subject.charAt(0).toUpperCase() + subject.slice(1);

export function headline(findings: readonly Finding[]): string {
  const errors = findings.filter(({ severity }) => severity === 'error').length;
  const warnings = findings.filter(({ severity }) => severity === 'warning').length;
  const counts = [
    errors > 0 && plural(errors, 'problem', 'problems'),
    warnings > 0 && plural(warnings, 'warning', 'warnings'),
  ];
  return counts.filter(Boolean).join(' and ') || 'All checks passed';
}

const unbrokenSize = (bytes: number): string => sizeLabel(bytes).replace(' ', '\u00a0');

export const diskLabel = ({ freeBytes, totalBytes }: NodeHealth): string =>
  `${unbrokenSize(freeBytes)} free${totalBytes > 0 ? ` of ${unbrokenSize(totalBytes)}` : ''}`;

export function expiryLabel(left_s: number | undefined): string {
  if (left_s === undefined) return 'No TLS';
  return left_s > 0 ? `${spanLabel(left_s)} left` : 'Expired';
}

export function describeBackups(backups: BackupHealth, isRehearsal: boolean): string {
  const { age_s, lastLocation, nextIn_s = 0 } = backups;
  const where = lastLocation === undefined ? '' : ` and was written to ${lastLocation}`;
  const last =
    age_s === undefined
      ? 'There is no good backup yet.'
      : `The last good backup is ${spanLabel(age_s)} old${where}.`;
  let next = nextIn_s > 0 ? `The next is due in ${spanLabel(nextIn_s)}.` : 'The next is due now.';
  if (backups.isRunning) next = 'A backup is running now.';
  if (isRehearsal) next = 'Backups are paused until the restore is confirmed.';
  return `${last} ${next} The node that you are connected to is set to store new backups ${backups.isEncrypted ? 'encrypted' : 'unencrypted'} in ${backups.location}.`;
}

export function describeCertificate({ domain, age_s, left_s }: CertificateHealth): string {
  if (age_s === undefined || left_s === undefined) return `There is no certificate for ${domain} yet.`;
  const expiry = left_s > 0 ? `expires in ${spanLabel(left_s)}` : 'has expired';
  return `The certificate for ${domain} is ${spanLabel(age_s)} old and ${expiry}. Parley renews it automatically.`;
}
