// Opens scenes in a browser. A scene shows the web app in a prepared state, and is defined in scenes.tsx. The
// scenes are built with Vite, and served with the web app's content security policy
// (src/gateway/web/web_app_server.cc), except that they may connect only to their own origin.
import { createServer, type Server } from 'node:http';
import { mkdtempSync, readFileSync, rmSync, existsSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { chromium, type BrowserContextOptions, type Page } from 'playwright-core';
import { build } from 'vite';
import { kBuildTargets } from '../../build_targets';
import { kChromiumFlags } from '../chromium_flags';

const web = join(import.meta.dirname, '../..');
const kPolicy =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; " +
  "manifest-src 'self'; worker-src 'self'; connect-src 'self'; base-uri 'none'; " +
  "form-action 'none'; frame-ancestors 'none'";
const kTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
  '.webmanifest': 'application/manifest+json',
};

export interface Harness {
  open(scene: string, options?: BrowserContextOptions): Promise<Page>;
  // Returns the console's errors and warnings, and the uncaught exceptions, since the last call.
  consoleErrors(): readonly string[];
  stop(): Promise<void>;
}

async function serve(folder: string): Promise<Server> {
  const server = createServer((request, response) => {
    const file = join(folder, new URL(request.url ?? '/', 'http://localhost').pathname);
    if (!existsSync(file)) {
      response.writeHead(404).end();
      return;
    }
    response.writeHead(200, {
      'content-type': kTypes[extname(file)] ?? 'application/octet-stream',
      'content-security-policy': kPolicy,
    });
    response.end(readFileSync(file));
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  return server;
}

export async function createHarness(): Promise<Harness> {
  const folder = mkdtempSync(join(tmpdir(), 'parley-views-'));
  const input = join(web, 'test/views/index.html');
  await build({
    root: web,
    configFile: false,
    logLevel: 'error',
    build: {
      outDir: folder,
      emptyOutDir: true,
      ...kBuildTargets,
      cssCodeSplit: false,
      modulePreload: false,
      rolldownOptions: { input },
    },
  });
  const server = await serve(folder);
  const browser = await chromium.launch({
    executablePath: process.env['CHROMIUM'] ?? '/usr/bin/chromium-headless-shell',
    args: kChromiumFlags,
  });
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  let messages: string[] = [];
  return {
    open: async (scene, options) => {
      const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
      const page = await context.newPage();
      page.on('console', (message) => {
        if (message.type() === 'error' || message.type() === 'warning') messages.push(message.text());
      });
      page.on('pageerror', (error) => {
        messages.push(error.message);
      });
      await page.goto(`${origin}/test/views/index.html${scene}`);
      await page.waitForSelector('.shell, .login');
      // The conversation pane and the cluster pane are loaded on demand, so wait until they appear.
      if (scene.includes('#/with/')) await page.waitForSelector('.message', { state: 'attached' });
      if (scene.endsWith('/cluster')) await page.waitForSelector('.side-pane');
      return page;
    },
    consoleErrors: () => {
      const now = messages;
      messages = [];
      return now;
    },
    stop: async () => {
      await browser.close();
      await new Promise((done) => server.close(done));
      rmSync(folder, { recursive: true });
    },
  };
}
