// The space-time diagram of one run, scrolled to the current step.
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import type { Run } from './api';

// Shows an SVG that the lab's server has drawn. Inserting it as HTML is safe, because the server escapes the
// users' texts in it.
function ServerSvg({ svg, class: className }: { svg: string; class: string }): JSX.Element {
  return <div class={className} dangerouslySetInnerHTML={{ __html: svg }} />;
}

interface Props {
  readonly run: Run;
  readonly step: number;
  readonly onExport: () => void;
}

export function RunDiagram({ run, step, onExport }: Props): JSX.Element {
  const scroller = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const view = scroller.current;
    const current = view?.querySelector('.current');
    if (!view || !current) return;
    // Scroll to the end of the step, which shows its outcome. If the step has too many messages to draw one
    // by one, as in an election storm, scroll to their summary (.burst) instead.
    const burst = current.querySelector('.burst');
    const bottom = (burst ?? current).getBoundingClientRect().bottom + (burst ? view.clientHeight / 4 : 0);
    view.scrollTo({ top: view.scrollTop + bottom - view.getBoundingClientRect().bottom });
  }, [run, step]);

  const tense = (index: number): string => {
    if (index + 1 === step) return 'current';
    return index < step ? 'past' : 'future';
  };
  return (
    <figure class="run-diagram">
      <div
        class="diagram-scroller"
        ref={scroller}
        tabIndex={0}
        role="img"
        aria-label={`Space-time diagram for ${run.protocol.title}. ${run.steps[step - 1]?.result ?? ''}`}
      >
        <ServerSvg class="lane-names" svg={run.laneNamesSvg} />
        {run.steps.map(({ svg }, index) => (
          <ServerSvg key={index} class={`diagram-step ${tense(index)}`} svg={svg} />
        ))}
      </div>
      <figcaption>
        <span class="diagram-protocol">{run.protocol.title}</span>
        <details>
          <summary>Legend</summary>
          <ServerSvg class="legend" svg={run.legendSvg} />
        </details>
        <button class="link" aria-label={`Export SVG of ${run.protocol.title}`} onClick={onExport}>
          Export SVG
        </button>
      </figcaption>
    </figure>
  );
}
