// The user's rooms with their unread counts. The list is loaded from a node and then updated by events. It is
// cached, so that the web app can start while no node is reachable.
import { batch, computed, signal } from '@preact/signals';

import * as api from '../../gen/parley/v1/api_pb';
import type { ConversationRow } from '../contract/app';
import { countWaiting, lastLine } from '../conversations/conversation_list';
import type { Feed } from '../connection/event_feed';
import { Kept } from '../storage/cached_list';
import { textOf } from '../outbox/outbox_states';
import { dateOf, earlier, kNewest, positionAsOf, type Read, type Reading } from '../common/cluster_reader';
import { isBeforeUpgrade } from '../common/outcomes';
import { lay, roomIdOf, seated, withSeat, type Seated } from './room_unread_counts';
import type { OutboxEntry, Store } from '../storage/store';
import type { Room } from '../contract/team';

export interface RoomListWorld {
  readonly reading: Reading;
  readonly store: Store;
  readonly account: bigint;
  readonly feed: Pick<Feed, 'since' | 'hasAllSince'>;
  readonly entries: () => readonly OutboxEntry[];
  // The read position of each room in this tab, which may be ahead of the cluster's.
  readonly seen: () => ReadonlyMap<bigint, bigint>;
}

export function roomOf(room: api.Room, seat = room.seat): Room {
  return { ...room, owner: seat?.owner ?? false, muted: seat?.muted ?? false, mentions: seat?.mentionCount ?? 0 };
}

function seatsOf(pages: readonly api.ListRoomsResponse[]): Map<bigint, Seated> {
  return new Map(pages.flatMap(({ rooms, asOf }) => rooms.flatMap((room) => (room.seat ? [[room.id, seated(room, room.seat, positionAsOf(asOf))] as const] : []))));
}

export class RoomList {
  readonly isLoaded = signal(false);
  readonly changes = signal(0);
  readonly rows = computed(() => [...this.seats.value.values()].map((each) => this.show(each)).sort((a, b) => a.peer.localeCompare(b.peer)));
  readonly total = computed(() => this.rows.value.reduce((sum, row) => sum + Math.max(row.unread, row.room?.mentions ?? 0), 0));
  private readonly seats = signal<ReadonlyMap<bigint, Seated>>(new Map());
  private readonly kept;
  private asOf = 0n; // The position of the last response that was used.
  private loads = 0;
  private shownLoad = 0;

  constructor(private readonly world: RoomListWorld) {
    const rooms = () => [...this.seats.peek().values()].map(({ room, seat }) => ({ ...room, seat }));
    this.kept = new Kept(world.store, `${world.account.toString()}.rooms`, api.ListRoomsResponseSchema, () => ({ rooms: rooms() }));
    void this.kept.recall().then((kept) => { if (kept && this.shownLoad === 0) this.seats.value = seatsOf([kept]); });
  }

  close(): void {
    this.kept.close();
  }

  seat(id: bigint): api.Seat | undefined {
    const held = this.seats.value.get(id);
    return held && this.seatAsSeen(held);
  }

  async load(): Promise<Read> {
    const { reading, feed, account } = this.world;
    const load = ++this.loads;
    // Rooms cannot exist until every node has been upgraded. An event will announce the first one.
    const pages = await reading.all(api.RoomService.method.listRooms, { joinedOnly: true }).catch((error: unknown) => {
      if (isBeforeUpgrade(error)) return [];
      throw error;
    });
    const position = pages.reduce((oldest, { asOf }) => earlier(oldest, positionAsOf(asOf)), kNewest);
    const seats = seatsOf(pages);
    let isWhole = feed.hasAllSince(position);
    for (const event of feed.since(position)) if (lay(seats, event, account)) isWhole = false;
    batch(() => {
      this.isLoaded.value = true;
      // An incomplete response that is no newer than the current list would only roll the list back.
      if (pages.length === 0 || load < this.shownLoad || (!isWhole && position <= this.asOf)) return;
      this.shownLoad = load;
      this.asOf = position;
      this.seats.value = seats;
      this.kept.changed();
    });
    return { position, isWhole };
  }

  // Returns true if the event's effect cannot be computed locally, so that the list must be reloaded.
  apply(event: api.WatchResponse): boolean {
    if (roomIdOf(event) === 0n) return false;
    const seats = new Map(this.seats.peek());
    const isUnsure = lay(seats, event, this.world.account);
    this.seats.value = seats;
    this.kept.changed();
    if (event.event.case === 'roomChanged') this.changes.value += 1;
    return isUnsure;
  }

  private seatAsSeen(held: Seated): api.Seat {
    const readUpTo = this.world.seen().get(held.room.id) ?? 0n;
    return (readUpTo > held.seat.readUpTo ? withSeat(held, { readUpTo, muted: held.seat.muted }) : held).seat;
  }

  private show(held: Seated): ConversationRow {
    const { room } = held;
    const seat = this.seatAsSeen(held);
    const last = seat.lastMessage;
    const waiting = this.world.entries().filter((entry) => entry.roomId === room.id.toString());
    const lastAt = dateOf(last?.sentAt);
    return {
      key: `c${room.id.toString()}`,
      id: room.id,
      peer: `#${room.name}`,
      peerGone: false,
      room: roomOf(room, seat),
      lastLine: lastLine(textOf(waiting.at(-1)) ?? last?.text ?? room.topic),
      ...(lastAt && { lastAt }),
      ...(last && { lastSender: last.sender }),
      lastMine: waiting.length > 0 || last?.senderId === this.world.account,
      unread: seat.muted ? 0 : seat.unreadCount,
      queued: countWaiting(waiting),
    };
  }
}
