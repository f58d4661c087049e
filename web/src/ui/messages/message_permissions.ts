// Decides which actions to offer for a message. The cluster enforces the rules. This only hides the actions
// that it would refuse.
import type { ShownMessage } from '../../model/contract/messages';
import { kEditWindow_ms, type Room } from '../../model/contract/team';

export interface ConversationRules {
  readonly inRoom: boolean;
  readonly isClosed: boolean; // The room is archived or only previewed, or the other account was deleted.
  readonly isModerator: boolean;
  // Whether threads, saving and marking as unread are available. They need a membership, and a cluster whose
  // upgrade has finished.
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

// In a room that hides its past, a newer member sees a placeholder instead of an older thread's first message.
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
    // A direct message is unread only for its recipient.
    markUnread: isCommitted && rules.hasActivity && (rules.inRoom || !message.mine),
  };
}
