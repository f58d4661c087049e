// Sends the user's read position in each room to the cluster. Each update is a replicated write, so only the
// first is sent promptly. Later ones are sent at most once every few seconds.
import { signal, type ReadonlySignal } from '@preact/signals';

import { RoomService } from '../../gen/parley/v1/api_pb';
import { pause, type Caller } from '../../api/caller';
import { finished } from '../common/outcomes';

const kGather_ms = 250;
const kBetween_ms = 3_000;
const kNoSeat = ['NOT_IN_ROOM', 'ROOM_NOT_FOUND'];

export class RoomMarks {
  // The id of the last message seen, by room id.
  readonly seen = signal<ReadonlyMap<bigint, bigint>>(new Map());
  private readonly untold = new Set<bigint>();

  constructor(
    private readonly caller: Caller,
    private readonly mayWrite: ReadonlySignal<boolean>,
    private readonly over: AbortSignal,
  ) {}

  add(roomId: bigint, upTo: bigint): void {
    if (upTo <= this.upTo(roomId)) return;
    this.seen.value = new Map(this.seen.peek()).set(roomId, upTo);
    if (!this.untold.has(roomId)) void this.tell(roomId);
  }

  private upTo(roomId: bigint): bigint {
    return this.seen.peek().get(roomId) ?? 0n;
  }

  private async tell(roomId: bigint): Promise<void> {
    this.untold.add(roomId);
    await pause(kGather_ms, this.over);
    let told = 0n;
    while (told < this.upTo(roomId) && !this.over.aborted) {
      const upTo = this.upTo(roomId);
      if (this.mayWrite.peek()) {
        const outcome = await finished(this.caller.write(RoomService.method.markRoomRead, (requestId) => ({ roomId, upTo, requestId }), { signal: this.over }));
        if (outcome.ok || kNoSeat.includes(outcome.reason)) told = upTo;
      }
      await pause(kBetween_ms, this.over);
    }
    this.untold.delete(roomId);
  }
}
