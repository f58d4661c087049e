// Loads the parts of the web app that the first view does not need.
import { signal } from '@preact/signals';

export interface OnDemand<T> {
  // Undefined until the part has loaded. Reading `value` starts the download. A view that reads `value`
  // renders again when the part has loaded.
  readonly value: T | undefined;
  readonly hasFailed: boolean; // Reactive. True once all attempts have failed, until a later one succeeds.
  peek(): T | undefined; // Starts no download.
  load(): Promise<T | undefined>; // Returns undefined if all attempts fail.
}

const kRetryDelays_ms = [300, 1_000, 2_000];
const kPreloadAfter_ms = 3_000;

const parts: OnDemand<unknown>[] = [];

async function withRetries<T>(download: () => Promise<T>): Promise<T> {
  for (const delay_ms of kRetryDelays_ms) {
    try {
      return await download();
    } catch {
      await new Promise((resolve) => setTimeout(resolve, delay_ms));
    }
  }
  return download();
}

// Wraps a part of the app that `download` fetches when it is first needed. Call this once for each part, at the top
// level of a module.
export function onDemand<T>(download: () => Promise<T>): OnDemand<T> {
  const loaded = signal<T | undefined>(undefined);
  const failed = signal(false);
  let pending: Promise<T | undefined> | undefined;
  const load = (): Promise<T | undefined> =>
    (pending ??= withRetries(download).then(
      (part) => {
        loaded.value = part;
        failed.value = false;
        return part;
      },
      () => {
        pending = undefined;
        failed.value = true;
        return undefined;
      },
    ));
  const part = {
    get value() {
      void load();
      return loaded.value;
    },
    get hasFailed() {
      return failed.value;
    },
    peek: () => loaded.peek(),
    load,
  };
  parts.push(part);
  return part;
}

// The content security policy allows scripts only from the node that served the page, so no part can be
// downloaded once that node has failed. The service worker normally caches all parts in advance. If there is
// no service worker, as on plain HTTP, this function loads all parts shortly after the first view. It sets a
// timer for that, and returns a function that cancels the timer.
export function preloadWithoutServiceWorker(): () => void {
  const loadAll = async (): Promise<void> => {
    // A part may add further parts to the list as it loads.
    for (const part of parts) await part.load();
  };
  const timer = setTimeout(() => {
    if (!('serviceWorker' in navigator && navigator.serviceWorker.controller)) void loadAll();
  }, kPreloadAfter_ms);
  return () => clearTimeout(timer);
}
