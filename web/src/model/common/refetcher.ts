// Reloads data whose changes cannot be computed from events. Loads run one at a time, and several calls to
// request() in quick succession cause only one load. A load is repeated if its result is outdated, or if the
// cluster was unavailable. If the cluster refuses a load, the load is repeated only if the reason is an
// unfinished upgrade.
import { CallError } from '../../api/errors';
import { pause } from '../../api/failover_caller';
import type { ResponseSource } from './cluster_reader';
import { isBeforeUpgrade } from './outcomes';

const kBatchDelay_ms = 30;
const kMinInterval_ms = 250;
const kRetryDelay_ms = 2_000;
const kUpgradeCheckInterval_ms = 30_000;

export interface Fetched<T> extends ResponseSource {
  readonly data: T;
}

export interface RefetcherContext<T> {
  readonly lifetime: AbortSignal;
  readonly load: () => Promise<Fetched<T>>;
  // Returns whether to use a response. After a rejection, the data is loaded again. By default, a response is
  // rejected only if it is older than the last one that was used. If events also update the data, supply your
  // own `accept`, because a response that passes the default check can still be older than an applied event.
  readonly accept?: (source: ResponseSource) => boolean;
  readonly onLoaded: (data: T, position: bigint) => void;
  readonly onFailed?: (error: CallError) => void;
}

export class Refetcher<T> {
  #notBefore = 0n; // The log position of the last known change. Responses from before it are outdated.
  #lastUsed: ResponseSource | undefined;
  #waiting: (() => void)[] = [];
  #isRunning = false;
  #retryPause: AbortController | undefined;
  readonly #context: RefetcherContext<T>;

  constructor(context: RefetcherContext<T>) {
    this.#context = context;
    context.lifetime.addEventListener('abort', () => this.#retryPause?.abort());
  }

  // Whether a response from `position` includes all known changes.
  isCurrent(position: bigint): boolean {
    return position >= this.#notBefore;
  }

  // Keeps reloading in the background until the data includes the change at `position`. The returned promise
  // does not wait that long: it resolves after the next load, even if that load fails.
  request(position = 0n): Promise<void> {
    if (position > this.#notBefore) this.#notBefore = position;
    if (this.#context.lifetime.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#retryPause?.abort();
      if (!this.#isRunning) void this.#run();
    });
  }

  // Like `request`, but `position` may be lower than in earlier calls. This is needed after missed events,
  // because the cluster may have been restored from a backup, and its log positions can then be lower than before.
  restart(position: bigint): Promise<void> {
    this.#notBefore = position;
    return this.request();
  }

  // Returns false if an additional page was read at an earlier log position than the loaded data. Otherwise records
  // the page's position, so that responses from earlier positions are rejected from now on.
  acceptPage(source: ResponseSource): boolean {
    if (this.#isOlder(source)) return false;
    this.#lastUsed = source;
    return true;
  }

  async #run(): Promise<void> {
    const { lifetime } = this.#context;
    this.#isRunning = true;
    if (this.#lastUsed) await pause(kBatchDelay_ms, lifetime);
    while (!lifetime.aborted) {
      const served = this.#waiting.splice(0);
      const retry_ms = await this.#load();
      for (const resolve of served) resolve();
      await pause(kMinInterval_ms, lifetime);
      if (this.#waiting.length > 0) continue;
      if (retry_ms === undefined || lifetime.aborted) break;
      this.#retryPause = new AbortController();
      await pause(retry_ms, this.#retryPause.signal);
    }
    for (const resolve of this.#waiting.splice(0)) resolve();
    this.#isRunning = false;
  }

  // Whether a response is older than the loaded data. Positions from different clusters cannot be compared.
  #isOlder({ clusterId, position }: ResponseSource): boolean {
    return clusterId === this.#lastUsed?.clusterId && position < this.#lastUsed.position;
  }

  // Loads the data once. Returns how long to wait before loading again, or undefined if no further load is
  // needed.
  async #load(): Promise<number | undefined> {
    try {
      const { data, ...source } = await this.#context.load();
      if (this.#context.lifetime.aborted) return undefined;
      if (!(this.#context.accept?.(source) ?? !this.#isOlder(source))) return kRetryDelay_ms;
      this.#lastUsed = source;
      this.#context.onLoaded(data, source.position);
      return this.isCurrent(source.position) ? undefined : kRetryDelay_ms;
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      this.#context.onFailed?.(error);
      if (isBeforeUpgrade(error)) return kUpgradeCheckInterval_ms;
      return error.kind === 'refused' ? undefined : kRetryDelay_ms;
    }
  }
}
