// The trace that the user builds step by step in the lab's "Free mode" view, with its undo history.
import { useRef, useState } from 'preact/hooks';

import { errorMessage, fetchTraceFile, parseTraceFile } from './api';
import { download } from './download';
import type { Step, Trace } from './trace';

const kEmptyTrace: Trace = { protocol: 'write-to-all', seed: 1, steps: [] };

export interface FreeRun {
  readonly trace: Trace;
  readonly step: number; // The step that the page shows.
  readonly error: string | undefined;
  readonly canUndo: boolean;
  readonly showStep: (step: number) => void;
  // Appends a step to the trace. `makeStep` builds that step from the steps so far. Resolves to whether the lab's
  // server accepted the new step.
  readonly append: (makeStep: (steps: readonly Step[]) => Step) => Promise<boolean>;
  readonly setProtocol: (protocol: string) => void;
  readonly replace: (trace: Trace) => void;
  readonly clear: () => void;
  readonly undo: () => void;
  readonly open: (file: File) => void;
  readonly save: () => void;
}

// Returns the trace with `change` applied. A trace file can also have a title, a description and the name of
// a promise that the trace breaks. The result leaves these out, because they may not be true of the edited
// trace.
function edited({ protocol, seed, steps }: Trace, change: Partial<Trace>): Trace {
  return { protocol, ...(seed === undefined ? {} : { seed }), steps, ...change };
}

export function useFreeRun(): FreeRun {
  const history = useRef<Trace[]>([]);
  const queue = useRef<Promise<unknown>>(Promise.resolve());
  const [shown, setShown] = useState({ trace: kEmptyTrace, step: 0 });
  const [error, setError] = useState<string>();

  const latest = (): Trace => history.current.at(-1) ?? kEmptyTrace;
  const showLatest = (step = latest().steps.length): void => setShown({ trace: latest(), step });
  const push = (trace: Trace, step?: number): void => {
    history.current.push(trace);
    showLatest(step);
  };
  // Runs the operations one at a time. Each reads the latest trace and may then wait for the server, so two
  // quick clicks could otherwise start from the same trace, and one of the changes would be lost.
  const enqueue = (failure: string, operation: () => Promise<void> | void): Promise<boolean> => {
    const done = queue.current.then(operation).then(
      () => undefined,
      (cause: unknown) => `${failure}: ${errorMessage(cause)}`,
    );
    queue.current = done.then(setError);
    return done.then((message) => message === undefined);
  };
  const change = (operation: () => void): void => void enqueue('The run did not change', operation);

  return {
    ...shown,
    error,
    canUndo: history.current.length > 0,
    showStep: showLatest,
    append: (makeStep) =>
      enqueue('The step was not added', async () => {
        const trace = edited(latest(), { steps: [...latest().steps, makeStep(latest().steps)] });
        await fetchTraceFile(trace);
        push(trace);
      }),
    setProtocol: (protocol) => change(() => push(edited(latest(), { protocol }))),
    replace: (trace) => change(() => push(trace)),
    clear: () => change(() => push(edited(latest(), { steps: [] }))),
    undo: () =>
      change(() => {
        history.current.pop();
        showLatest();
      }),
    open: (file) =>
      void enqueue(`Cannot open ${file.name}`, async () => {
        const trace = await parseTraceFile(file);
        push(trace, Math.min(trace.steps.length, 1));
      }),
    save: () =>
      void enqueue('The run was not saved', async () =>
        download('trace.json', await fetchTraceFile(latest())),
      ),
  };
}
