// Tracks the outcome of one write across its attempts, and decides whether to retry (docs/protocol.md,
// rule 6). Once the outcome is unknown, only a response with a log position can settle it, because such a
// response is final: every retry with the same request id would get it too. A refusal without a position says
// only that the refused attempt had no effect. An earlier attempt may still have succeeded.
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
  // `isAcceptedSoon` is true if the request id was refused because its timestamp is too far in the future, but will
  // become valid so soon that an earlier attempt with that id may still be in flight and succeed.
  onError(error: AttemptError, isAcceptedSoon = false): RetryDecision {
    // If this machine's clock is days behind, even a new request id is refused as forgotten. Replacing that id is safe
    // only if the write was never executed. That is certain if both of these hold:
    // - No earlier attempt has an unknown outcome.
    // - The refusal has a log position. A node omits the position if it may have forwarded the write twice, because the
    //   first copy may then have been executed.
    const wasTooOldWhenMade = error.info?.reason === 'REQUEST_ID_FORGOTTEN' && isFinal(error);
    if (wasTooOldWhenMade && !this.isUnknown && this.mayChangeId && !this.idWasChanged) {
      this.idWasChanged = true;
      return 'again_with_new_id';
    }
    if (isFinal(error) && isRefused(error)) this.isUnknown = false;
    else if (!isRefused(error)) this.isUnknown = true;

    const clockWasWrong = error.code === Code.FailedPrecondition && serverTime_ms(error) !== undefined;
    if (clockWasWrong) {
      // This attempt was not executed. A new id is safe only if no earlier attempt has taken effect, and none
      // can take effect later.
      if (this.isUnknown && isAcceptedSoon) return 'again';
      if (this.isUnknown || !this.mayChangeId || this.idWasChanged) return 'stop';
      this.idWasChanged = true;
      return 'again_with_new_id';
    }
    if (isFinal(error)) return 'stop';
    // The user decides when to try a password again. Automatic retries of a wrong password would count towards
    // the login rate limit, and could lock the user out.
    if (error.info?.reason === 'WRONG_PASSWORD' || error.info?.reason === 'TOO_MANY_GUESSES') return 'stop';
    if (isRetryable(error)) return 'again';
    return this.isUnknown ? 'again' : 'stop';
  }

  // Records that the request id could not be replaced by a new one, because another attempt with the old id
  // may still succeed, for example an attempt that another tab has started. The write's outcome is therefore
  // unknown.
  onIdKept(): void {
    this.idWasChanged = false;
    this.isUnknown = true;
  }
}
