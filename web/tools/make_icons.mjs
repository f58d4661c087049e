// Renders the PNG icons in public/ from the SVG icons there, because phones accept only PNG for home screens and
// notifications. The results are in Git, so run this only after changing an SVG icon. It needs Debian's
// chromium-headless-shell, or the browser that CHROMIUM names.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { chromium } from 'playwright-core';

const inPublic = (name) => fileURLToPath(new URL(`../public/${name}`, import.meta.url));

// Android shows only the silhouette of a notification's badge, so the badge has no background.
const silhouette = 'rect { display: none } circle { fill: #fff }';

const icons = [
  { name: 'icon-192.png', source: 'icon.svg', size: 192 },
  { name: 'icon-512.png', source: 'icon.svg', size: 512 },
  { name: 'icon-maskable-512.png', source: 'icon-maskable.svg', size: 512 },
  // iOS rounds the corners itself and fills transparent pixels with black. So use icon-maskable.svg, which
  // fills the whole square.
  { name: 'apple-touch-icon.png', source: 'icon-maskable.svg', size: 180 },
  { name: 'badge-96.png', source: 'icon.svg', size: 96, style: silhouette },
];

const browser = await chromium.launch({
  executablePath: process.env['CHROMIUM'] ?? '/usr/bin/chromium-headless-shell',
  args: ['--no-sandbox', '--disable-gpu', '--disable-background-networking'],
});
try {
  const page = await browser.newPage();
  for (const { name, source, size, style = '' } of icons) {
    await page.setViewportSize({ width: size, height: size });
    const svg = readFileSync(inPublic(source), 'utf8');
    await page.setContent(`<style>body { margin: 0 } svg { display: block } ${style}</style>${svg}`);
    await page.screenshot({ path: inPublic(name), omitBackground: true });
  }
} finally {
  await browser.close();
}
