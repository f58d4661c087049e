// What may be done to a message. The cluster decides; this only keeps from offering what it would refuse.
import type { ShownMessage } from '../../model/contract';
import { kEditTime_ms, type Room } from '../../model/team';

export interface Rules {
  readonly inRoom: boolean;
  readonly isClosed: boolean;                    // an archived room, or a peer who is gone
  readonly moderates: boolean;
}

export function rulesOf(room: Room | undefined, peerGone: boolean): Rules {
  return { inRoom: room !== undefined, isClosed: room?.archived ?? peerGone, moderates: room?.owner ?? false };
}

export function powersOver(message: ShownMessage, rules: Rules, now: Date) {
  const answer = message.id !== undefined && !message.retracted && !rules.isClosed; // also: react and pin
  const edit = answer && message.mine && now.getTime() - Number(message.at) < kEditTime_ms;
  return { answer, edit, retract: edit || (answer && rules.moderates), hide: message.id !== undefined && !rules.inRoom };
}
