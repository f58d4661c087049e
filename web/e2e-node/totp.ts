// Computes one-time passwords with oathtool, for the tests of second factors.
import { execFileSync } from 'node:child_process';

// Returns the code that an authenticator app would show in `ahead_s` seconds. Each code works once, but a
// node also accepts the code of the next 30-second period. So a test that needs a second code can set
// `ahead_s` to 30 instead of waiting for that period.
export function totpCode(secret: string, ahead_s = 0): string {
  const now = `@${Math.floor(Date.now() / 1000) + ahead_s}`;
  return execFileSync('oathtool', ['--totp', '--base32', '--now', now, secret], { encoding: 'utf8' }).trim();
}
