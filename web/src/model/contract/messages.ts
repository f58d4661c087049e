// The interface through which the views show a conversation and send messages.
import type { ReadonlySignal, Signal } from '@preact/signals';
import type { Outcome } from './common';
import type { ShownFile, Tray } from './files';

// The delivery status of one of the user's own messages.
// - queued: it waits in the outbox, for a connection, for earlier messages or for its files to upload.
// - sending: it is being sent, and no earlier attempt can have taken effect.
// - retrying: the outcome of an attempt is unknown, so it is being retried with the same request id.
// - committed: a response or an event has confirmed it, so it is on a majority of the disks.
// - read: the recipient has read it.
// - failed: it was refused or given up, and `failure` holds the reason.
export type DeliveryStatus = 'queued' | 'sending' | 'retrying' | 'committed' | 'read' | 'failed';

// The beginning of a quoted message. `sender` is empty if that message no longer exists, or if the user
// cannot see it.
export interface QuotedMessage {
  readonly messageId: bigint;
  readonly sender: string;
  readonly senderId: bigint;
  readonly text: string;
}

export interface Reaction {
  readonly emoji: string;
  readonly count: number;
  readonly names: readonly string[]; // The first 20 users who reacted.
  readonly mine: boolean;
}

// Identifies a conversation. For a room, `name` is "#" followed by the room's name. For a direct
// conversation, it is the other account's name.
export interface ConversationRef {
  readonly name: string;
  readonly conversationId: bigint;
}

export interface ThreadSummary {
  readonly replyCount: number;
  readonly participantIds: readonly bigint[]; // The first five accounts that replied.
  readonly lastReplyId?: bigint;
  readonly lastReply?: QuotedMessage | undefined;
  readonly lastReplyAt?: Date | undefined;
}

// A message as the views show it, whether it is committed or still in the outbox. An unchanged message is
// always the same object, so a view can skip rendering it again.
export interface ShownMessage {
  // Stays the same from the outbox to the committed message, so that the list keeps the same DOM element.
  readonly key: string;
  readonly id?: bigint; // The log position. Absent until the message is committed.
  readonly requestId?: string;
  readonly mine: boolean;
  readonly senderId: bigint;
  readonly body: string;
  readonly at?: Date; // The cluster's timestamp. Absent until the message is committed.
  readonly status?: DeliveryStatus; // Only on the user's own messages.
  readonly unread: boolean; // Only true for received messages.
  readonly failure?: string; // Why sending failed, as a sentence for the user.
  readonly canRetry?: boolean; // Whether a failed message can be retried.
  readonly sender?: string; // Absent until the message is committed.
  readonly replyTo?: QuotedMessage | undefined;
  readonly files?: readonly ShownFile[];
  // True if the message has files but no caption. `body` then lists the file names, or is empty.
  readonly hasOnlyFiles?: boolean;
  readonly edited?: boolean;
  readonly retracted?: boolean;
  readonly pinned?: boolean;
  readonly reactions?: readonly Reaction[];
  readonly mentions?: {
    readonly ids: readonly bigint[];
    readonly all: boolean;
    readonly here?: boolean;
    readonly me: boolean;
  };
  readonly unreadActivity?: boolean; // The message has an unread activity item, even if `unread` is false.
  // For a reply in a thread, the id of the thread's first message. In the thread's own timeline, `replyTo` is
  // omitted if it refers to the first message, so that no quote is shown.
  readonly threadId?: bigint;
  // The reply is not shown in the conversation itself, so a jump to the reply must open its thread.
  readonly threadOnly?: boolean;
  readonly thread?: ThreadSummary; // Present if the message starts a thread that has replies.
}

// A notice that accounts joined a room. It belongs after the messages whose id is below `position`.
export interface JoinNotice {
  readonly position: bigint;
  readonly at: Date | undefined;
  readonly accountIds: readonly bigint[]; // The first five accounts that joined.
  readonly count: number;
}

// A message that has an unread activity item. `threadId` is present if the message is a thread-only reply,
// which is not shown in the conversation itself.
export interface UnreadMention {
  readonly messageId: bigint;
  readonly threadId?: bigint;
}

