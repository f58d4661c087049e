// Tests of rooms in the model. They cover read positions, profiles, and the unread counts when responses and
// events arrive in any order.
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { signal } from '@preact/signals';
import { afterEach, expect, test, vi } from 'vitest';

import type { FailoverCaller } from '../src/api/failover_caller';
import {
  ListRoomsResponseSchema,
  MemberChange,
  WatchResponseSchema,
  type WatchResponse,
} from '../src/gen/parley/v1/api_pb';
import { Profiles } from '../src/model/accounts/profiles_and_presence';
import type { ClusterReader } from '../src/model/common/cluster_reader';
import { ReadPositions } from '../src/model/rooms/read_positions';
import { RoomList } from '../src/model/rooms/room_list';
import { openStore } from '../src/model/storage/store';

const kMe = 1n;
afterEach(() => {
  vi.useRealTimers();
});

// A reference model of three rooms on a node. An event's position is its one-based index in `log`.
class ReferenceModel {
  readonly log: WatchResponse[] = [];
  private readonly memberships = new Map<bigint, { readUpTo: bigint; muted: boolean }>();

  step(below: (bound: number) => number): void {
    const [roomId, position, kind] = [BigInt(1 + below(3)), BigInt(this.log.length + 1), below(20)];
    const emit = (event: NonNullable<MessageInitShape<typeof WatchResponseSchema>['event']>) =>
      this.log.push(create(WatchResponseSchema, { position, event }));
    const seat = this.memberships.get(roomId);
    if (!seat || kind === 0) {
      if (!this.memberships.delete(roomId))
        this.memberships.set(roomId, { readUpTo: position, muted: false });
      emit({
        case: 'roomChanged',
        value: {
          room: { id: roomId, name: String(roomId) },
          change: seat ? MemberChange.REMOVE : MemberChange.ADD,
          accountIds: [kMe],
        },
      });
    } else if (kind < 5) {
      Object.assign(seat, {
        readUpTo: this.after(roomId, seat.readUpTo)[below(4)]?.id ?? seat.readUpTo,
        muted: kind === 1,
      });
      emit({ case: 'seatChanged', value: { roomId, ...seat } });
    } else {
      emit({
        case: 'message',
        value: {
          id: position,
          roomId,
          senderId: BigInt(1 + below(3)),
          details: { mentionsAll: kind === 5, mentionedIds: [BigInt(below(3))] },
        },
      });
    }
  }

  answer() {
    const rooms = [...this.memberships]
      .sort(([a], [b]) => Number(a - b))
      .map(([id, seat]) => {
        const unread = this.after(id, seat.readUpTo).filter(({ senderId }) => senderId !== kMe);
        const mentionCount = unread.filter(
          ({ details }) => details!.mentionsAll || details!.mentionedIds[0] === kMe,
        ).length;
        return {
          id,
          name: String(id),
          seat: {
            ...seat,
            unreadCount: unread.length,
            mentionCount,
            lastMessage: { messageId: this.after(id, 0n).at(-1)?.id ?? 0n },
          },
        };
      });
    return create(ListRoomsResponseSchema, { rooms, asOf: { position: BigInt(this.log.length) } });
  }

  private after(roomId: bigint, position: bigint) {
    return this.log
      .slice(Number(position))
      .flatMap(({ event }) => (event.case === 'message' && event.value.roomId === roomId ? event.value : []));
  }
}

