// What becomes of an entry of the outbox, which all tabs share: one step at a time, each in one transaction on what is stored.
// "sending" is said by one tab alone, of a request_id that nobody else has begun with; whoever joins says "asking" first.
import { namesOf } from './files/facts';
import type { OutboxEntry } from './store';

type State = OutboxEntry['state'];

export type Step =
  | 'try' // about to be sent; as far as this tab knows it cannot have happened
  | 'ask' // about to be sent again; it may have happened
  | 'join' // about to be sent, and another tab has begun with it
  | 'lose' // an attempt ended, and nobody knows how
  | 'give_back' // an attempt was refused, and there is none for now
  | 'renew' // it gets another request_id, since it was never executed under this one
  | 'fail' // refused for good, or given up
  | 'retry' // as if it had never failed
  | 'discard';

export const kNext: Readonly<Record<State, Readonly<Record<Step, State | 'gone'>>>> = {
  queued: { try: 'sending', ask: 'asking', join: 'asking', lose: 'asking', give_back: 'queued', renew: 'sending', fail: 'failed', retry: 'queued', discard: 'gone' },
  sending: { try: 'sending', ask: 'sending', join: 'asking', lose: 'asking', give_back: 'queued', renew: 'sending', fail: 'failed', retry: 'sending', discard: 'sending' },
  asking: { try: 'asking', ask: 'asking', join: 'asking', lose: 'asking', give_back: 'asking', renew: 'sending', fail: 'failed', retry: 'asking', discard: 'asking' },
  failed: { try: 'failed', ask: 'failed', join: 'failed', lose: 'failed', give_back: 'failed', renew: 'sending', fail: 'failed', retry: 'queued', discard: 'gone' },
};

// `own`: the request_ids under which this tab has begun.
export const isBegunElsewhere = (entry: OutboxEntry, own: ReadonlySet<string>): boolean =>
  (entry.state === 'sending' || entry.state === 'asking') && !own.has(entry.requestId ?? '');

export const awaitsFiles = ({ state, files = [] }: OutboxEntry): boolean => state === 'queued' && files.some((file) => !file.isWritten);

export const isSendable = (entry: OutboxEntry): boolean => entry.state !== 'failed' && !awaitsFiles(entry);

// As its readers will get it.
export const textOf = (entry: OutboxEntry | undefined): string | undefined => entry && (entry.body || namesOf(entry.files));

// The same entry where nothing changes, undefined where it goes.
export function take(step: Step, entry: OutboxEntry): OutboxEntry | undefined {
  const state = kNext[entry.state][step];
  if (state === 'gone') return undefined;
  if (state === entry.state) return entry;
  const { failure: _failure, canRetry: _canRetry, ...rest } = entry;
  return { ...rest, state };
}
