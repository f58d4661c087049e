// A list of the user's activity items that is loaded in pages, and loaded again when it changes.
import { batch, signal } from '@preact/signals';

import { CallError } from '../../api/errors';
import { pause } from '../../api/failover_caller';
import { ActivityService, type ActivityItem } from '../../gen/parley/v1/api_pb';
import {
  clusterIdOf,
  kMaxPosition,
  minPosition,
  positionAsOf,
  type ClusterReader,
} from '../common/cluster_reader';
import { errorMessage, isBeforeUpgrade } from '../common/outcomes';
import { Refetcher, type Fetched } from '../common/refetcher';

const kMaxPageSize = 500;
const kRetryDelay_ms = 1_500;

interface Loaded {
  readonly items: readonly ActivityItem[];
  readonly token: string; // The token of the next page.
}

export interface ActivityPagesContext {
  readonly reader: ClusterReader;
  readonly lifetime: AbortSignal;
  readonly unreadOnly: boolean;
  readonly pageSize: number; // If it is Infinity, all items are loaded.
}

export class ActivityPages {
  readonly loaded = signal<Loaded | undefined>(undefined);
  readonly error = signal<string | null>(null);
  readonly isAvailable = signal(true);
  readonly refetcher: Refetcher<Loaded>;
  position = 0n; // The log position of the loaded items.
  #wanted: number; // The number of items that a reload fetches.
  #loadingMore: Promise<void> | undefined;
  readonly #context: ActivityPagesContext;

  constructor(context: ActivityPagesContext) {
    this.#context = context;
    this.#wanted = context.pageSize;
    this.refetcher = new Refetcher({
      lifetime: context.lifetime,
      load: () => this.#load({ items: [], token: '' }),
      onLoaded: (loaded, position) => {
        this.position = position;
        batch(() => {
          this.loaded.value = loaded;
          this.error.value = null;
          this.isAvailable.value = true;
        });
      },
      onFailed: (error) => {
        this.error.value = errorMessage(error);
        if (isBeforeUpgrade(error)) this.isAvailable.value = false;
      },
    });
  }

  loadMore(): Promise<void> {
    return (this.#loadingMore ??= this.#loadMore().finally(() => {
      this.#loadingMore = undefined;
    }));
  }

  async #loadMore(): Promise<void> {
    const before = this.loaded.peek();
    if (!before?.token) return;
    this.#wanted = before.items.length + this.#context.pageSize;
    try {
      const { data, ...source } = await this.#load(before);
      // If a reload has finished meanwhile, discard this response. That reload has fetched the new page too.
      if (this.loaded.peek() !== before) return;
      if (this.refetcher.acceptPage(source)) {
        this.loaded.value = data;
        if (!this.refetcher.isCurrent(source.position)) void this.refetcher.request();
        return;
      }
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
    }
    // The call failed, or a lagging node answered it. Request a reload, which also fetches the new page.
    void this.refetcher.request();
    // Calls of loadMore() share this promise until it settles. The pause thus keeps a user who scrolls back and
    // forth from repeating the failed call in quick succession.
    await pause(kRetryDelay_ms, this.#context.lifetime);
  }

  // Fetches further pages and appends them to `start`, until it has `this.#wanted` items or the list ends.
  async #load(start: Loaded): Promise<Fetched<Loaded>> {
    const { reader, unreadOnly } = this.#context;
    let { items, token } = start;
    let position = kMaxPosition;
    let clusterId: string;
    do {
      const pageSize = Math.min(this.#wanted - items.length, kMaxPageSize);
      const page = await reader.read(ActivityService.method.listActivity, (stale) => ({
        unreadOnly,
        pageSize,
        pageToken: token,
        stale,
      }));
      items = [...items, ...page.items];
      token = page.nextPageToken;
      position = minPosition(position, positionAsOf(page.asOf));
      clusterId = clusterIdOf(page.asOf);
    } while (token !== '' && items.length < this.#wanted);
    return { data: { items, token }, position, clusterId };
  }
}
