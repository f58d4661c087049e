// Sends the user's read position in each room to the cluster. Each update is a replicated write, so only the
// first is sent promptly. Later ones are sent at most once every few seconds.
import { signal, type ReadonlySignal } from '@preact/signals';

import { pause, type FailoverCaller } from '../../api/failover_caller';
import { RoomService } from '../../gen/parley/v1/api_pb';
import { toEmptyOutcome } from '../common/outcomes';

const kBatchDelay_ms = 250;
const kWriteInterval_ms = 3_000;
const kNotAMemberReasons = ['NOT_IN_ROOM', 'ROOM_NOT_FOUND'];

export class RoomReadMarks {
  // The id of the last message seen, by room id.
  readonly seen = signal<ReadonlyMap<bigint, bigint>>(new Map());
  private readonly pendingRooms = new Set<bigint>();

  constructor(
    private readonly caller: FailoverCaller,
    private readonly mayWrite: ReadonlySignal<boolean>,
    private readonly lifetime: AbortSignal,
  ) {}

  add(roomId: bigint, upTo: bigint): void {
    if (upTo <= this.#upTo(roomId)) return;
    this.seen.value = new Map(this.seen.peek()).set(roomId, upTo);
    if (!this.pendingRooms.has(roomId)) void this.#sendMarks(roomId);
  }

  #upTo(roomId: bigint): bigint {
    return this.seen.peek().get(roomId) ?? 0n;
  }

  async #sendMarks(roomId: bigint): Promise<void> {
    this.pendingRooms.add(roomId);
    await pause(kBatchDelay_ms, this.lifetime);
    let sentUpTo = 0n;
    while (sentUpTo < this.#upTo(roomId) && !this.lifetime.aborted) {
      const upTo = this.#upTo(roomId);
      if (this.mayWrite.peek()) {
        const outcome = await toEmptyOutcome(
          this.caller.write(RoomService.method.markRoomRead, (requestId) => ({ roomId, upTo, requestId }), {
            signal: this.lifetime,
          }),
        );
        if (outcome.ok || kNotAMemberReasons.includes(outcome.reason)) sentUpTo = upTo;
      }
      await pause(kWriteInterval_ms, this.lifetime);
    }
    this.pendingRooms.delete(roomId);
  }
}
