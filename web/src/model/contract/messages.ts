// The interface through which the views show a conversation and send messages.
import type { ReadonlySignal, Signal } from '@preact/signals';
import type { Outcome } from './common';
import type { ShownFile, Tray } from './files';

// The delivery status of one of the user's own messages.
// - queued: it waits in the outbox, for a connection or for earlier messages.
// - sending: the first attempt is in flight.
// - retrying: an attempt got no response, so it is being retried with the same request id.
// - committed: a response or an event has confirmed it, so it is on a majority of the disks.
// - read: the recipient has read it.
// - failed: it was refused or given up, and `failure` holds the reason.
export type DeliveryStatus = 'queued' | 'sending' | 'retrying' | 'committed' | 'read' | 'failed';

// The beginning of a quoted message. `sender` is empty if that message no longer exists.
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
  readonly hasOnlyFiles?: boolean; // If true, `body` lists the file names.
  readonly edited?: boolean;
  readonly retracted?: boolean;
  readonly pinned?: boolean;
  readonly reactions?: readonly Reaction[];
  readonly mentions?: { readonly ids: readonly bigint[]; readonly all: boolean; readonly me: boolean };
}

// The unread messages that the user has not yet had on screen. `above` and `below` count the loaded ones
// before and after the message window.
export interface UnseenMessages {
  readonly above: number;
  readonly shown: ReadonlySet<string>; // The keys of those inside the message window.
  readonly below: number;
}

// One open conversation. It shows a window of at most 300 messages, oldest first, followed by its messages in
// the outbox.
export interface Timeline {
  // The key of its ConversationRow. It changes once, when the first message is committed.
  readonly key: ReadonlySignal<string>;
  readonly conversationId: ReadonlySignal<bigint | undefined>;
  readonly peer: ReadonlySignal<string>;
  readonly peerId: ReadonlySignal<bigint | undefined>;
  readonly peerGone: ReadonlySignal<boolean>;
  readonly messages: ReadonlySignal<readonly ShownMessage[]>; // When one end grows, the other end is trimmed.
  readonly hasOlder: ReadonlySignal<boolean>;
  readonly hasNewer: ReadonlySignal<boolean>; // True if the window ends before the newest message.
  readonly unseen: ReadonlySignal<UnseenMessages>;
  readonly newBelow: ReadonlySignal<number>; // Equal to unseen.below.
  readonly loading: ReadonlySignal<'older' | 'newer' | 'first' | null>;
  // Why the last load failed. The load is retried automatically.
  readonly error: ReadonlySignal<string | null>;
  // The key of the message above which the "New messages" divider is drawn. This is the first message that
  // was unread on opening, or at the last jumpToFirstUnread().
  readonly firstUnreadKey: ReadonlySignal<string | null>;
  loadOlder(): Promise<void>;
  loadNewer(): Promise<void>;
  jumpToNewest(): Promise<void>;
  jumpToFirstUnread(): Promise<void>; // Moves the window and the "New messages" divider to the first unseen message.
  // Moves the window to a message of any age. Call it only after the first load.
  jumpTo(id: bigint): Promise<Outcome>;
  // Sends `body`, untrimmed, with the tray's files, and clears the draft and the tray. Does nothing if both
  // are empty.
  send(body: string, replyTo?: QuotedMessage): void;
  retry(key: string): void; // Queues a failed message again, with the same request id.
  discard(key: string): void; // Removes a failed or queued message from the outbox.
  remove(keys: readonly string[]): Promise<Outcome>; // Deletes messages for this account only.
  // Reports messages that are visible in a focused window. They are marked as read in batches, unless that
  // setting is off.
  markSeen(ids: readonly bigint[]): void;
  markAllSeen(): void; // Treats all unseen messages as seen.
  readonly draft: Signal<string>; // Saved per conversation. It survives reloads and is shared between tabs.
  readonly tray: Tray;
  // A warning if the browser cannot save or update the outbox, for any conversation.
  readonly storageProblem: ReadonlySignal<string | null>;
  close(): void;
}

export const kMaxBodyBytes = 16_384;
export const kMaxShownMessages = 300;
