// The rooms, threads, activity and preferences of the fake cluster. Every account is a member of every room.
// Reads always return the current state, so a test of a lagging node must refuse or delay them.
import { clone, create, type MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';

import * as api from '../src/gen/parley/v1/api_pb';

export type FakeEvent = NonNullable<MessageInitShape<typeof api.WatchResponseSchema>['event']>;
interface Account {
  readonly name: string;
  readonly id: bigint;
}

export interface FakeHost {
  readonly people: readonly Account[];
  readonly position: () => bigint;
  // Appends an entry to the log, and returns its position.
  readonly emit: (to: readonly bigint[], author: bigint, event: FakeEvent, requestId?: string) => bigint;
}

interface Item {
  kind: api.ActivityKind;
  readonly messageId: bigint;
  unread: boolean;
  orderId: bigint;
}

class Personal {
  items: Item[] = [];
  // The read positions, keyed by the id of a room or of a followed thread.
  readonly readUpTo = new Map<bigint, bigint>();
  readonly muted = new Set<bigint>();
  readonly preferences = create(api.GetPreferencesResponseSchema);
}

const quoteOf = ({ id, sender, senderId, body }: api.Message) =>
  create(api.QuoteSchema, { messageId: id, sender, senderId, text: body });

export class FakeTeam {
  readonly rooms: api.Room[] = [];
  readonly messages: api.Message[] = [];
  private readonly personal = new Map<bigint, Personal>();

  constructor(private readonly host: FakeHost) {}

  of(account: Account | string): Personal {
    const { id } = this.account(account);
    if (!this.personal.has(id)) this.personal.set(id, new Personal());
    return this.personal.get(id)!;
  }

  addRoom(name: string, more: MessageInitShape<typeof api.RoomSchema> = {}): bigint {
    const room = create(api.RoomSchema, { ...(more as object), id: this.host.position() + 1n, name });
    this.rooms.push(room);
    return this.join(room.id, this.everyone);
  }

  join(roomId: bigint, accountIds: bigint[]): bigint {
    const value = { room: this.room(roomId), change: api.MemberChange.ADD, accountIds };
    return this.host.emit(this.everyone, 0n, { case: 'roomChanged', value });
  }

  post(name: string, roomId: bigint, body: string, more: Partial<api.SendMessageRequest> = {}): bigint {
    const sender = this.account(name);
    const { threadId = 0n, replyTo = 0n, alsoToRoom = false, requestId = '' } = more;
    const [first, quoted] = [this.find(threadId), this.find(replyTo)];
    const message = create(api.MessageSchema, {
      id: this.host.position() + 1n,
      roomId,
      conversationId: roomId,
      body,
      requestId,
      sender: name,
      senderId: sender.id,
      sentAt: timestampFromMs(Date.now()),
      details: {
        room: this.room(roomId).name,
        threadId,
        threadOnly: threadId !== 0n && !alsoToRoom,
        ...((quoted ?? first) && { replyTo: quoteOf((quoted ?? first)!) }),
      },
    });
    this.messages.push(message);
    this.mention(message, message.id);
    if (quoted && quoted.senderId !== sender.id)
      this.addItem(quoted.sender, api.ActivityKind.REPLY, message.id);
    if (first) this.addReply(first, message);
    const value = clone(api.MessageSchema, message);
    return this.host.emit(this.everyone, sender.id, { case: 'message', value }, requestId);
  }

  // Adds a mention's activity item some time after its message was sent, as a busy cluster does.
  addLateMention(name: string, messageId: bigint): void {
    this.addItem(name, api.ActivityKind.MENTION, messageId);
    this.changed(this.account(name), api.PersonalChangeKind.LATE_ACTIVITY);
  }

  // An empty `body` retracts the message. A retracted message no longer quotes an earlier message, so it
  // loses its `replyTo`.
  edit(id: bigint, body: string): void {
    const message = this.find(id)!;
    const version = this.host.position() + 1n;
    message.body = body;
    Object.assign(message.details!, {
      version,
      retracted: body === '',
      editedAt: timestampFromMs(Date.now()),
    });
    if (body === '') delete message.details!.replyTo;
    for (const { details } of this.messages)
      if (details?.replyTo?.messageId === id) details.replyTo = quoteOf(message);
    this.mention(message, version);
    const change = body === '' ? api.MessageChange.RETRACTED : api.MessageChange.EDITED;
    const value = { message: clone(api.MessageSchema, message), change, actor: message.sender };
    this.host.emit(this.everyone, message.senderId, { case: 'messageChanged', value });
  }

  // Erases a message for everybody, as the expiry of a retention period does.
  erase(id: bigint): void {
    const [erased] = this.messages.splice(this.messages.indexOf(this.find(id)!), 1);
    const { conversationId, details } = erased!;
    const changedMessageIds = details?.threadId ? [details.threadId] : [];
    const value = { messageIds: [id], conversationId, changedMessageIds };
    this.host.emit(this.everyone, 0n, { case: 'deleted', value });
  }

  deleteRoom(roomId: bigint): void {
    this.rooms.splice(this.rooms.indexOf(this.room(roomId)), 1);
    const others = this.messages.filter((message) => message.roomId !== roomId);
    this.messages.splice(0, this.messages.length, ...others);
    const change = api.MemberChange.REMOVE;
    const value = { room: { id: roomId }, change, accountIds: this.everyone, roomDeleted: true };
    this.host.emit(this.everyone, 0n, { case: 'roomChanged', value });
  }

  find(id: bigint): api.Message | undefined {
    return this.messages.find((message) => message.id === id);
  }

  // ---- The API's methods, which take the caller and the request ----

  listRooms(me: Account, { hideThreadReplies }: api.ListRoomsRequest) {
    const { readUpTo, items, muted } = this.of(me);
    const rooms = this.rooms.map((room) => {
      const all = this.messages.filter(
        ({ roomId, details }) => roomId === room.id && !(hideThreadReplies && details?.threadOnly),
      );
      const position = readUpTo.get(room.id) ?? room.id;
      const seat = create(api.SeatSchema, {
        readUpTo: position,
        muted: muted.has(room.id),
        unreadCount: all.filter(({ id, senderId }) => id > position && senderId !== me.id).length,
        activityCount: items.filter((item) => item.unread && this.find(item.messageId)?.roomId === room.id)
          .length,
        ...(all.length > 0 && { lastMessage: quoteOf(all.at(-1)!) }),
      });
      return { ...room, seat };
    });
    return { rooms };
  }

  messagesFor({ conversationId, threadId, hideThreadReplies }: api.ListMessagesRequest): api.Message[] {
    return this.messages.filter(({ roomId, details }) =>
      threadId
        ? details?.threadId === threadId
        : roomId === conversationId && !(hideThreadReplies && details?.threadOnly),
    );
  }

  getMessage(_me: Account, { messageId }: api.GetMessageRequest) {
    return { message: this.find(messageId)! };
  }

  searchMessages(_me: Account, { query }: api.SearchMessagesRequest) {
    const quoteAt = (at: number) => this.messages[at] && quoteOf(this.messages[at]);
    const hits = this.messages.map((message, at) => ({
      message,
      before: quoteAt(at - 1),
      after: quoteAt(at + 1),
    }));
    return { hits: hits.filter(({ message }) => message.body.includes(query)).reverse() };
  }

  markRoomRead(me: Account, { roomId, upTo }: api.MarkRoomReadRequest) {
    const { readUpTo } = this.of(me);
    if (upTo > (readUpTo.get(roomId) ?? 0n)) readUpTo.set(roomId, upTo);
    return this.seatChanged(me, roomId);
  }

  muteRoom(me: Account, { roomId, muted }: Pick<api.MuteRoomRequest, 'roomId' | 'muted'>) {
    this.of(me).muted[muted ? 'add' : 'delete'](roomId);
    return this.seatChanged(me, roomId);
  }

  listActivity(me: Account, { unreadOnly, pageSize, pageToken }: api.ListActivityRequest) {
    const all = this.of(me)
      .items.filter(({ unread }) => unread || !unreadOnly)
      .sort((a, b) => Number(b.orderId - a.orderId));
    const end = Number(pageToken) + pageSize;
    const items = all.slice(Number(pageToken), end).map(({ kind, unread, orderId, messageId }) => ({
      kind,
      unread,
      orderId,
      message: this.find(messageId)!,
      unreadReplies: kind === api.ActivityKind.THREAD ? this.unreadReplies(me, messageId) : 0,
    }));
    return { items, nextPageToken: end < all.length ? String(end) : '' };
  }

  // Marks the items in `messageIds` as read, except those of threads. Also marks at most two of the items up
  // to `upTo`. With this low limit, a test needs only a few items to make the app repeat the call.
  markActivityRead(me: Account, { messageIds, upTo }: api.MarkActivityReadRequest) {
    const unread = this.of(me).items.filter((item) => item.unread);
    const older = unread.filter(({ orderId }) => orderId <= upTo);
    const named = unread.filter(
      (item) => item.kind !== api.ActivityKind.THREAD && messageIds.includes(item.messageId),
    );
    for (const item of [...older.slice(0, 2), ...named]) item.unread = false;
    return { ...this.changed(me, api.PersonalChangeKind.ACTIVITY_READ), more: older.length > 2 };
  }

  markUnread(me: Account, { messageId }: Pick<api.MarkUnreadRequest, 'messageId'>) {
    const { roomId, details } = this.find(messageId)!;
    const { readUpTo, items } = this.of(me);
    const threadId = details?.threadOnly ? details.threadId : 0n;
    const place = threadId || roomId;
    if ((readUpTo.get(place) ?? messageId) >= messageId) readUpTo.set(place, messageId - 1n);
    for (const item of items) if ([messageId, threadId].includes(item.messageId)) item.unread = true;
    return this.changed(me, api.PersonalChangeKind.MARKED_UNREAD, messageId, roomId);
  }

  getThread(me: Account, { threadId }: api.GetThreadRequest) {
    const readUpTo = this.of(me).readUpTo.get(threadId);
    return { message: this.find(threadId)!, following: readUpTo !== undefined, readUpTo: readUpTo ?? 0n };
  }

  followThread(me: Account, { threadId, remove }: api.FollowThreadRequest) {
    const personal = this.of(me);
    if (remove) personal.readUpTo.delete(threadId);
    else personal.readUpTo.set(threadId, this.host.position());
    personal.items = personal.items.filter(({ messageId }) => !remove || messageId !== threadId);
    return this.changed(me, api.PersonalChangeKind.THREAD, threadId);
  }

  markThreadRead(me: Account, { threadId, upTo }: api.MarkThreadReadRequest) {
    const { readUpTo, items } = this.of(me);
    readUpTo.set(threadId, upTo);
    for (const item of items)
      if (item.kind === api.ActivityKind.THREAD && item.messageId === threadId)
        item.unread = this.unreadReplies(me, threadId) > 0;
    return this.changed(me, api.PersonalChangeKind.THREAD, threadId);
  }

  getPreferences(me: Account) {
    const { quietHours, conversations, savedMessageIds } = this.of(me).preferences;
    return { ...(quietHours && { quietHours }), conversations, savedMessageIds };
  }

  setConversationPreference(
    me: Account,
    { conversationId, level, favorite }: api.SetConversationPreferenceRequest,
  ) {
    const { conversations } = this.of(me).preferences;
    if (!conversations.some((each) => each.conversationId === conversationId))
      conversations.push(create(api.ConversationPreferenceSchema, { conversationId }));
    const stored = conversations.find((each) => each.conversationId === conversationId)!;
    stored.level = level ?? stored.level;
    stored.favorite = favorite ?? stored.favorite;
    return this.changed(me, api.PersonalChangeKind.PREFERENCES);
  }

  setQuietHours(me: Account, { quietHours }: api.SetQuietHoursRequest) {
    Object.assign(this.of(me).preferences, { quietHours });
    return this.changed(me, api.PersonalChangeKind.PREFERENCES);
  }

  saveMessage(me: Account, { messageId, remove }: api.SaveMessageRequest) {
    const { preferences } = this.of(me);
    const others = preferences.savedMessageIds.filter((id) => id !== messageId);
    preferences.savedMessageIds = remove ? others : [messageId, ...others];
    return this.changed(me, api.PersonalChangeKind.SAVED, messageId);
  }

  listSavedMessages(me: Account) {
    return { messages: this.of(me).preferences.savedMessageIds.map((id) => this.find(id)!) };
  }

  account(account: Account | string): Account {
    return typeof account === 'string' ? this.host.people.find(({ name }) => name === account)! : account;
  }

  private get everyone(): bigint[] {
    return this.host.people.map(({ id }) => id);
  }

  private room(id: bigint): api.Room {
    return this.rooms.find((room) => room.id === id)!;
  }

  private changed(me: Account, kind: api.PersonalChangeKind, messageId = 0n, conversationId = 0n) {
    const value = { kind, messageId, conversationId };
    return { position: this.host.emit([me.id], me.id, { case: 'personalChange', value }) };
  }

  private seatChanged(me: Account, roomId: bigint) {
    const { readUpTo, muted } = this.of(me);
    const value = { roomId, readUpTo: readUpTo.get(roomId) ?? roomId, muted: muted.has(roomId) };
    return { position: this.host.emit([me.id], me.id, { case: 'seatChanged', value }) };
  }

  private unreadReplies(me: Account, threadId: bigint): number {
    const position = this.of(me).readUpTo.get(threadId) ?? 0n;
    return this.messages.filter(
      ({ id, senderId, details }) => details?.threadId === threadId && id > position && senderId !== me.id,
    ).length;
  }

  private addItem(name: string, kind: api.ActivityKind, messageId: bigint, orderId = messageId): void {
    const { items } = this.of(name);
    const isThread = (of: api.ActivityKind): boolean => of === api.ActivityKind.THREAD;
    const known = items.find(
      (item) => item.messageId === messageId && isThread(item.kind) === isThread(kind),
    );
    if (!known) items.push({ kind, messageId, unread: true, orderId });
    else if (isThread(kind)) Object.assign(known, { unread: true, orderId });
  }

  // Resolves the mentions in a message's current text, and adds or removes their items.
  private mention(message: api.Message, position: bigint): void {
    const details = message.details!;
    const others = this.host.people.filter(({ id }) => id !== message.senderId);
    details.mentionsAll = message.body.includes('@all');
    details.mentionedIds = others.filter(({ name }) => message.body.includes(`@${name}`)).map(({ id }) => id);
    for (const { id, name } of others) {
      const personal = this.of(name);
      if (details.mentionedIds.includes(id))
        this.addItem(name, api.ActivityKind.MENTION, message.id, position);
      else if (details.mentionsAll) this.addItem(name, api.ActivityKind.ALL, message.id, position);
      else personal.items = personal.items.filter(({ messageId }) => messageId !== message.id);
    }
  }

  private addReply(first: api.Message, reply: api.Message): void {
    const before = first.details!.thread;
    first.details!.thread = create(api.ThreadSchema, {
      replyCount: (before?.replyCount ?? 0) + 1,
      participantIds: [...new Set([...(before?.participantIds ?? []), reply.senderId])],
      lastReplyId: reply.id,
      lastReply: quoteOf(reply),
    });
    for (const { id, name } of this.host.people) {
      const { readUpTo } = this.of(name);
      const starts =
        id === reply.senderId ||
        reply.details!.mentionedIds.includes(id) ||
        (!before && id === first.senderId);
      if (starts && !readUpTo.has(first.id)) readUpTo.set(first.id, reply.id - 1n);
      if (readUpTo.has(first.id) && id !== reply.senderId)
        this.addItem(name, api.ActivityKind.THREAD, first.id, reply.id);
    }
  }
}
