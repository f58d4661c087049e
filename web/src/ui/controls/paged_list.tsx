// A list that loads its items from the cluster page by page.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ListPage, Outcome } from '../../model/contract/common';
import { ErrorNotice, SmallButton } from './form_controls';

interface PagedListProps<T> {
  readonly loadPage: (page: string) => Promise<Outcome<ListPage<T>>>;
  readonly deps: readonly unknown[]; // The list is reloaded from its first page when one of these changes.
  readonly emptyText: string;
  readonly isShown?: (item: T) => boolean; // By default, every loaded item is shown.
  readonly row: (item: T) => ComponentChildren;
  readonly footer?: (items: readonly T[]) => ComponentChildren;
  // Called with the shown items after every render, once the first load has ended. The callback must not make this
  // list render again, for example by setting the parent's state, because that would cause an endless loop.
  readonly onShown?: (items: readonly T[]) => void;
}

export function PagedList<T>({
  loadPage,
  deps,
  emptyText,
  isShown,
  row,
  footer,
  onShown,
}: PagedListProps<T>) {
  const [list, setList] = useState<ListPage<T> & { readonly problem?: string }>();
  const loads = useRef(0);
  const load = (before: ListPage<T>): void => {
    const thisLoad = ++loads.current;
    void loadPage(before.next ?? '').then((outcome) => {
      if (thisLoad === loads.current)
        setList(
          outcome.ok
            ? { ...outcome.value, items: [...before.items, ...outcome.value.items] }
            : { ...before, problem: outcome.message },
        );
    });
  };
  useLayoutEffect(() => {
    // Drop the page token, which belongs to the previous query.
    setList((old) => old && { items: old.items });
    load({ items: [] });
  }, deps);
  const items = list?.items.filter((item) => isShown?.(item) ?? true) ?? [];
  useLayoutEffect(() => {
    if (list) onShown?.(items);
  });
  if (list === undefined) return <p>Loading…</p>;
  const more = list.problem !== undefined ? 'Try again' : list.next ? 'Show more' : undefined;
  return (
    <>
      {list.warning !== undefined && (
        <div class="notice" role="status">
          {list.warning}
        </div>
      )}
      {items.length > 0 ? (
        <ul class="entries">{items.map(row)}</ul>
      ) : (
        more === undefined && <p>{emptyText}</p>
      )}
      <ErrorNotice text={list.problem} />
      {more !== undefined && <SmallButton click={() => load(list)}>{more}</SmallButton>}
      {footer?.(items)}
    </>
  );
}

export function Entry({
  title,
  details,
  children,
}: {
  readonly title: ComponentChildren;
  readonly details: readonly (string | undefined)[];
  readonly children?: ComponentChildren;
}) {
  return (
    <li class="entry">
      <div>
        {title}
        <p>{details.filter(Boolean).join(' · ')}</p>
      </div>
      {children}
    </li>
  );
}
