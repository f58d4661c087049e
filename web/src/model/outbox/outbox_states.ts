// The state machine of an outbox entry. All tabs share the saved entries, so each step runs in one transaction on the
// stored entry. The state 'sending' means that one tab is sending the entry, and that no earlier attempt with the
// current request id can have taken effect. The state 'asking' means that an earlier attempt may have taken effect. If
// a tab takes over an entry that another tab has started to send, it cannot know the outcome of the other tab's
// attempt. It therefore changes the state to 'asking' before it sends.
import { namesOf } from '../common/file_types';
import type { OutboxEntry } from '../storage/store';

type State = OutboxEntry['state'];

export type Step =
  | 'try' // Before an attempt, when no earlier attempt is known to have an unknown outcome.
  | 'ask' // Before a retry, when an earlier attempt may have taken effect.
  | 'join' // Before an attempt, when `isStartedElsewhere` is true for the entry.
  | 'lose' // An attempt ended with an unknown outcome.
  | 'give_back' // No attempt can have taken effect, and none is possible for now.
  | 'renew' // The entry gets a new request id. The old id was refused for its timestamp, and never executed.
  | 'fail' // The message was refused or given up, and is not retried automatically.
  | 'retry' // The user retries a failed message.
  | 'discard';

export const kTransitions: Readonly<Record<State, Readonly<Record<Step, State | 'gone'>>>> = {
  queued: {
    try: 'sending',
    ask: 'asking',
    join: 'asking',
    lose: 'asking',
    give_back: 'queued',
    renew: 'sending',
    fail: 'failed',
    retry: 'queued',
    discard: 'gone',
  },
  sending: {
    try: 'sending',
    ask: 'sending',
    join: 'asking',
    lose: 'asking',
    give_back: 'queued',
    renew: 'sending',
    fail: 'failed',
    retry: 'sending',
    discard: 'sending',
  },
  asking: {
    try: 'asking',
    ask: 'asking',
    join: 'asking',
    lose: 'asking',
    give_back: 'asking',
    renew: 'sending',
    fail: 'failed',
    retry: 'asking',
    discard: 'asking',
  },
  failed: {
    try: 'failed',
    ask: 'failed',
    join: 'failed',
    lose: 'failed',
    give_back: 'failed',
    renew: 'sending',
    fail: 'failed',
    retry: 'queued',
    discard: 'gone',
  },
};

// Whether another tab, or an earlier run of this tab's retry loop, has started sending the entry. `ownIds` holds the
// request ids with which the current run has started sending.
export const isStartedElsewhere = (entry: OutboxEntry, ownIds: ReadonlySet<string>): boolean =>
  (entry.state === 'sending' || entry.state === 'asking') && !ownIds.has(entry.requestId ?? '');

export const awaitsFiles = ({ state, files = [] }: OutboxEntry): boolean =>
  state === 'queued' && files.some((file) => !file.isWritten);

export const isSendable = (entry: OutboxEntry): boolean => entry.state !== 'failed' && !awaitsFiles(entry);

// Whether the entry is a reply that its conversation will not show.
export const isThreadOnly = ({ threadId, alsoToRoom }: OutboxEntry): boolean =>
  threadId !== undefined && !alsoToRoom;

// Returns the entry's text, or the names of its files if it has no text.
export const textOf = (entry: OutboxEntry | undefined): string | undefined =>
  entry && (entry.body || namesOf(entry.files));

// Returns the entry after `step`: the same object if nothing changes, or undefined if the entry is removed.
export function applyStep(step: Step, entry: OutboxEntry): OutboxEntry | undefined {
  const state = kTransitions[entry.state][step];
  if (state === 'gone') return undefined;
  if (state === entry.state) return entry;
  const { failure: _failure, canRetry: _canRetry, ...rest } = entry;
  return { ...rest, state };
}
