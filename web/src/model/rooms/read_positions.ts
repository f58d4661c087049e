// Sends the user's read positions in rooms, or in threads, to the cluster. Each update is a replicated write,
// which is too costly to make for every message that the user sees. So only the first update after a quiet
// period is sent promptly. Further updates are sent at most once every few seconds, and when the user leaves
// the conversation or the tab.
import { signal, type ReadonlySignal } from '@preact/signals';

import { pause } from '../../api/failover_caller';
import { toEmptyOutcome } from '../common/outcomes';

const kBatchDelay_ms = 250;
const kWriteInterval_ms = 3_000;
const kFinalReasons = ['NOT_IN_ROOM', 'ROOM_NOT_FOUND', 'MESSAGE_NOT_FOUND'];

export class ReadPositions {
  // The id of the last message seen, by the id of the room or thread.
  readonly seen = signal<ReadonlyMap<bigint, bigint>>(new Map());
  readonly #unconfirmed = new Set<bigint>();
  readonly #scheduled = new Set<bigint>();
  readonly #inFlight = new Map<bigint, { readonly upTo: bigint; readonly done: Promise<unknown> }>();
  readonly #write: (id: bigint, upTo: bigint) => Promise<unknown>;
  readonly #mayWrite: ReadonlySignal<boolean>;
  readonly #lifetime: AbortSignal;

  constructor(
    write: (id: bigint, upTo: bigint) => Promise<unknown>,
    mayWrite: ReadonlySignal<boolean>,
    lifetime: AbortSignal,
  ) {
    this.#write = write;
    this.#mayWrite = mayWrite;
    this.#lifetime = lifetime;
  }

  get isPending(): boolean {
    return this.#unconfirmed.size > 0;
  }

  add(id: bigint, upTo: bigint): void {
    if (upTo <= this.#upTo(id)) return;
    this.#unconfirmed.add(id);
    this.seen.value = new Map(this.seen.peek()).set(id, upTo);
    if (!this.#scheduled.has(id)) void this.#sendUntilConfirmed(id);
  }

  // Sends the waiting positions now, if writes are possible or `evenIfReadOnly` is set. Resolves when all
  // writes in flight have ended.
  async flush({ evenIfReadOnly = false } = {}): Promise<void> {
    if (evenIfReadOnly || this.#mayWrite.peek())
      await Promise.all([...this.#unconfirmed].map((id) => this.#send(id)));
    await Promise.all([...this.#inFlight.values()].map(({ done }) => done));
  }

  // Drops this tab's read position for the room or thread `id`, even if the cluster has not confirmed it.
  // Called when a message there may have been marked as unread.
  forget(id: bigint): void {
    this.#unconfirmed.delete(id);
    if (this.seen.peek().has(id)) this.#keepOnly((other) => other !== id);
  }

  // Drops this tab's read positions that the cluster has confirmed. Called if marking a message as unread may
  // have moved one of them back, but the tab does not know which one, for example after it has missed events.
  forgetConfirmed(): void {
    this.#keepOnly((id) => this.#unconfirmed.has(id));
  }

  #keepOnly(isKept: (id: bigint) => boolean): void {
    this.seen.value = new Map([...this.seen.peek()].filter(([id]) => isKept(id)));
  }

  #upTo(id: bigint): bigint {
    return this.seen.peek().get(id) ?? 0n;
  }

  async #sendUntilConfirmed(id: bigint): Promise<void> {
    this.#scheduled.add(id);
    await pause(kBatchDelay_ms, this.#lifetime);
    while (this.#unconfirmed.has(id) && !this.#lifetime.aborted) {
      if (this.#mayWrite.peek()) await this.#send(id);
      await pause(kWriteInterval_ms, this.#lifetime);
    }
    this.#scheduled.delete(id);
  }

  async #send(id: bigint): Promise<void> {
    const upTo = this.#upTo(id);
    const earlier = this.#inFlight.get(id);
    if (earlier?.upTo === upTo || this.#lifetime.aborted) return;
    const writing = toEmptyOutcome(this.#write(id, upTo)).then((outcome) => {
      if ((outcome.ok || kFinalReasons.includes(outcome.reason)) && upTo === this.#upTo(id))
        this.#unconfirmed.delete(id);
    });
    const done = Promise.all([earlier?.done, writing]);
    this.#inFlight.set(id, { upTo, done });
    await done;
    if (this.#inFlight.get(id)?.done === done) this.#inFlight.delete(id);
  }
}
