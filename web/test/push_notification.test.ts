// Tests of the service worker's notification for a push, and of the icons in notifications and the manifest.
import { readFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { showPush, type NotificationHost } from '../src/push_notification';

const kScope = 'https://example.org/chat/';

type Shown = NotificationOptions & { readonly title: string };

class FakeWorker implements NotificationHost {
  shown: Shown[] = [];
  appBadge: number | undefined;
  readonly registration = {
    scope: kScope,
    getNotifications: () => Promise.resolve(this.shown as Notification[]),
    showNotification: (title: string, options?: NotificationOptions) => {
      this.shown = [...this.shown.filter(({ tag }) => tag !== options?.tag), { title, ...options }];
      return Promise.resolve();
    },
  };
  readonly navigator = {
    setAppBadge: (count: number) => {
      this.appBadge = count;
      return Promise.resolve();
    },
  };
  readonly caches = { match: () => Promise.resolve(new Response('png')) };

  receive(text: string): Promise<void> {
    return showPush(this, { json: () => JSON.parse(text) as unknown });
  }

  receiveMessage(conversationId: number, messageId: number): Promise<void> {
    const notification = {
      title: 'ann in #ops',
      body: `message ${messageId}`,
      tag: `c${conversationId}`,
      navigate: `${kScope}#/message/${messageId}/activity`,
      app_badge: 3,
    };
    return this.receive(JSON.stringify({ web_push: 8030, notification }));
  }
}

test('a push becomes a notification that leads to its message, and needs no download', async () => {
  const worker = new FakeWorker();
  await worker.receiveMessage(5, 9);
  expect(worker.shown).toMatchObject([
    {
      title: 'ann in #ops',
      body: 'message 9',
      silent: false,
      icon: `data:image/png;base64,${btoa('png')}`,
      data: { conversationId: '5', messageId: '9', url: `${kScope}#/message/9/activity` },
    },
  ]);
  expect(worker.appBadge).toBe(3);
});

test('a conversation has one notification, which alerts only for a newer message', async () => {
  const worker = new FakeWorker();
  const data = { conversationId: '5', messageId: '9', url: kScope };
  worker.shown = [{ title: 'ann', body: 'from a tab', tag: 'the tag of a tab', data }];
  const after = async (messageId: number) => {
    await worker.receiveMessage(5, messageId);
    return worker.shown.map(({ body, silent }) => [body, silent]);
  };
  expect(await after(9)).toEqual([['message 9', true]]);
  expect(await after(10)).toEqual([['message 10', false]]);
  expect(await after(9)).toEqual([['message 10', true]]);
  await worker.receiveMessage(6, 7);
  expect(worker.shown).toHaveLength(2);
});

test.each(['', 'null', '{}', '{"notification": {}}'])(
  'the unreadable push %j still shows something',
  async (text) => {
    const worker = new FakeWorker();
    await worker.receive(text);
    expect(worker.shown).toMatchObject([{ title: 'Parley', body: 'New message', data: { url: kScope } }]);
  },
);

test('every PNG icon exists and has its declared size', () => {
  const read = (name: string): Buffer => readFileSync(new URL(`../public/${name}`, import.meta.url));
  const manifest = JSON.parse(String(read('parley.webmanifest'))) as {
    icons: { src: string; sizes: string }[];
  };
  const others = [
    { src: 'apple-touch-icon.png', sizes: '180x180' },
    { src: 'badge-96.png', sizes: '96x96' },
  ];
  // A PNG file has its width at offset 16, and its height at offset 20.
  for (const { src, sizes } of [...manifest.icons, ...others])
    expect(`${read(src).readUInt32BE(16)}x${read(src).readUInt32BE(20)}`, src).toBe(sizes);
});
