// Hooks that load a picture when it comes near the viewport, and release it when it moves away.
import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import type { PictureSource } from '../../model/contract/files';
import { useTeam } from './team_context';

export function useIsNear(element: RefObject<Element | null>, isWatched = true): boolean {
  const [isNear, setNear] = useState(false);
  useEffect(() => {
    if (!isWatched || !element.current) return undefined;
    const root = element.current.closest('.log, .dialog-body');
    const watcher = new IntersectionObserver(
      (changes) => {
        setNear(changes.at(-1)?.isIntersecting ?? false);
      },
      { root, rootMargin: '400px' },
    );
    watcher.observe(element.current);
    return () => {
      watcher.disconnect();
    };
  }, [element, isWatched]);
  return isNear;
}

// Returns the picture's URL, or null if the picture cannot be loaded. Returns undefined while the picture
// loads, and while `isWanted` is false. If `source` changes, the previous URL stays until the next is ready.
// This prevents a flicker when a message is committed, because `source` then changes from a file in the
// outbox to the same file in the cluster.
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
