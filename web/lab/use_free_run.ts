// The trace that the user builds in free mode, with its undo history.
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
  // `makeStep` receives the steps so far. The result says whether the server accepted the new step.
  readonly append: (makeStep: (steps: readonly Step[]) => Step) => Promise<boolean>;
  readonly setProtocol: (protocol: string) => void;
  readonly replace: (trace: Trace) => void;
  readonly clear: () => void;
  readonly undo: () => void;
  readonly open: (file: File) => void;
  readonly save: () => void;
}

// Returns the trace with `change` applied. Leaves out the title, the description and the guarantee that a
// counterexample claims to violate, because they may not be true of the edited trace.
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
  // Operations wait for the server, so they run one at a time. Otherwise a quick second click could be lost.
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
