// Hooks for views that call the cluster: one for loading data, and one for running an action.
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Outcome } from '../../model/contract/common';

// Runs `load` whenever `deps` change, and returns the latest result. The previous result stays until the next
// one arrives. The result of an outdated call is dropped.
export function useQuery<T>(load: () => Promise<T> | undefined, deps: readonly unknown[]): T | undefined {
  const [result, setResult] = useState<T>();
  useEffect(() => {
    let isCurrent = true;
    void load()?.then((value) => {
      if (isCurrent) setResult(value);
    });
    return () => {
      isCurrent = false;
    };
  }, deps);
  return result;
}

interface PendingAction {
  readonly key: unknown;
  readonly start: () => void;
}

// Runs one action at a time. A new action is ignored if its `key` equals that of the last pending action, so that a
// double click acts only once. Two omitted keys count as equal. An action with a different key, such as the id of
// another row, waits for its turn. A failure discards the waiting actions.
//
// `finishedCount` increases whenever the last pending action has finished or an action has failed. Views use it as
// a dependency, to reload the data that the actions may have changed.
export function useAction() {
  const pending = useRef<PendingAction[]>([]); // The first action is running, and the others are waiting.
  const [ended, setEnded] = useState<{ readonly finishedCount: number; readonly problem?: string }>({
    finishedCount: 0,
  });
  const run = <T>(act: () => Promise<Outcome<T>>, then?: (value: T) => void, key?: unknown): void => {
    const last = pending.current.at(-1);
    if (last && last.key === key) return;
    const start = (): void => {
      void act().then((outcome) => {
        pending.current = outcome.ok ? pending.current.slice(1) : [];
        const [next] = pending.current;
        if (!next)
          setEnded(({ finishedCount }) => ({
            finishedCount: finishedCount + 1,
            ...(!outcome.ok && { problem: outcome.message }),
          }));
        if (outcome.ok) then?.(outcome.value);
        next?.start();
      });
    };
    pending.current.push({ key, start });
    if (!last) start();
  };
  return { ...ended, run };
}
