// Caches pictures as blob: URLs. A picture is loaded once for all views that show it. Unused pictures are
// kept up to a total size.
import { pause } from '../../api/caller';
import { CallError } from '../../api/errors';

const kMostUnused_bytes = 32_000_000;
// The minimum size counted per picture, which also limits the number of pictures.
const kLeast_bytes = 16_000;
const kAgain_ms = 2_000;

type Show = (url: string | null) => void;
type Load = (signal: AbortSignal) => Promise<Blob>;

interface Held {
  readonly views: Set<Show>;
  readonly stop: AbortController;
  url?: string | null;
  bytes: number;
}

export class PictureCache {
  private readonly held = new Map<string, Held>(); // Least recently used first.

  use(key: string, load: Load, show: Show): () => void {
    const known = this.held.get(key);
    const held: Held = known ?? { views: new Set(), stop: new AbortController(), bytes: 0 };
    this.held.set(key, held);
    held.views.add(show);
    if (!known) void this.fill(held, load);
    else if (held.url !== undefined) show(held.url);
    return () => {
      held.views.delete(show);
      if (held.views.size > 0 || !this.held.delete(key)) return;
      held.stop.abort();
      if (held.url) this.held.set(key, held);
      this.trim();
    };
  }

  close(): void {
    for (const [key, held] of this.held) this.drop(key, held);
  }

  private async fill(held: Held, load: Load): Promise<void> {
    const { signal } = held.stop;
    while (held.url === undefined && !signal.aborted) {
      try {
        const blob = await load(signal);
        signal.throwIfAborted();
        held.url = URL.createObjectURL(blob);
        held.bytes = Math.max(blob.size, kLeast_bytes);
      } catch (error) {
        if (error instanceof CallError && error.kind === 'unavailable') await pause(kAgain_ms, signal);
        else held.url = null;
      }
    }
    for (const show of held.views) show(held.url ?? null);
  }

  private trim(): void {
    let unused = 0;
    for (const [key, held] of [...this.held].reverse()) {
      if (held.views.size === 0 && (unused += held.bytes) > kMostUnused_bytes) this.drop(key, held);
    }
  }

  private drop(key: string, { stop, url }: Held): void {
    stop.abort();
    if (url) URL.revokeObjectURL(url);
    this.held.delete(key);
  }
}
