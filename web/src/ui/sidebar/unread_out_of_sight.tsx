// The buttons that appear at the edges of the conversation list while unread rows are scrolled out of view.
import type { RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { DownIcon, UpIcon } from '../controls/icons';

interface Hidden {
  readonly above: readonly Element[]; // Both lists start with the row that is nearest to the visible ones.
  readonly below: readonly Element[];
}

function findHidden(list: Element): Hidden {
  const { top, bottom } = list.getBoundingClientRect();
  const rows = [...list.querySelectorAll('.row-unread')];
  const middleOf = (row: Element): number => {
    const box = row.getBoundingClientRect();
    return box.top + box.height / 2;
  };
  return {
    above: rows.filter((row) => middleOf(row) < top).reverse(),
    below: rows.filter((row) => middleOf(row) > bottom),
  };
}

function EdgeButton({ edge, rows }: { readonly edge: keyof Hidden; readonly rows: readonly Element[] }) {
  if (rows.length === 0) return null;
  const forMe = rows.find((row) => row.querySelector('.badge-mention, .badge-for-me'));
  return (
    <button
      type="button"
      class={`more-unread more-unread-${edge}${forMe ? ' more-unread-for-me' : ''}`}
      onClick={() => (forMe ?? rows[0])?.scrollIntoView({ block: 'center' })}
    >
      {edge === 'above' ? <UpIcon /> : <DownIcon />}
      {rows.length} unread <span class="visually-hidden">{edge}</span>
    </button>
  );
}

interface Props {
  readonly list: RefObject<HTMLElement | null>;
  readonly layout: string; // Changes whenever an unread row appears, disappears or moves.
}

export function UnreadOutOfSight({ list, layout }: Props) {
  const [hidden, setHidden] = useState<Hidden>({ above: [], below: [] });
  useEffect(() => {
    const root = list.current;
    if (!root) return undefined;
    const update = (): void => setHidden(findHidden(root));
    const resizes = new ResizeObserver(update);
    resizes.observe(root);
    root.addEventListener('scroll', update, { passive: true });
    return () => {
      resizes.disconnect();
      root.removeEventListener('scroll', update);
    };
  }, [list, layout]);
  return (
    <>
      <EdgeButton edge="above" rows={hidden.above} />
      <EdgeButton edge="below" rows={hidden.below} />
    </>
  );
}
