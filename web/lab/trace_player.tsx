// Steps through a whole trace. The lab's web server simulates the trace, and appends one step to the trace's
// own steps. In that step, called the final check, all faults end and Bob reads the chat.
import type { JSX } from 'preact';

import { Comparison } from './comparison';
import { Stepper } from './stepper';
import type { Trace } from './trace';
import { useRuns } from './use_runs';

interface Props {
  readonly trace: Trace;
  readonly step: number;
  readonly onStep: (step: number) => void;
}

export function TracePlayer({ trace, step: wantedStep, onStep }: Props): JSX.Element {
  const result = useRuns(trace);
  const shownSteps = (result?.trace ?? trace).steps.length;
  const count = shownSteps + 1;
  // The last of the `count` steps is the final check. While a changed trace is being simulated, `result`
  // still holds the previous run. Stop before that run's final check, which would otherwise appear for a
  // moment.
  const step = Math.min(wantedStep, result?.trace === trace ? count : shownSteps);
  const firstStep = Math.min(shownSteps, 1);
  return (
    <div class="stage">
      <Stepper
        step={step}
        count={count}
        title={step === 0 ? 'Choose an action to begin.' : (result?.runs[0]?.steps[step - 1]?.action ?? '…')}
        nextLabel={step + 1 === count ? 'Final check' : undefined}
        onBack={step > firstStep ? () => onStep(step - 1) : undefined}
        onNext={step < count ? () => onStep(step + 1) : undefined}
      />
      <Comparison result={result} step={step} />
    </div>
  );
}
