// Classifies the error of a failed attempt: whether the node responded, and whether a write may have taken
// effect.
import { Code, ConnectError } from '@connectrpc/connect';

import { ErrorInfoSchema, Outcome, type ErrorInfo } from '../gen/parley/v1/api_pb';

// - refused: the call had no effect.
// - unknown: the write may have taken effect. A retry with the same request id finds out.
// - unavailable: no node could serve the read.
export type CallErrorKind = 'refused' | 'unknown' | 'unavailable';

export class CallError extends Error {
  constructor(
    readonly kind: CallErrorKind,
    readonly reason: string,
    message: string,
    readonly attempt: AttemptError,
  ) {
    super(message);
  }

  get info(): ErrorInfo | undefined {
    return this.attempt.info;
  }
}

// The error of one attempt at one node. `info` is absent if the error came from the network or a proxy and
// not from a Parley node.
export interface AttemptError {
  readonly code: Code;
  readonly message: string;
  readonly info?: ErrorInfo;
}

export function toAttemptError(error: unknown): AttemptError {
  const connect = ConnectError.from(error);
  const [info] = connect.findDetails(ErrorInfoSchema);
  return { code: connect.code, message: connect.rawMessage, ...(info ? { info } : {}) };
}

// Whether a retry with the same request id would get the same error. The server marks such an error by giving
// it the log position of the entry that was refused.
export const isFinal = (error: AttemptError): boolean =>
  error.info !== undefined && error.info.position !== 0n;

export const isRefused = (error: AttemptError): boolean => error.info?.outcome === Outcome.REFUSED;

export function serverTime_ms(error: AttemptError): number | undefined {
  const time = error.info?.serverTime;
  return time ? Number(time.seconds) * 1000 + Math.floor(time.nanos / 1e6) : undefined;
}

// Whether a retry, at another node or at a later time, could get a different result.
export function isRetryable(error: AttemptError): boolean {
  if (!error.info) return true;
  switch (error.code) {
    case Code.Unavailable:
    case Code.DeadlineExceeded:
    case Code.Aborted:
    case Code.Canceled:
    case Code.Internal:
    case Code.Unknown:
      return true;
    // If the error names a field, the request has exceeded a limit and would fail again. Otherwise the cause
    // is usually temporary, such as overload, a rate limit or a full disk.
    case Code.ResourceExhausted:
      return error.info.field === '';
    default:
      return false;
  }
}

// Whether the node gave up waiting for a leader. Either a majority of the voters is down, or this node cannot
// reach a majority.
export const isLeaderless = (error: AttemptError): boolean => error.info?.reason === 'NO_LEADER';

// Whether the session token was rejected, as opposed to a password. Every node would reject the same token.
export function isSessionEnd(error: AttemptError): boolean {
  return (
    error.code === Code.Unauthenticated &&
    ['SESSION_ENDED', 'TOKEN_MALFORMED', 'TOKEN_MISSING'].includes(error.info?.reason ?? '')
  );
}
