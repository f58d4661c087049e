// The bar that names the current step and moves between steps, by its buttons or by the arrow keys.
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

interface Props {
  readonly step: number; // The number of the current step, counted from 1. It is 0 before the first step.
  readonly count: number;
  readonly title: string;
  readonly comment?: string | undefined;
  readonly nextLabel?: string | undefined;
  // A handler is undefined if there is no step in its direction.
  readonly onBack: (() => void) | undefined;
  readonly onNext: (() => void) | undefined;
}

function usesArrowKeys(target: EventTarget | null): boolean {
  return target instanceof Element && target.matches('select, input:not([type=checkbox])');
}

// Scrolls the stage (this bar and the runs that it controls) to the top of the screen when Back or Next is
// clicked. On a phone the introduction above the stage fills most of the screen, so the user would not see
// what a step changes.
function scrollPastIntroduction(event: MouseEvent): void {
  const stage = event.target instanceof Element ? event.target.closest('button')?.closest('.stage') : null;
  if (stage && stage.getBoundingClientRect().top > innerHeight / 4) stage.scrollIntoView();
}

export function Stepper({ step, count, title, comment, nextLabel, onBack, onNext }: Props): JSX.Element {
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.altKey || event.ctrlKey || event.metaKey || event.shiftKey) return;
      if (usesArrowKeys(event.target)) return;
      if (event.key === 'ArrowLeft') onBack?.();
      if (event.key === 'ArrowRight') onNext?.();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, [onBack, onNext]);

  // The buttons use aria-disabled, because a disabled button would lose the keyboard's focus.
  return (
    <section class="stepper" aria-label="Current step">
      <div class="stepper-text" aria-live="polite" aria-atomic="true">
        <h2>{title}</h2>
        {comment !== undefined && <p>{comment}</p>}
      </div>
      <div class="stepper-buttons" onClickCapture={scrollPastIntroduction}>
        <button class="button" aria-disabled={!onBack} aria-keyshortcuts="ArrowLeft" onClick={onBack}>
          <span aria-hidden="true">←</span> Back
        </button>
        <span class="stepper-count">{step === 0 ? 'No steps yet' : `Step ${step} of ${count}`}</span>
        <button
          class="button primary"
          aria-disabled={!onNext}
          aria-keyshortcuts="ArrowRight"
          onClick={onNext}
        >
          {nextLabel ?? 'Next'} <span aria-hidden="true">→</span>
        </button>
      </div>
    </section>
  );
}
