// Decides which actions to offer for a message. The cluster enforces the rules. This only hides the actions
// that it would refuse.
import type { ShownMessage } from '../../model/contract/messages';
import { kEditWindow_ms, type Room } from '../../model/contract/team';

export interface ConversationRules {
  readonly inRoom: boolean;
  readonly isClosed: boolean; // The room is archived, or the other account was deleted.
  readonly isModerator: boolean;
}

export function rulesOf(room: Room | undefined, peerGone: boolean): ConversationRules {
  return {
    inRoom: room !== undefined,
    isClosed: room?.archived ?? peerGone,
    isModerator: room?.owner ?? false,
  };
}

export function allowedActions(message: ShownMessage, rules: ConversationRules, now: Date) {
  // Also applies to reactions and pins.
  const reply = message.id !== undefined && !message.retracted && !rules.isClosed;
  const edit = reply && message.mine && now.getTime() - Number(message.at) < kEditWindow_ms;
  return {
    reply,
    edit,
    retract: edit || (reply && rules.isModerator),
    hide: message.id !== undefined && !rules.inRoom,
  };
}
