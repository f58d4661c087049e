// Builds the rows of the conversation list from the rooms and the direct conversations, and adds the user's
// preferences, drafts and unread activity to them.
import { computed, type ReadonlySignal } from '@preact/signals';

import type { ActivityModel } from './activity/activity_model';
import type { StoredPreferences } from './activity/preferences';
import { stableList } from './common/stable_list';
import type { ConversationRow } from './contract/app';
import type { Room } from './contract/team';
import type { BasicRow, Conversations } from './conversations/conversation_list';
import { draftNameOf, type Drafts } from './messages/drafts';
import type { RoomList } from './rooms/room_list';

export interface RowsContext {
  readonly account: bigint;
  readonly rooms: RoomList;
  readonly conversations: Conversations;
  // The unread counts of direct conversations, by id.
  readonly unread: ReadonlySignal<ReadonlyMap<bigint, number>>;
  readonly activity: ActivityModel;
  readonly preferences: StoredPreferences;
  readonly drafts: Drafts;
}

export class ConversationRows {
  readonly rows = stableList(
    () =>
      [...this.#context.rooms.rows.value, ...this.#context.conversations.rows.value].map((row) =>
        this.#complete(row),
      ),
    ({ key }) => key,
  );
  // The counts of direct conversations come from `context.unread` and not from the rows. The list of direct
  // conversations is loaded page by page, so some conversations may have no row yet.
  readonly totalUnread = computed(() => {
    const { unread, preferences } = this.#context;
    let total = 0;
    for (const [id, count] of unread.value) if (preferences.levelOf(id) !== 'nothing') total += count;
    for (const { room, level, forMe } of this.rows.value) if (room && level !== 'nothing') total += forMe;
    return total;
  });
  readonly #context: RowsContext;

  constructor(context: RowsContext) {
    this.#context = context;
  }

  #complete(row: BasicRow): ConversationRow {
    const { preferences, drafts, account } = this.#context;
    const { id = 0n, room } = row;
    const level = preferences.levelOf(id, room);
    const common = {
      ...row,
      level,
      favorite: preferences.isFavorite(id),
      hasDraft: !row.peerGone && drafts.names.value.has(draftNameOf(row.peer, room?.id)),
    };
    if (!room) return { ...common, forMe: row.unread };
    const mentions = this.#activityCount(room);
    return {
      ...common,
      room: { ...room, mentions },
      unread: level === 'nothing' ? 0 : row.unread,
      forMe: room.group && level === 'all' ? Math.max(row.unread, mentions) : mentions,
      ...(room.group && { group: room.groupAccountIds?.filter((other) => other !== account) ?? [] }),
    };
  }

  // Returns the number of unread activity items in the room. Until the Activity list has loaded, the number
  // comes from the room list. If the cluster's state format is too old to support activity items, returns the
  // number of unread mentions instead.
  #activityCount(room: Room): number {
    const { activity, rooms } = this.#context;
    if (!activity.isAvailable.value) return room.mentions;
    if (activity.isLoaded.value) return activity.countsByRoom.value.get(room.id) ?? 0;
    return rooms.membership(room.id)?.activityCount ?? 0;
  }
}
