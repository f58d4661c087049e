// Caches pictures as blob: URLs. A picture is loaded once for all views that show it. Unused pictures are
// kept up to a total size.
import { pause } from '../../api/failover_caller';
import { CallError } from '../../api/errors';

const kMaxUnused_bytes = 32_000_000;
// Each picture counts as at least this size towards kMaxUnused_bytes, so that the number of cached pictures
// is limited too.
const kMinEntry_bytes = 16_000;
const kRetryDelay_ms = 2_000;

type Show = (url: string | null) => void;
type Load = (signal: AbortSignal) => Promise<Blob>;

interface CacheEntry {
  readonly views: Set<Show>;
  readonly stop: AbortController;
  url?: string | null;
  bytes: number;
}

export class PictureCache {
  readonly #entries = new Map<string, CacheEntry>(); // Least recently used first.

  use(key: string, load: Load, show: Show): () => void {
    const known = this.#entries.get(key);
    const entry: CacheEntry = known ?? { views: new Set(), stop: new AbortController(), bytes: 0 };
    this.#entries.set(key, entry);
    entry.views.add(show);
    if (!known) void this.#fill(entry, load);
    else if (entry.url !== undefined) show(entry.url);
    return () => {
      entry.views.delete(show);
      if (entry.views.size > 0 || !this.#entries.delete(key)) return;
      entry.stop.abort();
      if (entry.url) this.#entries.set(key, entry);
      this.#trim();
    };
  }

  close(): void {
    for (const [key, entry] of this.#entries) this.#drop(key, entry);
  }

  async #fill(entries: CacheEntry, load: Load): Promise<void> {
    const { signal } = entries.stop;
    while (entries.url === undefined && !signal.aborted) {
      try {
        const blob = await load(signal);
        signal.throwIfAborted();
        entries.url = URL.createObjectURL(blob);
        entries.bytes = Math.max(blob.size, kMinEntry_bytes);
      } catch (error) {
        if (error instanceof CallError && error.kind === 'unavailable') await pause(kRetryDelay_ms, signal);
        else entries.url = null;
      }
    }
    for (const show of entries.views) show(entries.url ?? null);
  }

  #trim(): void {
    let unused = 0;
    for (const [key, entry] of [...this.#entries].reverse()) {
      if (entry.views.size === 0 && (unused += entry.bytes) > kMaxUnused_bytes) this.#drop(key, entry);
    }
  }

  #drop(key: string, { stop, url }: CacheEntry): void {
    stop.abort();
    if (url) URL.revokeObjectURL(url);
    this.#entries.delete(key);
  }
}
