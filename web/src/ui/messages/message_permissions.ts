// Decides which actions to offer for a message. The cluster enforces the rules. This file only hides the
// actions that would fail or be pointless.
import type { ShownMessage } from '../../model/contract/messages';
import { kEditWindow_ms, type Room } from '../../model/contract/team';

export interface ConversationRules {
  readonly inRoom: boolean;
  readonly isClosed: boolean; // The room is archived or only previewed, or the other account was deleted.
  readonly isModerator: boolean;
  // Whether threads, saving and marking as unread are available. They are not while the user only previews a
  // room, or while an unfinished upgrade keeps the cluster at a state format that lacks these features.
  readonly hasActivity: boolean;
  readonly threadId?: bigint; // Present if the list shows a thread.
  readonly isPreview?: boolean;
}

export function rulesOf(room: Room | undefined, peerGone: boolean, hasActivity: boolean): ConversationRules {
  return {
    inRoom: room !== undefined,
    isClosed: room?.archived ?? peerGone,
    isModerator: room?.owner ?? false,
    hasActivity,
  };
}

// Whether this is the placeholder, without a sender, that stands for a thread's first message. A member sees
// it in a room that hides its past, if the thread began before the member joined.
export const isHiddenFirstMessage = ({ senderId, thread }: ShownMessage): boolean =>
  senderId === 0n && thread !== undefined;

export const kHiddenFirstMessage = 'The first message was sent before you joined.';

export function allowedActions(message: ShownMessage, rules: ConversationRules, now: Date) {
  const isCommitted = message.id !== undefined;
  // Whether the user may reply to the message. The same condition allows reacting to it and pinning it.
  const reply = isCommitted && !message.retracted && !rules.isClosed;
  const edit = reply && message.mine && now.getTime() - Number(message.at) < kEditWindow_ms;
  return {
    reply,
    edit,
    retract: edit || (reply && rules.isModerator),
    hide: isCommitted && !rules.inRoom,
    thread: reply && rules.hasActivity && rules.threadId === undefined,
    save: isCommitted && rules.hasActivity,
    // In a direct conversation, only the recipient of a message has an unread state for it, so users cannot
    // mark their own messages as unread.
    markUnread: isCommitted && rules.hasActivity && (rules.inRoom || !message.mine),
  };
}
