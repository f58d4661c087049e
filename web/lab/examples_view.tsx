// The examples that are built into the program, among them the shortest counterexamples.
import type { JSX } from 'preact';

import type { Catalog, Example } from './api';
import type { Route } from './route';
import type { Trace } from './trace';
import { TracePlayer } from './trace_player';

interface Props {
  readonly catalog: Catalog;
  readonly route: Route;
  readonly onRoute: (route: Route) => void;
  readonly onEdit: (trace: Trace) => void;
}

interface Group {
  readonly title: string;
  readonly examples: readonly Example[];
}

// A wide screen shows these links instead of the drop-down list.
function ExampleLinks({ groups, current }: { groups: readonly Group[]; current: Example }): JSX.Element {
  return (
    <nav class="example-links" aria-label="Examples">
      {groups.map(({ title, examples }) => (
        <>
          <h2>{title}</h2>
          {examples.map(({ name, trace }) => (
            <a href={`#examples/${name}`} aria-current={name === current.name ? 'true' : undefined}>
              {trace.title}
            </a>
          ))}
        </>
      ))}
    </nav>
  );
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
        <label class="field example-picker">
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
        <h1>{example.trace.title}</h1>
        <p>{example.trace.description}</p>
        <button class="button" onClick={() => onEdit(example.trace)}>
          Continue in free mode
        </button>
        <ExampleLinks groups={groups} current={example} />
        <details class="background">
          <summary>How the simple designs work</summary>
          <ul>
            <li>
              Bully: the client sends each request to every server in turn, and uses the last answer. The
              running server with the highest number leads, and collects missing messages only when it is
              elected.
            </li>
            <li>
              Write to all: any server accepts a message, and forwards it to the others. A server that
              restarts copies all data from a running one.
            </li>
          </ul>
        </details>
        <details class="background">
          <summary>The promises that every run is checked for</summary>
          <ul>
            {catalog.promises.map((promise) => (
              <li>{promise}</li>
            ))}
          </ul>
        </details>
      </div>
      <TracePlayer
        trace={example.trace}
        step={route.step}
        onStep={(step) => onRoute({ view: 'examples', item: example.name, step })}
      />
    </>
  );
}
