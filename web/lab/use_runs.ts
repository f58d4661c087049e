// Fetches the simulated runs of a trace from the lab's server.
import { useEffect, useState } from 'preact/hooks';

import { errorMessage, fetchRun, type Run } from './api';
import type { Trace } from './trace';

export interface Runs {
  readonly trace: Trace;
  readonly runs: readonly Run[]; // Empty if there is an error.
  readonly error?: string;
}

// Runs `trace` under its own protocol and under Raft. When `trace` changes, the hook returns the previous result until
// the new one arrives, so that the page does not flicker.
export function useRuns(trace: Trace | undefined): Runs | undefined {
  const [result, setResult] = useState<Runs>();
  useEffect(() => {
    if (trace === undefined) return undefined;
    let isCurrent = true;
    void Promise.all([...new Set([trace.protocol, 'raft'])].map((protocol) => fetchRun(trace, protocol)))
      .then(
        (runs): Runs => ({ trace, runs }),
        (error: unknown): Runs => ({ trace, runs: [], error: errorMessage(error) }),
      )
      .then((next) => {
        if (isCurrent) setResult(next);
      });
    return () => {
      isCurrent = false;
    };
  }, [trace]);
  return result;
}
