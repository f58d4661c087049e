// Decides which outbox entries upload their files now. The outbox passes in the entries that this tab may
// send. Among those, the scheduler picks each conversation's first entry with files left to upload. An entry
// stays `queued` during its upload, and other messages can overtake it.
import { signal } from '@preact/signals';

import { pause, type FailoverCaller } from '../../api/failover_caller';
import { CallError, isSessionEnd } from '../../api/errors';
import { totalBytes } from '../common/file_types';
import { errorMessage } from '../common/outcomes';
import type { TabGroup } from '../connection/leader_tab_election';
import { ChunkUploader } from '../files/chunk_uploader';
import { upload } from '../files/resumable_upload';
import { DatabaseError, ignoreDatabaseError } from '../storage/database';
import type { OutboxEntry, Store } from '../storage/store';
import { awaitsFiles } from './outbox_states';

const kRetryDelay_ms = 500;
const kProgressInterval_ms = 200;
const kRestartReasons = ['FILE_NOT_FOUND', 'REQUEST_ID_AHEAD', 'REQUEST_ID_FORGOTTEN'];

const isTemporary = (error: unknown): boolean =>
  error instanceof CallError &&
  (error.kind !== 'refused' || kRestartReasons.includes(error.reason) || isSessionEnd(error.attempt));

interface UploadContext {
  readonly store: Store;
  readonly caller: FailoverCaller;
  readonly tabs: TabGroup;
}

export class UploadScheduler {
  // For each message in the outbox, by its key, how many bytes of its files have been uploaded. The tab that
  // uploads reports its progress to the other tabs, so that every tab can show it.
  readonly sentBytes = signal<ReadonlyMap<string, number>>(new Map());
  readonly #running = new Map<string, AbortController>();
  readonly #uploader: ChunkUploader;
  readonly #context: UploadContext;
  readonly #onChanged: () => Promise<void>;

  constructor(context: UploadContext, onChanged: () => Promise<void>) {
    this.#context = context;
    this.#onChanged = onChanged;
    this.#uploader = new ChunkUploader(context.caller);
    context.tabs.listen((message) => {
      if (message.kind === 'upload') this.#setProgress(message.key, message.sentBytes);
    });
  }

  // Starts the uploads that are due among `entries`, and stops all others.
  schedule(entries: readonly OutboxEntry[]): void {
    const due = entries
      .filter(awaitsFiles)
      .filter((entry, _at, all) => entry === all.find(({ recipient }) => recipient === entry.recipient));
    for (const [key, stop] of this.#running) if (!due.some((entry) => entry.key === key)) stop.abort();
    for (const entry of due) if (!this.#running.has(entry.key)) void this.#run(entry);
  }

  async #run(entry: OutboxEntry): Promise<void> {
    const stop = new AbortController();
    this.#running.set(entry.key, stop);
    try {
      await this.#uploadAll(entry, stop.signal);
    } catch (error) {
      if (stop.signal.aborted || error instanceof DatabaseError || isTemporary(error))
        await pause(kRetryDelay_ms, stop.signal);
      else await this.#fail(entry, error).catch(ignoreDatabaseError);
    }
    this.#running.delete(entry.key);
    await this.#onChanged(); // Restarts the upload if it is unfinished.
  }

  async #uploadAll({ key, sequence, files = [] }: OutboxEntry, signal: AbortSignal): Promise<void> {
    const { store, caller, tabs } = this.#context;
    const attachments = await store.attachments(key);
    if (attachments.length !== files.length) throw new Error('the attachments are lost');
    let reported_ms = 0;
    for (const [index, attachment] of attachments.entries()) {
      await upload({
        caller,
        uploader: this.#uploader,
        attachment,
        signal,
        updateRecord: async (change) => {
          const { after } = await store.update(sequence, (stored) =>
            awaitsFiles(stored)
              ? {
                  ...stored,
                  files: (stored.files ?? []).map((file, at) => (at === index ? change(file) : file)),
                }
              : stored,
          );
          return after?.files?.[index];
        },
        onProgress: (bytes) => {
          if (bytes < attachment.data.size && Math.abs(Date.now() - reported_ms) < kProgressInterval_ms)
            return;
          reported_ms = Date.now();
          const sentBytes = totalBytes(files.slice(0, index)) + bytes;
          this.#setProgress(key, sentBytes);
          tabs.post({ kind: 'upload', key, sentBytes });
        },
      });
    }
  }

  async #fail({ sequence }: OutboxEntry, error: unknown): Promise<void> {
    const reasonText =
      error instanceof CallError
        ? errorMessage(error)
        : 'This file can no longer be read. Please attach it again.';
    const failure = `Not sent. ${reasonText}`;
    await this.#context.store.update(sequence, (stored) =>
      awaitsFiles(stored) ? { ...stored, state: 'failed', failure, canRetry: true } : stored,
    );
  }

  #setProgress(key: string, sentBytes: number): void {
    this.sentBytes.value = new Map(this.sentBytes.peek()).set(key, sentBytes);
  }
}
