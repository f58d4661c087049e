// A fake cluster with one room, and a tab in which signIn() logs alice in.
import { onTestFinished } from 'vitest';

import type { OpenOptions, Timeline } from '../src/model/contract/messages';
import { FakeBrowser, until, type Tab } from './fake_browser';
import { FakeCluster } from './fake_cluster';

export async function loaded<T extends Timeline>(timeline: T): Promise<T> {
  await until(() => timeline.loading.value === null, 'the first load');
  return timeline;
}

export class TeamFixture {
  readonly cluster = new FakeCluster();
  readonly server = this.cluster.team;
  readonly browser = FakeBrowser.of(this.cluster);
  readonly roomId: bigint;
  readonly peer;
  tab = this.openTab();

  constructor({ group = false } = {}) {
    this.cluster.hasRooms = true;
    for (const name of ['alice', 'bob', 'carol']) this.cluster.addPerson(name);
    this.roomId = this.server.addRoom('general', { group });
    this.peer = { name: '#general', conversationId: this.roomId };
  }

  get team() {
    return this.tab.app.team.value!;
  }

  get row() {
    return this.tab.row('#general')!;
  }

  // Alice's read position in the room, and her unread items, as the cluster has them.
  get stored() {
    const { readUpTo, items } = this.server.of('alice');
    return {
      readUpTo: readUpTo.get(this.roomId),
      unreadItems: items.filter(({ unread }) => unread).map(({ messageId }) => messageId),
    };
  }

  openTab(): Tab {
    const tab = this.browser.openTab();
    onTestFinished(() => tab.close());
    return tab;
  }

  async signIn(): Promise<void> {
    await this.tab.signIn('alice');
    const unread = this.stored.unreadItems.length;
    await until(() => this.team.activity.unreadCount.value === unread, 'the activity');
  }

  post(body: string, more: Parameters<FakeCluster['team']['post']>[3] = {}, sender = 'bob'): bigint {
    return this.server.post(sender, this.roomId, body, more);
  }

  open(options?: OpenOptions): Promise<Timeline> {
    return loaded(this.tab.app.open(this.peer, options));
  }

  calls(name: string): number {
    return this.cluster.nodes.flatMap((node) => node.calls).filter((call) => call === name).length;
  }
}
