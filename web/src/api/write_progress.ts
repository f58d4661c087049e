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

  // Records a failed attempt, and returns whether to stop, to retry, or to retry with a new request id.
  // `isAcceptedSoon` is true if the id was refused as too far ahead, but will become valid while an earlier
  // attempt with it may still be in flight.
  onError(error: AttemptError, isAcceptedSoon = false): RetryDecision {
    // If this machine's clock is days behind, even a new request id is refused as forgotten. Replacing that
    // id is safe if the refusal has a log position and no earlier attempt has an unknown outcome: a node
    // reports no position if it may have forwarded the write twice, so the write was never executed.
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
