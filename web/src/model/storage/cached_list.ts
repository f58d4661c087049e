// Caches a protobuf message in the browser's IndexedDB (see store.ts), so that the web app can start while no
// node is reachable. A burst of changes results in a single write.
import {
  create,
  fromBinary,
  toBinary,
  type DescMessage,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';

import type { Store } from './store';

const kCacheDelay_ms = 300;

export class CachedList<D extends DescMessage> {
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;
  readonly #store: Store;
  readonly #name: string;
  readonly #schema: D;
  readonly #content: () => MessageInitShape<D>;

  constructor(store: Store, name: string, schema: D, content: () => MessageInitShape<D>) {
    this.#store = store;
    this.#name = name;
    this.#schema = schema;
    this.#content = content;
  }

  loadCached(): Promise<MessageShape<D> | undefined> {
    return this.#store
      .getCached(this.#name)
      .then((bytes) => bytes && fromBinary(this.#schema, bytes))
      .catch(() => undefined);
  }

  changed(): void {
    if (!this.#isClosed) this.#timer ??= setTimeout(() => this.#write(), kCacheDelay_ms);
  }

  // Flushes a pending write and ignores later changes, so that a response that arrives after logout is not
  // cached.
  close(): void {
    if (this.#timer !== undefined) this.#write();
    this.#isClosed = true;
  }

  #write(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#store
      .putCached(this.#name, toBinary(this.#schema, create(this.#schema, this.#content())))
      .catch(() => undefined);
  }
}
