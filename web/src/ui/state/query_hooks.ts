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

// Runs one action at a time. `finishedCount` counts the finished actions, including failed ones. Views use it
// as a dependency, to reload the data that an action may have changed.
export function useAction() {
  const busy = useRef(false);
  const [ended, setEnded] = useState<{ readonly finishedCount: number; readonly problem?: string }>({
    finishedCount: 0,
  });
  const run = <T>(act: () => Promise<Outcome<T>>, then?: (value: T) => void): void => {
    if (busy.current) return;
    busy.current = true;
    void act().then((outcome) => {
      busy.current = false;
      setEnded(({ finishedCount }) => ({
        finishedCount: finishedCount + 1,
        ...(!outcome.ok && { problem: outcome.message }),
      }));
      if (outcome.ok) then?.(outcome.value);
    });
  };
  return { ...ended, run };
}
