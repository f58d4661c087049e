// The fixtures of most browser tests: a cluster of real nodes, accounts, browser contexts, and a final check
// for console errors.
import { test as base, expect, type Browser, type BrowserContextOptions } from '@playwright/test';

import { Api, kPassword } from './api';
import { ChatPage } from './chat_page';
import { Cluster, type ClusterOptions } from './cluster';
import { ConsoleWatch } from './console';

export { expect } from '@playwright/test';
export type { ChatPage } from './chat_page';

export interface OpenOptions extends BrowserContextOptions {
  readonly node?: number; // The node that serves the web app. The default is 1.
  readonly host?: string; // A host name for that node, such as localhost. The default is its IP address.
  readonly as?: Api; // The account to log in. If absent, the tab stays at the login screen.
  readonly in?: Browser;
}

interface TestFixtures {
  readonly consoles: ConsoleWatch;
  // Creates an account with a unique name through the API.
  readonly person: (kind: string) => Promise<Api>;
  // Opens the web app in a new browser context, which has its own storage and service worker.
  readonly open: (options?: OpenOptions) => Promise<ChatPage>;
}

interface WorkerFixtures {
  readonly clusterOptions: ClusterOptions;
  readonly cluster: Cluster;
}

let people = 0;

export function freshName(kind: string): string {
  people += 1;
  return `${kind}-${Date.now().toString(36)}${people.toString(36)}`;
}

export const test = base.extend<TestFixtures, WorkerFixtures>({
  clusterOptions: [
    { nodes: 3, proxied: false },
    { option: true, scope: 'worker' },
  ],

  cluster: [
    async ({ clusterOptions }, use) => {
      const cluster = await Cluster.start(clusterOptions);
      try {
        await use(cluster);
      } finally {
        await cluster.close();
      }
    },
    { scope: 'worker', timeout: 120_000 },
  ],

  consoles: [
    async ({ cluster }, use, testInfo) => {
      await cluster.heal();
      cluster.wasFaulty = false;
      const watch = new ConsoleWatch(cluster);
      await use(watch);
      if (testInfo.status !== testInfo.expectedStatus) {
        for (const path of cluster.logFiles())
          await testInfo.attach(path.split('/').at(-1) ?? path, { path });
      }
      expect(watch.errors(), 'errors on consoles').toEqual([]);
    },
    { auto: true },
  ],

  person: async ({ cluster }, use) => {
    await use((kind) => Api.register(cluster.origin(1), freshName(kind)));
  },

  open: async ({ browser, cluster, consoles }, use) => {
    const opened: ChatPage[] = [];
    await use(async (options = {}) => {
      const { node = 1, host, as, in: own = browser, ...contextOptions } = options;
      const context = await own.newContext(contextOptions);
      consoles.watch(context);
      // Make `subscribe` fail, because no test may contact a browser vendor's push service. A test that
      // needs pushes calls PushService.attach() afterwards, which replaces this failing `subscribe` with a
      // version that uses the tests' own push service.
      await context.addInitScript(() => {
        if ('PushManager' in window)
          PushManager.prototype.subscribe = () => Promise.reject(new DOMException('', 'AbortError'));
      });
      const chat = new ChatPage(await context.newPage(), cluster.origin(node, host));
      opened.push(chat);
      await chat.visit();
      if (as) {
        await chat.logIn(as.name, kPassword);
        await chat.expectLive();
      }
      return chat;
    });
    // Close the pages before the cluster is healed or stopped. Otherwise the pages would log errors at that
    // point, and those errors would be reported.
    for (const chat of opened) await chat.page.context().close();
  },
});
