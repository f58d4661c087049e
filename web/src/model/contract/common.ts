// The types and constants that all parts of the interface between the model and the views share.
import type { ReadonlySignal } from '@preact/signals';

import { kCallTimeout_ms } from '../../api/failover_caller';

// The time within which an action that makes one write normally has its outcome. It covers the timeouts of two API
// calls, because FailoverCaller.writeOnce() makes a read before its write.
export const kWriteActionTimeout_ms = 2 * kCallTimeout_ms;

// The result of a user action. On failure, `unknown` means that the action may still have taken effect.
// `reason` is the reason from ErrorInfo, or one that the web app sets, such as UNAVAILABLE or SIGNED_OUT.
// `message` is a sentence for the user, and `field` names the invalid input.
export type Outcome<T = undefined> =
  | { readonly ok: true; readonly value: T }
  | {
      readonly ok: false;
      readonly unknown: boolean;
      readonly reason: string;
      readonly message: string;
      readonly field?: string;
    };

export interface Person {
  readonly name: string;
  readonly id: bigint;
  readonly displayName?: string;
  readonly bot?: boolean;
}

export interface ListPage<T> {
  readonly items: readonly T[];
  readonly next?: string; // The token of the next page. Empty or absent on the last page.
  readonly warning?: string; // Explains to the user why the list may be incomplete.
}

// An entry of the search results, the pins, the saved messages or the shared files. The signal follows the edits and
// deletions of everything that the entry shows, and holds undefined once the entry no longer belongs in its list. A
// view must discard its entries and load them again when `Messages.listGeneration` changes.
export type LiveHit<T> = ReadonlySignal<T | undefined>;
