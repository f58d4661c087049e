// Decides whether a node's response may replace a list in the web app, such as the list of conversations. A list is
// loaded from any node, and is then updated by events. The EventFeed delivers those events, and buffers the recent
// ones.
//
// The guard always accepts the first response, and a response whose cluster id differs from the previous response's. It
// accepts any other response only if that response, together with the buffered events after it, includes every change
// that the list already shows.
//
// After a rejection, the caller loads the list again. These retries end, because the guard accepts every complete
// response from an up-to-date node. A response is "complete" if the feed still has all events after the response's
// position, and the list can compute the effect of each of those events without another request.
import type { WatchResponse } from '../../gen/parley/v1/api_pb';
import type { LoadResult, ResponseSource } from '../common/cluster_reader';
import type { EventHistory } from './event_feed';

export class StaleResponseGuard {
  #clusterId: string | undefined; // The cluster whose log the positions below refer to.
  #loadedAt = 0n; // The position of the last accepted response.
  // The position up to which the list includes every change. This position starts at `#loadedAt`, and advances with
  // each event. After a gap in the events, it stays unchanged until the list is loaded again.
  #currentTo = 0n;
  #highestPage = 0n; // The highest position of any page that the list has shown.
  // The highest position of any page or confirmed write that the list has shown. The feed may not have delivered the
  // events up to this position yet.
  #highestPosition = 0n;
  readonly #feed: EventHistory;

  constructor(feed: EventHistory) {
    this.#feed = feed;
  }

  get hasLoaded(): boolean {
    return this.#clusterId !== undefined;
  }

  // Returns whether the response may replace the list. If so, the caller must replace the list, and apply the
  // buffered events that are newer than the response. Otherwise the caller must load the list again.
  accept(response: LoadResult & ResponseSource): boolean {
    if (this.isRollback(response)) return false;
    this.recordLoad(response);
    return true;
  }

  // Whether replacing the list with the response could undo a change that the list shows.
  isRollback({ position, clusterId, isComplete }: LoadResult & ResponseSource): boolean {
    if (!this.isSameCluster(clusterId)) return false;
    if (this.hasUndeliveredChangesAfter(position)) return true;
    if (isComplete) return false;
    // The response is incomplete, which means that the buffered events cannot bring it up to date. Such a
    // response counts as a rollback in three cases:
    // - The list already includes every change up to `position`.
    // - The list has shown a page that is at least as new as the response.
    // - The feed has delivered an event after `position`, but no longer buffers it. The list may show that
    //   event's change, and the response lacks it.
    // Otherwise the response is accepted, because it has changes that the list has missed.
    return (
      position <= this.#currentTo || position <= this.#highestPage || this.#feed.hasDiscardedSince(position)
    );
  }

  // Whether the list was loaded from this cluster. A cluster that was restored from a backup has a new id, and its
  // positions cannot be compared with the old ones.
  isSameCluster(clusterId: string): boolean {
    return clusterId === this.#clusterId;
  }

  // Records that a response has replaced the list.
  recordLoad({ position, clusterId }: ResponseSource): void {
    if (!this.isSameCluster(clusterId)) this.#highestPage = this.#highestPosition = 0n;
    this.#clusterId = clusterId;
    this.recordPage({ position, clusterId });
    this.#loadedAt = this.#currentTo = position;
    for (const event of this.#feed.since(position)) this.recordEvent(event);
  }

  // Records that a page was added to the list. The page may be newer than the rest of the list.
  recordPage({ position, clusterId }: ResponseSource): void {
    if (!this.isSameCluster(clusterId)) return;
    if (position > this.#highestPage) this.#highestPage = position;
    this.recordWrite(position);
  }

  // Must be called with every event that the feed delivers.
  recordEvent({ position }: WatchResponse): void {
    if (position > this.#currentTo && this.#feed.hasAllSince(this.#currentTo)) this.#currentTo = position;
  }

  // Records that the list shows the write at `position`, whose event may not have arrived yet.
  recordWrite(position: bigint): void {
    if (position > this.#highestPosition) this.#highestPosition = position;
  }

  // Whether the last accepted response already includes the event's effect. This happens when the stream lags
  // behind the node that served the response.
  isLate({ position }: WatchResponse): boolean {
    return position <= this.#loadedAt;
  }

  // Whether the list may show changes after `position` whose events have not arrived yet.
  hasUndeliveredChangesAfter(position: bigint): boolean {
    return position < this.#highestPosition && !this.#feed.hasReached(this.#highestPosition);
  }
}
