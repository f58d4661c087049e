// Marks direct messages, or activity items, as read once the user has seen them. The ids are sent in batches,
// and a failed batch is retried.
import { effect, type ReadonlySignal } from '@preact/signals';

import { pause } from '../../api/failover_caller';
import { CallError } from '../../api/errors';

const kBatchDelay_ms = 250;
const kRetryDelay_ms = 2_000;

export interface ReadMarksContext {
  readonly write: (messageIds: bigint[]) => Promise<unknown>;
  readonly maxIds: number; // The most ids that one write may have.
  readonly isEnabled: ReadonlySignal<boolean>;
  readonly mayWrite: ReadonlySignal<boolean>;
}

export class ReadMarks {
  readonly isEnabled: ReadonlySignal<boolean>;
  // The ids of the messages that the user has seen, until the cluster confirms that they are marked as read.
  readonly #seen = new Set<bigint>();
  readonly #inFlight = new Map<bigint, Promise<void>>(); // The write that carries each id.
  readonly #lifetime = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #stopWatching: () => void;
  readonly #context: ReadMarksContext;

  constructor(context: ReadMarksContext) {
    this.#context = context;
    this.isEnabled = context.isEnabled;
    this.#stopWatching = effect(() => {
      if (!context.isEnabled.value) this.#seen.clear();
      else if (context.mayWrite.value && this.#seen.size > 0) this.#scheduleSend(kBatchDelay_ms);
    });
  }

  get isPending(): boolean {
    return this.#seen.size > 0;
  }

  isWaiting(id: bigint): boolean {
    return this.#seen.has(id);
  }

  add(ids: readonly bigint[]): void {
    if (!this.isEnabled.peek()) return;
    for (const id of ids) this.#seen.add(id);
    if (this.#seen.size > 0) this.#scheduleSend(kBatchDelay_ms);
  }

  // Marks many ids as read. The function `more` fetches the next ids from the cluster, and returns undefined
  // when none are left. A failed fetch is retried, unless the cluster refused it. The loop continues even if
  // the user closes the conversation, because this object belongs to the whole account.
  async addAll(more: () => Promise<readonly bigint[] | undefined>): Promise<void> {
    while (!this.#lifetime.signal.aborted) {
      try {
        const ids = await more();
        if (!ids) return;
        this.add(ids);
      } catch (error) {
        if (!(error instanceof CallError)) throw error;
        if (error.kind === 'refused') return;
        await pause(kRetryDelay_ms, this.#lifetime.signal);
      }
    }
  }

  // Removes these message ids from the read marks that are waiting to be sent, for example because the messages are
  // about to be deleted or have been marked as unread.
  forget(ids: readonly bigint[]): void {
    for (const id of ids) this.#seen.delete(id);
  }

  // Sends a batch now, if writes are possible or `evenIfReadOnly` is set. Resolves when all writes in flight
  // have ended.
  async flush({ evenIfReadOnly = false } = {}): Promise<void> {
    const messageIds = [...this.#seen].filter((id) => !this.#inFlight.has(id)).slice(0, this.#context.maxIds);
    const mayWrite = evenIfReadOnly || this.#context.mayWrite.peek();
    if (messageIds.length > 0 && !this.#lifetime.signal.aborted && mayWrite) {
      const writing = this.#send(messageIds);
      for (const id of messageIds) this.#inFlight.set(id, writing);
    }
    await Promise.all(new Set(this.#inFlight.values()));
  }

  close(): void {
    this.#lifetime.abort();
    this.#stopWatching();
    clearTimeout(this.#timer);
  }

  #scheduleSend(wait_ms: number): void {
    if (this.#lifetime.signal.aborted) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      if (this.#inFlight.size === 0) void this.flush();
    }, wait_ms);
  }

  async #send(messageIds: bigint[]): Promise<void> {
    let isDone = true;
    try {
      await this.#context.write(messageIds);
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      // If none of the messages exists any more, drop the ids. After any other error, a retry is harmless.
      isDone = error.kind === 'refused' && error.reason === 'MESSAGES_NOT_FOUND';
    } finally {
      for (const id of messageIds) this.#inFlight.delete(id);
    }
    if (isDone) this.forget(messageIds);
    if (this.#seen.size > 0) this.#scheduleSend(isDone ? kBatchDelay_ms : kRetryDelay_ms);
  }
}
