// The user's rooms with their unread counts. The list is loaded from a node and then updated by events. It is
// cached, so that the web app can start while no node is reachable.
import { batch, computed, signal } from '@preact/signals';

import * as api from '../../gen/parley/v1/api_pb';
import {
  clusterIdOf,
  dateOf,
  minPosition,
  kMaxPosition,
  positionAsOf,
  type LoadResult,
  type ClusterReader,
} from '../common/cluster_reader';
import { isBeforeUpgrade } from '../common/outcomes';
import type { EventHistory } from '../connection/event_feed';
import { StaleResponseGuard } from '../connection/stale_response_guard';
import type { Room } from '../contract/team';
import { countWaiting, lastLine, type BasicRow } from '../conversations/conversation_list';
import { isThreadOnly, textOf } from '../outbox/outbox_states';
import { CachedList } from '../storage/cached_list';
import type { OutboxEntry, Store } from '../storage/store';
import {
  applyRoomEvent,
  roomIdOf,
  newMembership,
  withReadPosition,
  type RoomMembership,
} from './room_unread_counts';

export interface RoomListContext {
  readonly reader: ClusterReader;
  readonly store: Store;
  readonly account: bigint;
  readonly feed: EventHistory;
  readonly entries: () => readonly OutboxEntry[];
  // The read position of each room in this tab, which may be ahead of the cluster's.
  readonly localReadPositions: () => ReadonlyMap<bigint, bigint>;
}

export function roomOf({ seat: listedSeat, ...room }: api.Room, seat = listedSeat): Room {
  return {
    ...room,
    owner: seat?.owner ?? false,
    muted: seat?.muted ?? false,
    mentions: seat?.mentionCount ?? 0,
  };
}

function membershipsOf(pages: readonly api.ListRoomsResponse[]): Map<bigint, RoomMembership> {
  return new Map(
    pages.flatMap(({ rooms, asOf }) =>
      rooms.flatMap((room) =>
        room.seat ? [[room.id, newMembership(room, room.seat, positionAsOf(asOf))] as const] : [],
      ),
    ),
  );
}

export class RoomList {
  readonly isLoaded = signal(false);
  readonly changes = signal(0);
  readonly deletedIds = new Set<bigint>();
  readonly rows = computed(() =>
    [...this.#memberships.value.values()]
      .map((each) => this.#buildRow(each))
      .sort((a, b) => a.peer.localeCompare(b.peer)),
  );
  readonly #memberships = signal<ReadonlyMap<bigint, RoomMembership>>(new Map());
  readonly #cached;
  readonly #guard: StaleResponseGuard;
  #loads = 0;
  #shownLoad = 0;
  readonly #context: RoomListContext;

  constructor(context: RoomListContext) {
    this.#context = context;
    this.#guard = new StaleResponseGuard(context.feed);
    const rooms = () => [...this.#memberships.peek().values()].map(({ room, seat }) => ({ ...room, seat }));
    this.#cached = new CachedList(
      context.store,
      `${context.account.toString()}.rooms`,
      api.ListRoomsResponseSchema,
      () => ({ rooms: rooms() }),
    );
    void this.#cached.loadCached().then((cached) => {
      if (cached && this.#shownLoad === 0) this.#memberships.value = membershipsOf([cached]);
    });
  }

  close(): void {
    this.#cached.close();
  }

  membership(id: bigint): api.Seat | undefined {
    const current = this.#memberships.value.get(id);
    return current && this.#withLocalReadPosition(current);
  }

  async load(): Promise<LoadResult> {
    const { reader, feed, account } = this.#context;
    const load = ++this.#loads;
    // If the cluster refuses the call because its upgrade is unfinished, treat the list as empty. No room can
    // exist yet, and an event will announce the first one.
    const pages = await reader
      .readAllPages(api.RoomService.method.listRooms, { joinedOnly: true, hideThreadReplies: true })
      .catch((error: unknown) => {
        if (isBeforeUpgrade(error)) return [];
        throw error;
      });
    const position = pages.reduce(
      (oldest, { asOf }) => minPosition(oldest, positionAsOf(asOf)),
      kMaxPosition,
    );
    const memberships = membershipsOf(pages);
    let isComplete = feed.hasAllSince(position);
    for (const event of feed.since(position))
      if (applyRoomEvent(memberships, event, account)) isComplete = false;
    return batch(() => {
      this.isLoaded.value = true;
      // Keep the current list if the server returned no pages, or if the result of a later load is already
      // shown.
      if (!pages[0] || load < this.#shownLoad) return { position, isComplete };
      if (!this.#guard.accept({ position, clusterId: clusterIdOf(pages[0].asOf), isComplete }))
        return { position, isComplete: false };
      this.#shownLoad = load;
      this.#memberships.value = memberships;
      this.#cached.changed();
      return { position, isComplete };
    });
  }

  // Returns true if the event's effect cannot be computed locally, so that the list must be reloaded.
  apply(event: api.WatchResponse): boolean {
    this.#guard.recordEvent(event);
    if (roomIdOf(event) === 0n) return false;
    if (event.event.case === 'roomChanged' && event.event.value.roomDeleted)
      this.deletedIds.add(roomIdOf(event));
    const memberships = new Map(this.#memberships.peek());
    const needsReload = applyRoomEvent(memberships, event, this.#context.account);
    this.#memberships.value = memberships;
    this.#cached.changed();
    if (event.event.case === 'roomChanged') this.changes.value += 1;
    return needsReload;
  }

  // Call this after the event feed may have skipped events. Any room's members may have changed meanwhile.
  onEventsSkipped(): void {
    this.changes.value += 1;
  }

  #withLocalReadPosition(current: RoomMembership): api.Seat {
    const readUpTo = this.#context.localReadPositions().get(current.room.id) ?? 0n;
    return (
      readUpTo > current.seat.readUpTo
        ? withReadPosition(current, { readUpTo, muted: current.seat.muted })
        : current
    ).seat;
  }

  #buildRow(current: RoomMembership): BasicRow {
    const { room } = current;
    const seat = this.#withLocalReadPosition(current);
    const last = seat.lastMessage;
    const waiting = this.#context.entries().filter((entry) => entry.roomId === room.id.toString());
    const newest = waiting.findLast((entry) => !isThreadOnly(entry));
    const lastAt = dateOf(last?.sentAt);
    return {
      key: `c${room.id.toString()}`,
      id: room.id,
      peer: `#${room.name}`,
      peerGone: false,
      room: roomOf(room, seat),
      lastLine: lastLine(textOf(newest) ?? last?.text ?? room.topic),
      ...(lastAt && { lastAt }),
      ...(last && { lastSender: last.sender }),
      lastMine: newest !== undefined || last?.senderId === this.#context.account,
      unread: seat.muted ? 0 : seat.unreadCount,
      queued: countWaiting(waiting),
    };
  }
}
