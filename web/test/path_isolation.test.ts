// Tests of several clusters' web apps under one origin.
import { expect, test } from 'vitest';

import { isolateByPath } from '../src/model/browser/path_isolation';
import { openStore } from '../src/model/storage/store';
import { FakeBrowser, type Tab } from './fake_browser';
import { FakeCluster } from './fake_cluster';

test('storage and channels are shared between tabs at one path, but not across paths', async () => {
  const browser = FakeBrowser.of(new FakeCluster());
  const heard: string[] = [];
  const open = (path: string) => {
    const page = isolateByPath(browser.platform({} as unknown as Tab, `https://example.org${path}`));
    const channel = page.channel('tabs');
    page.keyValue.onChange((name) => {
      heard.push(`${path}: ${name}`);
    });
    channel.onMessage = (message) => {
      heard.push(`${path}: ${String(message)}`);
    };
    return { ...page, path, post: channel.post.bind(channel) };
  };
  const pages = [open('/chat'), open('/chat'), open('/test')];
  const [chat, , other] = pages;
  chat!.keyValue.set('session', 'of chat');
  chat!.post('hello');
  await (await openStore(chat!.indexedDB)).putCached('list', new Uint8Array([1]));
  expect(heard).toEqual(['/chat: session', '/chat: hello']);
  expect(pages.map((page) => page.keyValue.get('session'))).toEqual(['of chat', 'of chat', null]);
  expect(await (await openStore(other!.indexedDB)).getCached('list')).toBeUndefined();
});
