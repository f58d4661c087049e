// Marks direct messages as read once the user has seen them. The ids are sent in batches, and a failed batch
// is retried.
import { effect, type ReadonlySignal } from '@preact/signals';

import { pause, type FailoverCaller } from '../../api/failover_caller';
import { CallError } from '../../api/errors';
import { MessageService } from '../../gen/parley/v1/api_pb';

const kBatchDelay_ms = 250;
const kRetryDelay_ms = 2_000;
const kMaxIds = 1_000;

export class ReadMarks {
  private readonly seen = new Set<bigint>();
  private readonly lifetime = new AbortController();
  private timer: ReturnType<typeof setTimeout> | undefined;
  private isSending = false;
  private readonly stopWatching: () => void;

  constructor(
    private readonly caller: FailoverCaller,
    readonly isEnabled: ReadonlySignal<boolean>,
    private readonly mayWrite: ReadonlySignal<boolean>,
    private readonly onMarked: (ids: readonly bigint[]) => void,
  ) {
    this.stopWatching = effect(() => {
      if (!isEnabled.value) this.seen.clear();
      else if (mayWrite.value && this.seen.size > 0) this.#scheduleSend(kBatchDelay_ms);
    });
  }

  add(ids: readonly bigint[]): void {
    if (!this.isEnabled.peek()) return;
    for (const id of ids) this.seen.add(id);
    if (this.seen.size > 0) this.#scheduleSend(kBatchDelay_ms);
  }

  // Calls `more` until it returns undefined, and marks all ids that it returns. This continues after the user
  // leaves the conversation, and retries unless a call is refused.
  async addAll(more: () => Promise<readonly bigint[] | undefined>): Promise<void> {
    while (!this.lifetime.signal.aborted) {
      try {
        const ids = await more();
        if (!ids) return;
        this.add(ids);
      } catch (error) {
        if (!(error instanceof CallError)) throw error;
        if (error.kind === 'refused') return;
        await pause(kRetryDelay_ms, this.lifetime.signal);
      }
    }
  }

  // Drops ids whose messages are about to be deleted.
  forget(ids: readonly bigint[]): void {
    for (const id of ids) this.seen.delete(id);
  }

  close(): void {
    this.lifetime.abort();
    this.stopWatching();
    clearTimeout(this.timer);
  }

  #scheduleSend(wait_ms: number): void {
    this.timer ??= setTimeout(() => {
      this.timer = undefined;
      void this.#send();
    }, wait_ms);
  }

  async #send(): Promise<void> {
    if (this.isSending || this.lifetime.signal.aborted || !this.mayWrite.peek()) return;
    this.isSending = true;
    const messageIds = [...this.seen].slice(0, kMaxIds);
    try {
      if (messageIds.length > 0) {
        await this.caller.write(MessageService.method.markRead, (requestId) => ({ messageIds, requestId }), {
          signal: this.lifetime.signal,
        });
        this.onMarked(messageIds);
      }
      for (const id of messageIds) this.seen.delete(id);
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      // If none of the messages exists any more, drop the ids. After any other error, a retry is harmless.
      if (error.kind === 'refused' && error.reason === 'MESSAGES_NOT_FOUND')
        for (const id of messageIds) this.seen.delete(id);
    } finally {
      this.isSending = false;
    }
    if (this.seen.size > 0) this.#scheduleSend(kRetryDelay_ms);
  }
}
