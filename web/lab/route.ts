// Uses the page's URL to store the current view, run and step, as in #examples/split-brain/3. A step of the
// story or of an example can therefore be bookmarked, and survives a reload. A run in free mode does not.
import { useEffect, useState } from 'preact/hooks';

export interface Route {
  readonly view: string;
  readonly item: string;
  readonly step: number; // Counts from 1.
}

function parseRoute(): Route {
  const [view = '', item = '', step = ''] = location.hash.slice(1).split('/');
  return { view, item, step: Math.max(Number.parseInt(step, 10) || 1, 1) };
}

// The returned function changes the address without adding to the browser's history.
export function useRoute(): [Route, (route: Route) => void] {
  const [route, setRoute] = useState(parseRoute);
  useEffect(() => {
    const onChange = (): void => {
      setRoute(parseRoute());
      scrollTo(0, 0);
    };
    addEventListener('hashchange', onChange);
    return () => removeEventListener('hashchange', onChange);
  }, []);
  const replace = (next: Route): void => {
    setRoute(next);
    history.replaceState(null, '', `#${next.view}/${next.item}/${next.step}`);
  };
  return [route, replace];
}
