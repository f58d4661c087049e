// Free mode, in which the user chooses each step.
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';

import { NetworkControls, ServerControls, UserControls, type AddAction } from './action_controls';
import type { Catalog } from './api';
import { TracePlayer } from './trace_player';
import type { FreeRun } from './use_free_run';

// The choices for the simulated time after a step. With a short wait, the next step can begin while this
// step's messages are still in flight.
const kWaits_ms = [2000, 100, 10, 0];

function FileControls({ run }: { run: FreeRun }): JSX.Element {
  const picker = useRef<HTMLInputElement>(null);
  const onPicked = (input: HTMLInputElement): void => {
    const file = input.files?.[0];
    if (file !== undefined) run.open(file);
    input.value = ''; // Otherwise choosing the same file again would fire no event.
  };
  return (
    <fieldset>
      <legend>This run</legend>
      <div class="button-row">
        <button class="button" aria-disabled={!run.canUndo} onClick={run.undo}>
          Undo
        </button>
        <button class="button" onClick={run.clear}>
          Clear
        </button>
        <button class="button" onClick={run.save}>
          Save
        </button>
        <button class="button" onClick={() => picker.current?.click()}>
          Open
        </button>
      </div>
      <input ref={picker} type="file" hidden onChange={(event) => onPicked(event.currentTarget)} />
    </fieldset>
  );
}

export function FreeView({ catalog, run }: { catalog: Catalog; run: FreeRun }): JSX.Element {
  const [wait_ms, setWait] = useState(2000);
  const { trace } = run;
  const add: AddAction = (makeAction) => run.append((steps) => ({ ...makeAction(steps), wait_ms }));
  return (
    <>
      <div class="sidebar controls">
        <h1>Free mode</h1>
        <p class="hint">
          {trace.title ?? 'Each button adds a step. Can you make a protocol lose a message?'}
        </p>
        <div class="field-row">
          <label class="field">
            Protocol
            <select value={trace.protocol} onChange={(event) => run.setProtocol(event.currentTarget.value)}>
              {catalog.protocols.map(({ name, title }) => (
                <option value={name}>{title}</option>
              ))}
            </select>
          </label>
          <label class="field">
            Wait after a step
            <select value={wait_ms} onChange={(event) => setWait(Number(event.currentTarget.value))}>
              {kWaits_ms.map((choice) => (
                <option value={choice}>{choice < 1000 ? `${choice} ms` : `${choice / 1000} s`}</option>
              ))}
            </select>
          </label>
        </div>
        <UserControls steps={trace.steps} add={add} />
        <ServerControls steps={trace.steps} add={add} />
        <NetworkControls add={add} />
        <FileControls run={run} />
        {run.error !== undefined && (
          <p class="error" role="alert">
            {run.error}
          </p>
        )}
      </div>
      <TracePlayer trace={trace} step={run.step} onStep={run.showStep} />
    </>
  );
}
