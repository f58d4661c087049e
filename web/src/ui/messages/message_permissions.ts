// Decides which actions to offer for a message. The cluster enforces the rules. This only hides the actions
// that it would refuse.
import type { ShownMessage } from '../../model/contract/messages';
import { kEditTime_ms, type Room } from '../../model/contract/team';

export interface Rules {
  readonly inRoom: boolean;
  readonly isClosed: boolean; // The room is archived, or the other account was deleted.
  readonly moderates: boolean;
}

export function rulesOf(room: Room | undefined, peerGone: boolean): Rules {
  return { inRoom: room !== undefined, isClosed: room?.archived ?? peerGone, moderates: room?.owner ?? false };
}

export function powersOver(message: ShownMessage, rules: Rules, now: Date) {
  // Also applies to reactions and pins.
  const answer = message.id !== undefined && !message.retracted && !rules.isClosed;
  const edit = answer && message.mine && now.getTime() - Number(message.at) < kEditTime_ms;
  return { answer, edit, retract: edit || (answer && rules.moderates), hide: message.id !== undefined && !rules.inRoom };
}
