// Converts the results and errors of calls into Outcomes, with error messages for the user.
import { CallError } from '../../api/errors';
import type { Outcome } from '../contract/common';


const kTryLater = "This can't be done right now. Try again in a moment.";
const kAfterUpgrade = 'This works once the upgrade of Parley is finished.';
const kBusy = 'Parley is busy. Try again in a moment.';
// The messages that the user sees for error reasons. For other reasons, the node's own message is shown.
const kPlain: Readonly<Record<string, string>> = {
  UNAVAILABLE: "Parley can't be reached. Check your connection, then try again.",
  OVERLOADED: kBusy, TOO_MANY_PASSWORDS: kBusy, TOO_MANY_LOOKUPS: kBusy, OUT_OF_MEMORY: kBusy,
  NO_LEADER: kTryLater, NOT_FOUNDED: kTryLater, SHUTTING_DOWN: kTryLater, STATE_FAILED: kTryLater, STATE_UNREADABLE: kTryLater,
  DEADLINE_EXCEEDED: kTryLater, LEADER_LOST: kTryLater, GIVEN_UP: kTryLater,
  DISK_FULL: "There is no room for anything new right now. What is here can be read.",
  NO_SUCH_METHOD: kAfterUpgrade, UPGRADE_UNFINISHED: kAfterUpgrade,
  FILE_NOT_FOUND: 'This file was deleted.',
  ACCOUNT_FULL: 'Your space for files is used up. You can delete some in Settings.',
  CLUSTER_FULL: "This chat's space for files is used up. An admin can raise the limit.",
  NO_ROOM_FOR_FILES: 'The servers have no room for files right now. Text can still be sent.',
  ROOM_NOT_FOUND: 'There is no such room, or it is private and you are not in it.',
  ACCOUNT_NOT_FOUND: 'Nobody here has this name.',
  RECIPIENT_NOT_FOUND: 'This person has no account any more.',
};

export const plainWords = (error: { readonly reason: string; readonly message: string }): string => kPlain[error.reason] ?? error.message;

// Converts a CallError into a failed Outcome. Rethrows any other error.
export function failure(error: unknown): Outcome<never> {
  if (!(error instanceof CallError)) throw error;
  const field = error.info?.field ?? '';
  return {
    ok: false,
    unknown: error.kind === 'unknown',
    reason: error.reason,
    message: error.kind === 'unknown' ? 'No answer came. This may have worked or not: look before you try again.' : plainWords(error),
    ...(field === '' ? {} : { field }),
  };
}

export const done: Outcome = { ok: true, value: undefined };

export const answered = <A, T>(call: Promise<A>, shown: (answer: A) => T): Promise<Outcome<T>> => call.then((answer) => ({ ok: true, value: shown(answer) }), failure);
export const finished = (call: Promise<unknown>): Promise<Outcome> => call.then(() => done, failure);

export const isBeforeUpgrade = (error: unknown): boolean => error instanceof CallError && ['NO_SUCH_METHOD', 'UPGRADE_UNFINISHED'].includes(error.reason);