// A scroll position: the top of a message is `offset_px` below the top of the list.
export interface ScrollAnchor {
  readonly messageId: bigint;
  readonly offset_px: number;
}

export interface EditInProgress {
  readonly messageId: bigint;
  readonly text: string;
}

export const kJumpSuperseded = 'JUMP_SUPERSEDED';

export interface JumpOptions {
  // True if the user chose the message in Activity, in a notification or with the "Next mention" button. The
  // message's activity item then becomes read once the message is on screen, although the jump pauses
  // reading.
  readonly isActivity?: boolean;
}

export interface OpenOptions extends JumpOptions {
  readonly at?: bigint; // Opens the timeline at this message, with the same effects as `jumpTo`.
  readonly isPreview?: boolean; // For a public room that the user has not joined. The timeline is read-only.
}

// Where the view scrolls to after the first load. With 'default', that is `firstUnreadKey` if there is one,
// and otherwise the newest message. The kind is also 'default' if `OpenOptions.at` names a message that
// cannot be shown, and `problem` then explains why.
export type StartPosition =
  | { readonly kind: 'message'; readonly messageId: bigint }
  | { readonly kind: 'anchor'; readonly anchor: ScrollAnchor }
  | { readonly kind: 'default'; readonly problem?: string };

// The unread messages that the user has not yet had on screen. `above` and `below` count those that are
// loaded, but lie before or after the range that the timeline shows.
export interface UnseenMessages {
  readonly above: number;
  readonly shown: ReadonlySet<string>; // The keys of the unseen messages that the timeline shows.
  readonly below: number;
}

