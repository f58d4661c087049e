// The lab's page. The server simulates and draws each run, and the page only chooses what to show.
import './styles/index.css';

import { render, type JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import iconUrl from '../public/icon.svg';
import { errorMessage, fetchCatalog, type Catalog } from './api';
import { ExamplesView } from './examples_view';
import { FreeView } from './free_view';
import { useRoute } from './route';
import { StoryView } from './story_view';
import type { Trace } from './trace';
import { useFreeRun } from './use_free_run';

const kViews = { story: 'Story', examples: 'Examples', free: 'Free mode' };

function LabPage(): JSX.Element {
  const [route, setRoute] = useRoute();
  const freeRun = useFreeRun();
  const [catalog, setCatalog] = useState<Catalog>();
  const [error, setError] = useState<string>();
  useEffect(() => {
    fetchCatalog().then(setCatalog, (failure: unknown) => setError(errorMessage(failure)));
  }, []);

  const view = Object.hasOwn(kViews, route.view) ? route.view : 'story';
  const edit = (trace: Trace): void => {
    freeRun.replace(trace);
    location.assign('#free');
  };
  return (
    <>
      <header class="top-bar">
        <span class="brand">
          <img src={iconUrl} alt="" width="26" height="26" /> Parley lab
        </span>
        <nav aria-label="Views">
          {Object.entries(kViews).map(([name, title]) => (
            <a href={`#${name}`} aria-current={name === view ? 'page' : undefined}>
              {title}
            </a>
          ))}
        </nav>
      </header>
      <main>
        {view === 'story' && <StoryView route={route} onRoute={setRoute} />}
        {view === 'examples' && catalog && (
          <ExamplesView catalog={catalog} route={route} onRoute={setRoute} onEdit={edit} />
        )}
        {view === 'free' && catalog && <FreeView catalog={catalog} run={freeRun} />}
        {view !== 'story' && error !== undefined && (
          <p class="error" role="alert">
            {error}
          </p>
        )}
      </main>
    </>
  );
}

const root = document.getElementById('app');
if (root !== null) render(<LabPage />, root);
