// Tests how two tabs share a session when the browser is slow to pass writes to localStorage between them.
import { beforeEach, expect, test } from 'vitest';

import { FailoverCaller } from '../src/api/failover_caller';
import { Nodes } from '../src/api/nodes';
import { RequestIds } from '../src/api/request_ids';
import { SessionManager } from '../src/model/accounts/login_session';
import { FakeCluster } from './fake_cluster';

const kAlice = { name: 'alice', id: 1n };
const kOldToken = 'secret-of-the-old-session-1111';
const kNewToken = 'secret-of-the-new-session-2222';

let tabs: SlowTab[];
let pendingWrites: { readonly writer: SlowTab; readonly name: string; readonly value: string | null }[];

// A tab with its own copy of localStorage. The other tab sees a write only in deliverWrites().
class SlowTab {
  readonly storage = new Map<string, string | null>();
  readonly caller: FailoverCaller;
  readonly sessions: SessionManager;
  onStorageChange: (name: string) => void = () => undefined;

  constructor(cluster: FakeCluster) {
    this.caller = new FailoverCaller(
      new Nodes(cluster.node(0).origin, []),
      cluster.transport,
      new RequestIds(),
    );
    this.sessions = new SessionManager(
      {
        get: (name) => this.storage.get(name) ?? null,
        set: (name, value) => {
          this.storage.set(name, value);
          pendingWrites.push({ writer: this, name, value });
        },
        onChange: (changed) => {
          this.onStorageChange = changed;
          return () => undefined;
        },
      },
      this.caller,
      () => Promise.resolve(),
    );
  }
}

// Delivers the writes in order. As in Chromium, a tab ignores other tabs' writes while it has a pending write.
function deliverWrites(): void {
  for (let write = pendingWrites.shift(); write; write = pendingWrites.shift()) {
    for (const tab of tabs) {
      if (tab === write.writer || pendingWrites.some(({ writer }) => writer === tab)) continue;
      tab.storage.set(write.name, write.value);
      tab.onStorageChange(write.name);
    }
  }
}

const tokens = () => tabs.map((tab) => tab.caller.token);

beforeEach(() => {
  const cluster = new FakeCluster();
  tabs = [new SlowTab(cluster), new SlowTab(cluster)];
  pendingWrites = [];
  tabs[0]!.sessions.begin(kAlice, kOldToken);
  deliverWrites();
});

test('a new session survives if another tab finds the old one rejected before it sees the new one', () => {
  tabs[1]!.sessions.begin(kAlice, kNewToken);
  tabs[0]!.caller.onSessionEnd(kOldToken);
  deliverWrites();
  expect(tokens()).toEqual([kNewToken, kNewToken]);
  expect(tabs.map((tab) => tab.sessions.session.value.kind)).toEqual(['signed_in', 'signed_in']);
});

test('a tab that has received the new session from another tab also stores it again', () => {
  tabs[1]!.storage.set('parley.session', JSON.stringify({ token: kNewToken, name: 'alice', id: '1' }));
  tabs[1]!.onStorageChange('parley.session');
  tabs[0]!.caller.onSessionEnd(kOldToken);
  deliverWrites();
  expect(tokens()).toEqual([kNewToken, kNewToken]);
});

test('the rejection of the new session logs out all tabs, and leaves neither its token nor the name', () => {
  tabs[1]!.sessions.begin(kAlice, kNewToken);
  deliverWrites();
  tabs[0]!.caller.onSessionEnd(kNewToken);
  deliverWrites();
  expect(tokens()).toEqual([undefined, undefined]);
  expect([...tabs[1]!.storage.values()].join()).not.toMatch(/secret|alice/u);
});
