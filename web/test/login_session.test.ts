// Tests how two tabs share a session when each tab sees the other tab's changes to localStorage only after a
// delay.
import { create } from '@bufbuild/protobuf';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { FailoverCaller } from '../src/api/failover_caller';
import { Nodes } from '../src/api/nodes';
import { RequestIds } from '../src/api/request_ids';
import { AccountSchema } from '../src/gen/parley/v1/api_pb';
import { SessionManager } from '../src/model/accounts/login_session';
import type { KeyValueStore } from '../src/model/browser/platform';
import { switchSession } from '../src/model/login/session_switch';
import { FakeCluster } from './fake_cluster';

const kAlice = { name: 'alice', id: 1n };
const kOldToken = 'secret-of-the-old-session-1111';
const kNewToken = 'secret-of-the-new-session-2222';

let cluster: FakeCluster;
let tabs: SlowTab[];
let pendingWrites: { readonly writer: SlowTab; readonly name: string; readonly value: string | null }[];

// A tab with its own copy of localStorage. The other tab sees a write only in deliverWrites().
class SlowTab {
  readonly storage = new Map<string, string | null>();
  readonly keyValue: KeyValueStore = {
    get: (name) => this.storage.get(name) ?? null,
    set: (name, value) => {
      this.storage.set(name, value);
      pendingWrites.push({ writer: this, name, value });
    },
    onChange: (changed) => {
      this.onStorageChange = changed;
      return () => undefined;
    },
  };
  readonly caller: FailoverCaller;
  readonly sessions: SessionManager;
  onStorageChange: (name: string) => void = () => undefined;

  constructor() {
    this.caller = new FailoverCaller(
      new Nodes(cluster.node(0).origin, []),
      cluster.transport,
      new RequestIds(),
    );
    this.sessions = new SessionManager(this.keyValue, this.caller, () => Promise.resolve());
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
  cluster = new FakeCluster();
  tabs = [new SlowTab(), new SlowTab()];
  pendingWrites = [];
  tabs[0]!.sessions.begin(kAlice, kOldToken);
  deliverWrites();
});

afterEach(() => {
  vi.useRealTimers();
});

test('after a new login, the old session stays valid until the other tabs have had time to switch', async () => {
  vi.useFakeTimers();
  let tokensAtLogOut: (string | undefined)[] | undefined;
  cluster.onCall = (_node, name) => {
    if (name === 'logOut') tokensAtLogOut ??= tokens();
    return undefined;
  };
  const { caller, sessions, keyValue } = tabs[1]!;
  const switched = switchSession(
    { caller, sessions, platform: { origin: cluster.node(0).origin, keyValue } },
    { account: create(AccountSchema, kAlice), token: kNewToken },
  );
  await vi.advanceTimersByTimeAsync(400);
  deliverWrites();
  await vi.runAllTimersAsync();
  await switched;
  expect(tokensAtLogOut).toEqual([kNewToken, kNewToken]);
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
