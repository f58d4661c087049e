// The examples that are built into the program, among them the shortest counterexamples.
import type { JSX } from 'preact';

import type { Catalog } from './api';
import type { Route } from './route';
import type { Trace } from './trace';
import { TracePlayer } from './trace_player';

interface Props {
  readonly catalog: Catalog;
  readonly route: Route;
  readonly onRoute: (route: Route) => void;
  readonly onEdit: (trace: Trace) => void;
}

export function ExamplesView({ catalog, route, onRoute, onEdit }: Props): JSX.Element | null {
  const example = catalog.examples.find(({ name }) => name === route.item) ?? catalog.examples[0];
  if (example === undefined) return null;
  const groups = catalog.protocols
    .map(({ name, title }) => ({
      title,
      examples: catalog.examples.filter(({ trace }) => trace.protocol === name),
    }))
    .filter(({ examples }) => examples.length > 0);
  return (
    <>
      <div class="sidebar">
        <h1>Examples</h1>
        <label class="field">
          Example
          <select
            value={example.name}
            onChange={(event) => onRoute({ view: 'examples', item: event.currentTarget.value, step: 1 })}
          >
            {groups.map(({ title, examples }) => (
              <optgroup label={title}>
                {examples.map(({ name, trace }) => (
                  <option value={name}>{trace.title ?? name}</option>
                ))}
              </optgroup>
            ))}
          </select>
        </label>
        <p>{example.trace.description}</p>
        <button class="button" onClick={() => onEdit(example.trace)}>
          Continue in free mode
        </button>
        <div class="promises">
          <h2>The promises</h2>
          <p class="hint">The lab checks every run for these five.</p>
          <ul>
            {catalog.promises.map((promise) => (
              <li>{promise}</li>
            ))}
          </ul>
        </div>
      </div>
      <TracePlayer
        trace={example.trace}
        step={route.step}
        onStep={(step) => onRoute({ view: 'examples', item: example.name, step })}
      />
    </>
  );
}