// One open conversation. It shows a window of at most 300 messages, oldest first. If the window reaches the
// newest message, the conversation's messages in the outbox come last.
export interface Timeline {
  // The key of this conversation's ConversationRow. For a new direct conversation it changes once, when the first
  // message is committed and the conversation gets its id.
  readonly key: ReadonlySignal<string>;
  readonly conversationId: ReadonlySignal<bigint | undefined>;
  readonly peer: ReadonlySignal<string>;
  readonly peerId: ReadonlySignal<bigint | undefined>;
  readonly peerGone: ReadonlySignal<boolean>;
  // The shown messages. Their number is limited, so loading more at one end of the list drops some at the other end.
  readonly messages: ReadonlySignal<readonly ShownMessage[]>;
  readonly threadId: bigint | undefined; // Defined if this is a ThreadTimeline.
  readonly isPreview: boolean;
  readonly start: ReadonlySignal<StartPosition | undefined>; // Set once, together with the first loaded messages.
  // The join notices within the range of `messages`, oldest first.
  readonly joins: ReadonlySignal<readonly JoinNotice[]>;
  readonly hasOlder: ReadonlySignal<boolean>;
  readonly hasNewer: ReadonlySignal<boolean>; // True if the window ends before the newest message.
  readonly unseen: ReadonlySignal<UnseenMessages>;
  readonly newBelow: ReadonlySignal<number>; // Equal to unseen.below.
  readonly loading: ReadonlySignal<'older' | 'newer' | 'first' | null>;
  // Why the last load failed. A first load or a reload is retried automatically, unless it was refused.
  readonly error: ReadonlySignal<string | null>;
  // The key of the message above which the "New messages" divider is drawn. This is the first message that
  // was unread on opening, until jumpToFirstUnread() or markUnread() moves the divider.
  readonly firstUnreadKey: ReadonlySignal<string | null>;
  // Returns the current state of a message that `messages` has contained, even if the message has since moved out of
  // the shown range. Returns undefined if the message is no longer loaded, which normally means that it was deleted.
  latestCopy(message: ShownMessage): ShownMessage | undefined;
  // Loads the messages again. A preview needs this, because the cluster sends a room's events only to its members.
  refresh(): Promise<void>;
  loadOlder(): Promise<void>;
  loadNewer(): Promise<void>;
  jumpToNewest(): Promise<void>;
  // Moves the window and the "New messages" divider to the first unseen message. Returns false, and changes nothing,
  // if the unread messages could not be loaded.
  jumpToFirstUnread(): Promise<boolean>;
  // Moves the window to a message of any age, and pauses reading. Call it only after the first load. Fails with
  // the reason kJumpSuperseded if the window is moved elsewhere before the message has been loaded.
  jumpTo(id: bigint, options?: JumpOptions): Promise<Outcome>;
  // Like `jumpTo`, but goes to the first message at or after `time`. If there is no such message, it goes to
  // the last message. Returns the id of the chosen message.
  jumpToDate(time: Date): Promise<Outcome<bigint>>;
  // The room's messages that mention or quote the user and have an unread activity item, oldest first. A
  // thread's timeline lists only those in the thread.
  readonly unreadMentions: ReadonlySignal<readonly UnreadMention[]>;
  // While reading is paused, `markSeen` marks nothing as read, except as `JumpOptions.isActivity` describes.
  // A jump pauses reading until `resumeReading`. `markUnread` pauses it until the timeline closes or
  // `markAllSeen` is called.
  readonly isReadingPaused: ReadonlySignal<boolean>;
  // Ends the pause in reading that a jump began. Call it when the user scrolls, but not when the app scrolls
  // the list, and then call `markSeen` again. `jumpToNewest`, `jumpToFirstUnread` and `send` end that pause
  // too.
  resumeReading(): void;
  markUnread(id: bigint): Promise<Outcome>; // Also moves the "New messages" divider to that message.
  // Sends `body`, untrimmed, with the tray's files, and clears the draft, the reply target and the tray. Does
  // nothing if there is neither text nor a file.
  send(body: string, replyTo?: QuotedMessage): void;
  retry(key: string): void; // Queues a failed message again, with the same request id.
  discard(key: string): void; // Removes a failed or queued message from the outbox.
  remove(keys: readonly string[]): Promise<Outcome>; // Deletes messages for this account only.
  // Call it with the messages that are on screen while the browser window has the focus. Pass only the
  // messages that have `unread` or `unreadActivity` set. They are marked as read in batches, unless the
  // setting "Mark messages as read" is off or reading is paused (see `isReadingPaused`).
  markSeen(ids: readonly bigint[]): void;
  // Ends any pause in reading, and treats all unseen messages as seen. They are marked as read unless the
  // setting "Mark messages as read" is off. Their activity items stay unread.
  markAllSeen(): void;
  readonly draft: Signal<string>; // Saved per conversation or thread. It survives reloads, and tabs share it.
  // `replyTarget` and `editing` are saved per conversation or thread, and survive reloads.
  readonly replyTarget: Signal<QuotedMessage | null>;
  readonly editing: Signal<EditInProgress | null>;
  // Saves the scroll position at which the conversation next opens in this tab. If the view is at the bottom,
  // pass undefined to clear the position. While reading is paused and messages are unread, this method clears
  // the position whatever `anchor` is. Otherwise the conversation would reopen at that position with reading
  // no longer paused, and the unread messages above the position would be marked as read. The method is
  // cheap, and may be called after `close`.
  saveScrollAnchor(anchor: ScrollAnchor | undefined): void;
  readonly typing: ReadonlySignal<readonly bigint[]>; // The ids of the other accounts that are typing here.
  reportTyping(): void; // Call it at every keystroke. The model throttles the reports.
  readonly tray: Tray;
  // A warning if the browser cannot save or update the outbox, for any conversation.
  readonly storageProblem: ReadonlySignal<string | null>;
  close(): void;
}

// One open thread, with its own draft and tray. `messages` holds the replies, preceded by the first message
// once `hasOlder` is false.
export interface ThreadTimeline extends Timeline {
  readonly threadId: bigint;
  // The thread's first message, or undefined while it loads. If the room hides its past and the user can see
  // only replies, this is a placeholder without a sender or a text. In any other case in which the user cannot
  // see the message, this is undefined. For a thread in a room, `Timeline.error` then holds the reason.
  readonly firstMessage: ReadonlySignal<ShownMessage | undefined>;
  // False for a thread in a direct conversation. Such a thread cannot be followed.
  readonly isInRoom: boolean;
  readonly isFollowing: ReadonlySignal<boolean>;
  setFollowing(isFollowing: boolean): Promise<Outcome>;
  readonly alsoToRoom: Signal<boolean>; // Whether the next reply is also sent to the room. `send` resets it.
}

export const kMaxBodyBytes = 16_384;
export const kMaxShownMessages = 300;
