// Usage: check_bundle_size.mjs [DIST]
//
// Prints the size of each built file, uncompressed and compressed as a node serves it. Fails if the gzipped
// files of the first view together exceed `budget_bytes`. e2e/download_size.spec.ts checks that a browser can
// show the login screen and the start screen without any further files.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { brotliCompressSync, gzipSync } from 'node:zlib';

const budget_bytes = 130_000;
const dist = process.argv[2] ?? join(import.meta.dirname, '../../build/web/dist');
const read = (name) => readFileSync(join(dist, name));
const files = readdirSync(dist, { recursive: true })
  .filter((name) => statSync(join(dist, name)).isFile())
  .sort();

// The first view consists of index.html, the service worker, the files that index.html references, and their
// static imports. The loop finds indirect imports too, because iterating over a Set also visits the elements
// that are added meanwhile.
const firstView = new Set(['index.html', 'sw.js']);
for (const name of firstView) {
  const reference = name.endsWith('.html')
    ? /(?:src|href)="(\.\/[^"]+)"/gu
    : /(?:from|import)\s*"(\.\/[^"]+)"/gu;
  for (const [, path] of String(read(name)).matchAll(reference))
    firstView.add(posix.join(posix.dirname(name), path));
}

const printRow = (label, sizes) =>
  console.log(`${label.padEnd(50)} ${sizes.map((size) => String(size).padStart(8)).join(' ')}`);

// Prints the sizes of the files in `names`, and returns their total size with gzip.
function printGroup(title, names) {
  printRow(title, ['bytes', 'gzip', 'brotli']);
  let totals = [0, 0, 0];
  for (const name of names) {
    const content = read(name);
    const sizes = [
      content.length,
      gzipSync(content, { level: 9 }).length,
      brotliCompressSync(content).length,
    ];
    totals = totals.map((total, index) => total + sizes[index]);
    printRow(`  ${name}`, sizes);
  }
  printRow('  total', totals);
  return totals[1];
}

printGroup(
  'On demand',
  files.filter((name) => !firstView.has(name)),
);
const gzip = printGroup('First view', firstView);
if (gzip > budget_bytes) {
  console.error(`the first view is ${gzip} bytes with gzip, which exceeds the limit of ${budget_bytes}`);
  process.exit(1);
}