test('room counts match a reference model in any interleaving of responses and events', async () => {
  for (let seed = 1; seed <= 300; ++seed) {
    let state = seed * 7_919;
    const below = (bound: number): number => (state = (state * 48_271) % 2_147_483_647) % bound;
    const reference = new ReferenceModel();
    const inFlight: (() => void)[] = [];
    let delivered = 0;
    const all = () =>
      new Promise((resolve) => {
        inFlight.push(resolve.bind(null, [reference.answer()]));
      });
    const list = new RoomList({
      reader: { readAllPages: all } as unknown as ClusterReader,
      store: await openStore(undefined),
      account: kMe,
      entries: () => [],
      localReadPositions: () => new Map(),
      feed: {
        clusterId: '',
        since: (position) => reference.log.slice(Number(position), delivered),
        hasAllSince: () => true,
        hasDiscardedSince: () => false,
        hasReached: () => true,
      },
    });
    const load = (): void => {
      void list.load().then(({ isComplete }) => {
        if (!isComplete) load();
      });
    };
    while (reference.log.length < 60 || delivered < reference.log.length || inFlight.length > 0) {
      const choice = below(20);
      if (choice < 8 && reference.log.length < 60) reference.step(below);
      else if (choice < 16) {
        if (delivered < reference.log.length && list.apply(reference.log[delivered++]!)) load();
      } else if (choice === 16) load();
      else inFlight.splice(below(inFlight.length || 1), 1)[0]?.();
      await new Promise(setImmediate);
    }
    expect(
      list.rows.value.map(({ id, unread, room }) => [id, unread, room?.mentions]),
      `seed ${seed}`,
    ).toEqual(
      reference
        .answer()
        .rooms.map(({ id, seat }) => [id, seat?.muted ? 0 : seat?.unreadCount, seat?.mentionCount]),
    );
    list.close();
  }
});

test('reading a busy room causes one write every few seconds, and the last waits for a writable cluster', async () => {
  vi.useFakeTimers();
  const sent: bigint[] = [];
  const mayWrite = signal(true);
  const write = (_id: bigint, upTo: bigint) => Promise.resolve(sent.push(upTo));
  const marks = new ReadPositions(write, mayWrite, new AbortController().signal);
  for (let id = 1n; id <= 100n; ++id) {
    marks.add(7n, id);
    await vi.advanceTimersByTimeAsync(100);
  }
  mayWrite.value = false;
  await vi.advanceTimersByTimeAsync(60_000);
  expect(sent).toHaveLength(4);
  mayWrite.value = true;
  await vi.advanceTimersByTimeAsync(60_000);
  expect(sent.slice(4)).toEqual([100n]);
});

test('leaving sends the newest read position at once, even while an older one is in flight', async () => {
  vi.useFakeTimers();
  const sent: bigint[] = [];
  const write = (_id: bigint, upTo: bigint) => new Promise(() => sent.push(upTo));
  const marks = new ReadPositions(write, signal(true), new AbortController().signal);
  marks.add(7n, 1n);
  await vi.advanceTimersByTimeAsync(1_000);
  marks.add(7n, 2n);
  void marks.flush();
  void marks.flush();
  expect(sent).toEqual([1n, 2n]);
});

test('profiles on screen are fetched, and an event changes the name but not the online status', async () => {
  vi.useFakeTimers();
  const asked: bigint[][] = [];
  const read = (_method: unknown, request: () => { accountIds: bigint[] }) => {
    asked.push(request().accountIds);
    return Promise.resolve({
      profiles: [{ accountId: 2n, displayName: 'Old', online: true }],
      asOf: { position: 5n },
    });
  };
  const people = new Profiles(
    {} as unknown as FailoverCaller,
    { read } as unknown as ClusterReader,
    await openStore(undefined),
    kMe,
    () => undefined,
  );
  people.show([2n]);
  const hide = people.show([2n, 3n]);
  await vi.advanceTimersByTimeAsync(30_000);
  people.apply(
    create(WatchResponseSchema, {
      position: 6n,
      event: { case: 'profileChanged', value: { accountId: 2n, displayName: 'New' } },
    }),
  );
  expect(people.profile(2n)?.online).toBe(true);
  hide();
  people.refresh();
  await vi.runAllTimersAsync();
  expect([asked, people.profile(2n)?.displayName]).toEqual([[[2n, 3n], [2n]], 'New']);
});
