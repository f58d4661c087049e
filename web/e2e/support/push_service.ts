// Runs tests/web_push/push_service.mjs on loopback, and lets a browser subscribe there instead of at its vendor's push
// service.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

import type { Page } from '@playwright/test';

import { createLoopbackCertificate, flagsToTrust } from './loopback_certificate';
import { until } from './wait';

const kProgram = fileURLToPath(new URL('../../../tests/web_push/push_service.mjs', import.meta.url));

declare const subscribeAtService: (serverKey: number[]) => Promise<PushSubscriptionJSON>;

// Runs in the page, and replaces the browser's PushManager methods with fakes that subscribe at the test's
// push service. The subscription is kept in localStorage, so that the browser's other pages find it too.
function replacePushManager(): void {
  const current = (): Promise<PushSubscription | null> => {
    const stored = JSON.parse(localStorage.getItem('test.subscription') ?? 'null') as {
      serverKey: number[];
      json: PushSubscriptionJSON;
    } | null;
    const subscription = stored && {
      options: { applicationServerKey: new Uint8Array(stored.serverKey).buffer },
      toJSON: () => stored.json,
      unsubscribe: () => {
        localStorage.removeItem('test.subscription');
        return Promise.resolve(true);
      },
    };
    return Promise.resolve(subscription as PushSubscription | null);
  };
  PushManager.prototype.getSubscription = current;
  PushManager.prototype.subscribe = async (options) => {
    const serverKey = [...(options?.applicationServerKey as Uint8Array)];
    localStorage.setItem(
      'test.subscription',
      JSON.stringify({ serverKey, json: await subscribeAtService(serverKey) }),
    );
    return (await current())!;
  };
}

export class PushService {
  private endpoint = ''; // The URL of the newest subscription.

  private constructor(
    private readonly folder: string,
    private readonly child: ChildProcess,
    private readonly origin: string,
    readonly pem: string, // A self-signed certificate for 127.0.0.1, and its key.
  ) {}

  static async start(): Promise<PushService> {
    const folder = mkdtempSync(join(tmpdir(), 'parley-e2e-'));
    const pem = createLoopbackCertificate(folder);
    writeFileSync(join(folder, 'both.pem'), pem);
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', process.execPath, kProgram, 'both.pem'], {
      cwd: folder,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => (output += String(chunk)));
    const origin = await until('the push service listens', () => /listening on (\S+)\n/u.exec(output)?.[1]);
    return new PushService(folder, child, origin, pem);
  }

  // The flags that let a node call servers on 127.0.0.1 that present the certificate in `pem`.
  get nodeFlags(): string[] {
    return flagsToTrust(this.folder);
  }

  // Makes this page, and every later page of its browser context, subscribe at this service.
  async attach(page: Page): Promise<void> {
    await page.context().exposeFunction('subscribeAtService', async (serverKey: number[]) => {
      const applicationServerKey = Buffer.from(serverKey).toString('base64url');
      const subscription = (await this.call(`${this.origin}/subscriptions`, {
        applicationServerKey,
      })) as PushSubscriptionJSON;
      this.endpoint = subscription.endpoint ?? '';
      return subscription;
    });
    await page.context().addInitScript(replacePushManager);
    await page.evaluate(replacePushManager);
  }

  // Waits until the newest subscription has received a push that contains `text`, and returns the decrypted payload.
  pushWith(text: string): Promise<string> {
    return until(`a push with "${text}"`, async () => {
      const pushes = (await this.call(`${this.endpoint}/pushes`)) as { payload?: string }[];
      return pushes.find(({ payload }) => payload?.includes(text))?.payload;
    });
  }

  async close(): Promise<void> {
    if (this.child.kill('SIGKILL')) await once(this.child, 'exit');
    rmSync(this.folder, { recursive: true, force: true });
  }

  private async call(url: string, body?: object): Promise<unknown> {
    const sent = request(url, { method: body ? 'POST' : 'GET', ca: this.pem }).end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return json(response);
  }
}
