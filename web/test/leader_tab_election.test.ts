// Tests of the election of a leader tab: its transition table, and tabs that open, close, hang and resume.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import type { Channel, Platform } from '../src/model/browser/platform';
import {
  kTransitions,
  TabGroup,
  type TabRole,
  type ElectionEvent,
} from '../src/model/connection/leader_tab_election';

interface Tab {
  readonly tabs: TabGroup;
  suspend: () => void;
  wake: () => void;
  isMute: boolean;
}

let channels: Set<{ readonly channel: Channel; readonly tab: () => Tab | undefined }>;
let open: Tab[];

// A tab with `isMute` set neither sends nor receives, as if its process had hung.
const openTab = (): Tab => {
  const made: { tab?: Tab } = {};
  let handlers = { asleep: (): void => undefined, awake: (): void => undefined };
  const platform = {
    onSleep: (asleep: () => void, awake: () => void) => {
      handlers = { asleep, awake };
      return () => undefined;
    },
    channel: () => {
      const entry = {
        tab: () => made.tab,
        channel: {
          onMessage: () => undefined,
          post: (message: unknown) => {
            if (made.tab?.isMute) return;
            for (const other of channels)
              if (other !== entry && !other.tab()?.isMute)
                queueMicrotask(() => {
                  other.channel.onMessage(message);
                });
          },
          close: () => {
            channels.delete(entry);
          },
        } as Channel,
      };
      channels.add(entry);
      return entry.channel;
    },
  } as unknown as Platform;
  const tab: Tab = {
    tabs: new TabGroup(platform, 'ann'),
    suspend: () => {
      handlers.asleep();
    },
    wake: () => {
      handlers.awake();
    },
    isMute: false,
  };
  made.tab = tab;
  open.push(tab);
  return tab;
};
const leaders = (): Tab[] => open.filter((tab) => tab.tabs.isLeader.value);
const pass = (duration_ms: number): Promise<unknown> => vi.advanceTimersByTimeAsync(duration_ms);

beforeEach(() => {
  vi.useFakeTimers();
  channels = new Set();
  open = [];
});
afterEach(() => {
  for (const { tabs } of open) tabs.close();
  vi.useRealTimers();
});

test('a suspended tab stays asleep until it wakes, and any other tab leads after a timeout', () => {
  const inputs: ElectionEvent[] = ['leader', 'rival', 'left', 'timeout', 'sleep'];
  for (const input of inputs) expect(kTransitions.asleep[input]).toBe('asleep');
  for (const standing of ['seeking', 'following', 'leading'] satisfies TabRole[]) {
    expect(kTransitions[standing].sleep).toBe('asleep');
    expect(kTransitions[standing].timeout).toBe('leading');
    expect(kTransitions[standing].leader).toBe('following');
  }
});

test('of eight tabs that open at once, one leads', async () => {
  for (let number = 0; number < 8; ++number) openTab();
  await pass(1_000);
  expect(leaders().length).toBe(1);
  const [leader] = leaders();
  await pass(60_000);
  expect(leaders()).toEqual([leader]);
});

test('a later tab follows, and takes over at once when the leader closes', async () => {
  const first = openTab();
  await pass(1_000);
  const second = openTab();
  await pass(10_000);
  expect(leaders()).toEqual([first]);
  first.tabs.close();
  await pass(200);
  expect(leaders()).toEqual([second]);
});

test('a suspended leader hands over, and follows when it wakes', async () => {
  const [first, second] = [openTab(), openTab()];
  await pass(1_000);
  const [leader] = leaders();
  const other = leader === first ? second : first;
  leader!.suspend();
  await pass(200);
  expect(leaders()).toEqual([other]);
  const woke = vi.fn();
  leader!.tabs.onWake(woke);
  leader!.wake();
  await pass(10_000);
  expect(woke).toHaveBeenCalledOnce();
  expect(leaders()).toEqual([other]);
});

test('a hung leader is replaced within seconds, and steps down when it recovers', async () => {
  const [first, second, third] = [openTab(), openTab(), openTab()];
  await pass(1_000);
  const [leader] = leaders();
  leader!.isMute = true;
  await pass(8_000);
  const now = leaders().filter((tab) => tab !== leader);
  expect(now.length).toBe(1);
  leader!.isMute = false;
  await pass(4_000);
  expect(leaders()).toEqual(now);
  expect([first, second, third]).toContain(now[0]);
});
