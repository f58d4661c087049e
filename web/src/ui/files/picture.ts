// Pictures for the views: loaded when they come near the eye, let go when they leave it.
import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import type { PictureSource } from '../../model/files/contract';
import { useTeam } from '../team';

export function useIsNear(element: RefObject<Element>, isWatched = true): boolean {
  const [isNear, setNear] = useState(false);
  useEffect(() => {
    if (!isWatched || !element.current) return undefined;
    const root = element.current.closest('.log, .dialog-body');
    const watcher = new IntersectionObserver((changes) => { setNear(changes.at(-1)?.isIntersecting ?? false); }, { root, rootMargin: '400px' });
    watcher.observe(element.current);
    return () => { watcher.disconnect(); };
  }, [element, isWatched]);
  return isNear;
}

// Undefined: not yet. Null: there is none. The last one stays until the next is there, so a picture does not blink when it is sent.
export function usePicture(source: PictureSource, isWanted: boolean): string | null | undefined {
  const { files } = useTeam();
  const [url, setUrl] = useState<string | null>();
  useLayoutEffect(() => {
    if (isWanted) return files.picture(source, setUrl);
    setUrl(undefined);
    return undefined;
  }, [files, typeof source === 'bigint' ? source : source.file.id, isWanted]);
  return url;
}
