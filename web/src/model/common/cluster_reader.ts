// ClusterReader makes read calls to the cluster. It tries a linearizable read first, and falls back to a
// stale read if no node can serve the first read. While the cluster is known to be read-only, it makes only
// the stale read.
import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import type { FailoverCaller, CallOptions } from '../../api/failover_caller';
import { CallError } from '../../api/errors';
import type { AsOf } from '../../gen/parley/v1/api_pb';

const kLinearizableTimeout_ms = 4_000;
const kStaleTimeout_ms = 4_000;
const kMaxPageSize = 500;

export const kMaxPosition = 2n ** 64n; // Greater than any log position.

export class ClusterReader {
  readonly #caller: FailoverCaller;
  readonly #isReadOnly: () => boolean;

  constructor(caller: FailoverCaller, isReadOnly: () => boolean) {
    this.#caller = caller;
    this.#isReadOnly = isReadOnly;
  }

  async read<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: (stale: boolean) => MessageInitShape<I>,
    options: CallOptions = {},
  ): Promise<MessageShape<O>> {
    const { token } = this.#caller;
    if (!this.#isReadOnly()) {
      try {
        return await this.#caller.read(method, request(false), {
          timeout_ms: kLinearizableTimeout_ms,
          token,
          ...options,
        });
      } catch (error) {
        if (!(error instanceof CallError) || error.kind !== 'unavailable') throw error;
      }
    }
    return this.#caller.read(method, request(true), { timeout_ms: kStaleTimeout_ms, token, ...options });
  }

  // Reads all pages of a list.
  async readAllPages<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
  ): Promise<MessageShape<O>[]> {
    const pages: MessageShape<O>[] = [];
    let pageToken = '';
    do {
      const page = await this.read(method, (stale) => ({
        ...request,
        pageSize: kMaxPageSize,
        pageToken,
        stale,
      }));
      pages.push(page);
      pageToken = (page as { nextPageToken?: string }).nextPageToken ?? '';
    } while (pageToken !== '');
    return pages;
  }
}

// The result of loading a list. If `isComplete` is false, the list must be loaded again: either some events
// after `position` were missing or could not be applied, or the response was discarded as outdated.
export interface LoadResult {
  readonly position: bigint;
  readonly isComplete: boolean;
}

// The cluster that served a response, and the position in its log up to which the response is current.
export interface ResponseSource {
  readonly clusterId: string;
  readonly position: bigint;
}

// Returns the smaller position. The pages of a list may come from different nodes, so the list is only as
// current as its oldest page.
export const minPosition = (one: bigint | undefined, other: bigint): bigint =>
  one === undefined || other < one ? other : one;

export const positionAsOf = (asOf: AsOf | undefined): bigint => asOf?.position ?? 0n;

export const clusterIdOf = (asOf: AsOf | undefined): string => asOf?.clusterId ?? '';

export const dateOf = (
  time: { readonly seconds: bigint; readonly nanos: number } | undefined,
): Date | undefined =>
  time ? new Date(Number(time.seconds) * 1000 + Math.floor(time.nanos / 1e6)) : undefined;
