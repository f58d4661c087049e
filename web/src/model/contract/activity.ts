// The interfaces through which the views use the user's activity, saved messages and notification
// preferences.
import type { ReadonlySignal } from '@preact/signals';

import type { ListPage, LiveHit, Outcome } from './common';
import type { ConversationRef, ShownMessage } from './messages';

// Why an activity item exists:
// - mention: a message mentions the user by name or with @here.
// - reply: a message quotes one of the user's messages.
// - all: a message mentions @all.
// - thread: the user follows a thread. One item stands for all of its replies.
export type ActivityKind = 'mention' | 'reply' | 'all' | 'thread';

// A message that is shown outside its conversation.
export interface ListedMessage {
  readonly message: ShownMessage;
  readonly peer: ConversationRef;
}

// One entry of the Activity list. If `kind` is 'thread', `message` is the thread's first message, and
// `message.thread` summarizes the replies.
export interface ActivityItem extends ListedMessage {
  readonly key: string;
  readonly kind: ActivityKind;
  readonly unread: boolean;
  readonly unreadReplies: number; // Only for a thread. Counting stops at 100.
}

// A thread in a direct conversation, with unread replies that the conversation itself does not show. `message`
// is the newest of those replies.
export interface DirectThread extends ListedMessage {
  readonly threadId: bigint;
  readonly unreadReplies: number;
}

// The user's activity items, newest first. The list stays current until it is closed.
export interface ActivityList {
  readonly items: ReadonlySignal<readonly ActivityItem[]>;
  readonly isLoaded: ReadonlySignal<boolean>;
  readonly hasMore: ReadonlySignal<boolean>;
  // Why the last load failed. The load is retried automatically if the cause is temporary.
  readonly error: ReadonlySignal<string | null>;
  loadMore(): Promise<void>;
  close(): void;
}

export interface Activity {
  // False while an unfinished upgrade keeps the cluster at a state format without activity. The cluster then
  // has no activity, threads, groups, saved messages or preferences, so the views should not offer them.
  readonly isAvailable: ReadonlySignal<boolean>;
  readonly unreadCount: ReadonlySignal<number>;
  // The threads with unread replies in direct conversations, newest first. They are not activity items.
  readonly directThreads: ReadonlySignal<readonly DirectThread[]>;
  list(unreadOnly: boolean): ActivityList;
  // Marks the item as read when the user presses its "Mark as read" button. An item whose message the user sees in a
  // conversation is marked through `Timeline.markSeen` instead.
  markRead(item: ActivityItem): Promise<Outcome>;
  markUnread(item: ActivityItem): Promise<Outcome>;
  markAllRead(): Promise<Outcome>;
  // Marks a conversation's messages and its activity items as read.
  markConversationRead(id: bigint, isRoom: boolean): Promise<Outcome>;
  // Returns the number of unread replies in a thread, or zero for a room's thread that the user does not
  // follow. Reactive: reads a signal.
  unreadReplies(threadId: bigint): number;
  // Returns how many of a direct conversation's unread messages are thread-only replies. Reactive.
  unreadInDirectThreads(conversationId: bigint | undefined): number;
}

export interface SavedMessages {
  // The ids of the saved messages. A view that shows the result of `list` should reload it when this set
  // changes.
  readonly ids: ReadonlySignal<ReadonlySet<bigint>>;
  set(messageId: bigint, isSaved: boolean): Promise<Outcome>;
  list(page: string): Promise<Outcome<ListPage<LiveHit<ListedMessage>>>>; // Most recently saved first.
}

// Which messages of a conversation cause a notification. Besides mentions, 'mentions' includes messages that
// quote the user's messages, and replies in threads that the user follows.
export type NotificationLevel = 'all' | 'mentions' | 'nothing';

// A daily period without notifications, in minutes from midnight. The period may span midnight.
export interface QuietHours {
  readonly startMinute: number;
  readonly endMinute: number;
  readonly timeZone: string; // An IANA name. If it is empty, the browser's local time applies.
}

// Changes the user's preferences. To read a conversation's level or favorite mark, use its ConversationRow.
export interface Preferences {
  readonly quietHours: ReadonlySignal<QuietHours | undefined>;
  setQuietHours(hours: QuietHours | undefined): Promise<Outcome>;
  setLevel(conversationId: bigint, level: NotificationLevel): Promise<Outcome>;
  setFavorite(conversationId: bigint, isFavorite: boolean): Promise<Outcome>;
}
