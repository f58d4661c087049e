// Components whose code is downloaded when they are first shown.
import type { FunctionComponent } from 'preact';
import { LoadFailure } from '../loading/load_failure';
import { onDemand } from '../loading/loader';

export { onDemand, preloadWithoutServiceWorker } from '../loading/loader';

// The returned component renders nothing while its code loads, and a notice if the download fails.
export function lazyComponent<Props extends object>(
  download: () => Promise<FunctionComponent<Props>>,
): FunctionComponent<Props> & { readonly preload: () => void } {
  const part = onDemand(download);
  function Lazy(props: Props) {
    const Loaded = part.value;
    if (Loaded) return <Loaded {...props} />;
    return part.hasFailed ? <LoadFailure /> : null;
  }
  return Object.assign(Lazy, { preload: () => void part.load() });
}
