// Converts the results and errors of calls into Outcomes, with error messages for the user.
import { CallError } from '../../api/errors';
import type { Outcome } from '../contract/common';

const kTryLater = 'Parley is temporarily unavailable. Try again in a moment.';
const kAfterUpgrade = 'This feature will be available once the server upgrade is complete.';
const kBusy = 'Parley is busy. Try again in a moment.';
// Maps the reason of an error to the message that the user sees. If a reason is not listed here, the node's
// own message is shown.
const kErrorMessages: Readonly<Record<string, string>> = {
  UNAVAILABLE: "Can't reach Parley. Check your connection and try again.",
  OVERLOADED: kBusy,
  TOO_MANY_PASSWORDS: kBusy,
  TOO_MANY_LOOKUPS: kBusy,
  OUT_OF_MEMORY: kBusy,
  NO_LEADER: kTryLater,
  NOT_FOUNDED: kTryLater,
  SHUTTING_DOWN: kTryLater,
  STATE_FAILED: kTryLater,
  STATE_UNREADABLE: kTryLater,
  DEADLINE_EXCEEDED: kTryLater,
  LEADER_LOST: kTryLater,
  GIVEN_UP: kTryLater,
  DISK_FULL: 'The servers are out of storage. You can still read messages, but nothing new can be saved.',
  NO_SUCH_METHOD: kAfterUpgrade,
  UPGRADE_UNFINISHED: kAfterUpgrade,
  FILE_NOT_FOUND: 'This file was deleted.',
  ACCOUNT_FULL: "You've reached your storage limit. You can delete files in Settings.",
  CLUSTER_FULL: 'This chat has reached its storage limit. An admin can raise it.',
  NO_ROOM_FOR_FILES: "The servers don't have enough free space for files. You can still send text.",
  ROOM_NOT_FOUND: "This room doesn't exist, or it's private and you aren't a member.",
  MESSAGE_NOT_FOUND: "This message was deleted, or it's in a conversation that you can't see.",
  ACCOUNT_NOT_FOUND: 'No user has this name.',
  RECIPIENT_NOT_FOUND: 'This account no longer exists. If it was renamed, send the message again.',
};

export const errorMessage = (error: { readonly reason: string; readonly message: string }): string =>
  kErrorMessages[error.reason] ?? error.message;

// Converts a CallError into a failed Outcome. Rethrows any other error.
export function toFailure(error: unknown): Outcome<never> {
  if (!(error instanceof CallError)) throw error;
  const field = error.info?.field ?? '';
  return {
    ok: false,
    unknown: error.kind === 'unknown',
    reason: error.reason,
    message:
      error.kind === 'unknown'
        ? "The server didn't confirm this, so it may or may not have worked. Check before trying again."
        : errorMessage(error),
    ...(field === '' ? {} : { field }),
  };
}

// Returns a failure that the web app itself has detected.
export const failure = (reason: string, message: string): Outcome<never> => ({
  ok: false,
  unknown: false,
  reason,
  message,
});

export const done: Outcome = { ok: true, value: undefined };

export const toOutcome = <A, T>(call: Promise<A>, convert: (response: A) => T): Promise<Outcome<T>> =>
  call.then((response) => ({ ok: true, value: convert(response) }), toFailure);
export const toEmptyOutcome = (call: Promise<unknown>): Promise<Outcome> => call.then(() => done, toFailure);

export const isBeforeUpgrade = (error: unknown): boolean =>
  error instanceof CallError && ['NO_SUCH_METHOD', 'UPGRADE_UNFINISHED'].includes(error.reason);
