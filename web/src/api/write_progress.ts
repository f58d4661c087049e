// Tracks the outcome of one write across its attempts, and decides whether to retry (rule 6). Once the
// outcome is unknown, only a response with a log position can settle it. A refusal without a position applies
// only to that one attempt.
import { Code } from '@connectrpc/connect';

import { isFinal, isRefused, isRetryable, serverTime_ms, type AttemptError } from './errors';

export type RetryDecision = 'again' | 'again_with_new_id' | 'stop';

export class WriteProgress {
  private idWasChanged = false;

  constructor(
    public isUnknown = false,
    private readonly mayChangeId = true,
  ) {}

  // `isAcceptedSoon` is true if the id was refused as too far ahead, but will become valid while an earlier
  // attempt with it may still be in flight.
  onError(error: AttemptError, isAcceptedSoon = false): RetryDecision {
    // Detects a new id from a clock that is days behind. Such an id was never executed: a node that might
    // have forwarded the write twice would not have reported a position.
    const wasTooOldWhenMade = error.info?.reason === 'REQUEST_ID_FORGOTTEN' && isFinal(error);
    if (wasTooOldWhenMade && !this.isUnknown && this.mayChangeId && !this.idWasChanged) {
      this.idWasChanged = true;
      return 'again_with_new_id';
    }
    if (isFinal(error) && isRefused(error)) this.isUnknown = false;
    else if (!isRefused(error)) this.isUnknown = true;

    const clockWasWrong = error.code === Code.FailedPrecondition && serverTime_ms(error) !== undefined;
    if (clockWasWrong) {
      // This attempt was not executed. A new id is safe only if no earlier attempt has taken effect or still
      // can.
      if (this.isUnknown && isAcceptedSoon) return 'again';
      if (this.isUnknown || !this.mayChangeId || this.idWasChanged) return 'stop';
      this.idWasChanged = true;
      return 'again_with_new_id';
    }
    if (isFinal(error)) return 'stop';
    // The user decides when to try a password again.
    if (error.info?.reason === 'TOO_MANY_GUESSES') return 'stop';
    if (isRetryable(error)) return 'again';
    return this.isUnknown ? 'again' : 'stop';
  }

  // Records that the id could not be replaced. Another tab has started sending with it, so the outcome is now
  // unknown.
  onIdKept(): void {
    this.idWasChanged = false;
    this.isUnknown = true;
  }
}
