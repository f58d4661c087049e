// The certificate of an HTTPS server that a test runs on 127.0.0.1.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

// Creates a self-signed certificate in `folder`, and returns it together with its key, as PEM.
export function createLoopbackCertificate(folder: string): string {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', 'key.pem'];
  const names = ['-subj', '/CN=127.0.0.1', '-addext', 'subjectAltName=IP:127.0.0.1'];
  execFileSync('openssl', ['req', '-x509', ...key, ...names, '-out', 'certificate.pem'], {
    cwd: folder,
    stdio: 'pipe',
  });
  return ['certificate.pem', 'key.pem'].map((name) => readFileSync(join(folder, name), 'utf8')).join('');
}

// Returns the flags that let a node call servers on 127.0.0.1 that present the certificate in `folder`.
export const flagsToTrust = (folder: string): string[] => [
  '--outgoing-allow',
  '127.0.0.1',
  '--outgoing-ca',
  join(folder, 'certificate.pem'),
];
