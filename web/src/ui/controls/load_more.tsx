// Marks the end of a list that has more pages, and calls `load` when the marker scrolls into view. Give the
// marker a new key after each page, so that it calls `load` again even if it is still in view.
import { useEffect, useRef } from 'preact/hooks';

export function LoadMore({ load }: { readonly load: () => Promise<void> }) {
  const end = useRef<HTMLParagraphElement>(null);
  useEffect(() => {
    if (end.current === null) return;
    const observer = new IntersectionObserver(
      (entries) => {
        if (entries.some((entry) => entry.isIntersecting)) void load();
      },
      { rootMargin: '400px' },
    );
    observer.observe(end.current);
    return () => {
      observer.disconnect();
    };
  }, []);
  return (
    <p ref={end} class="list-note">
      Loading more…
    </p>
  );
}
