// Sends the chunks of all uploads. It sends one at a time on a slow connection, and several at once on a fast
// one.
import type { FailoverCaller, CallOptions } from '../../api/failover_caller';
import { FileService } from '../../gen/parley/v1/api_pb';
import { kChunk_bytes } from '../common/file_types';
import { ConcurrencyLimiter } from './concurrency_limiter';

const kMaxConcurrentChunks = 3;
const kFastChunk_ms = 1_500;

// The timeouts for uploading or downloading one chunk. The first attempt gets 15 s, which is enough for a
// slow connection: a chunk takes 9 s at 30 KB/s. A node allows at most 30 s for a request body, and the total
// of 45 s leaves those 30 s for a second attempt.
export const kChunkTimeouts: CallOptions = { attempt_ms: 15_000, timeout_ms: 45_000 };

export class ChunkUploader {
  readonly #limiter = new ConcurrencyLimiter(1);
  readonly #caller: FailoverCaller;

  constructor(caller: FailoverCaller) {
    this.#caller = caller;
  }

  // Uploads `blob` from byte `from` on. After an error, waits for the chunks in flight and then throws.
  async write(
    fileId: bigint,
    blob: Blob,
    from: number,
    signal: AbortSignal,
    onWritten: (bytes: number) => void,
  ): Promise<void> {
    const errors: unknown[] = [];
    let next = from;
    const work = async (): Promise<void> => {
      while (next < blob.size && errors.length === 0) {
        const offset = next;
        next += kChunk_bytes;
        const chunk = blob.slice(offset, next);
        await this.writeChunk({ fileId, offsetBytes: BigInt(offset) }, chunk, signal);
        onWritten(chunk.size);
      }
    };
    await Promise.all(
      Array.from({ length: kMaxConcurrentChunks }, () =>
        work().catch((error: unknown) => errors.push(error)),
      ),
    );
    if (errors.length > 0) throw errors[0];
  }

  writeChunk(
    target: { fileId: bigint; offsetBytes?: bigint; preview?: boolean },
    chunk: Blob,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#limiter.run(async () => {
      const data = new Uint8Array(await chunk.arrayBuffer());
      signal.throwIfAborted();
      const started_ms = Date.now();
      let { limit } = this.#limiter;
      try {
        // Writing a chunk is idempotent, so it is retried like a read.
        await this.#caller.read(
          FileService.method.writeFile,
          { ...target, data },
          { ...kChunkTimeouts, signal },
        );
        if (data.length === kChunk_bytes) limit = kMaxConcurrentChunks;
      } finally {
        // If this chunk was slow, send the following chunks one at a time. On a slow connection, parallel
        // chunks would only delay each other and the user's chat messages.
        this.#limiter.limit = Date.now() - started_ms < kFastChunk_ms ? limit : 1;
      }
    });
  }
}
