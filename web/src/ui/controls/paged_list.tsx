// A list that loads its items from the cluster page by page.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Listed, Outcome } from '../../model/contract/common';
import { Problem, SmallButton } from './form_controls';

interface ListingProps<T> {
  readonly ask: (page: string) => Promise<Outcome<Listed<T>>>;
  readonly about: readonly unknown[]; // The list is reloaded from its first page when one of these changes.
  readonly none: string;
  readonly row: (item: T) => ComponentChildren;
  readonly after?: (items: readonly T[]) => ComponentChildren;
}

export function Listing<T>({ ask, about, none, row, after }: ListingProps<T>) {
  const [list, setList] = useState<Listed<T> & { readonly problem?: string }>();
  const loads = useRef(0);
  const load = (before: Listed<T>): void => {
    const mine = ++loads.current;
    void ask(before.next ?? '').then((outcome) => {
      if (mine === loads.current) setList(outcome.ok ? { ...outcome.value, items: [...before.items, ...outcome.value.items] } : { ...before, problem: outcome.message });
    });
  };
  useLayoutEffect(() => {
    // Drop the page token, which belongs to the previous query.
    setList((old) => old && { items: old.items });
    load({ items: [] });
  }, about);
  if (list === undefined) return <p>Loading…</p>;
  const more = list.problem !== undefined ? 'Try again' : list.next ? 'Show more' : undefined;
  return (
    <>
      {list.caveat !== undefined && <div class="notice" role="status">{list.caveat}</div>}
      {list.items.length > 0 ? <ul class="entries">{list.items.map(row)}</ul> : more === undefined && <p>{none}</p>}
      <Problem text={list.problem} />
      {more !== undefined && <SmallButton click={() => { load(list); }}>{more}</SmallButton>}
      {after?.(list.items)}
    </>
  );
}

export function Entry({ title, details, children }: { readonly title: string; readonly details: readonly (string | undefined)[]; readonly children?: ComponentChildren }) {
  return <li class="entry"><div>{title}<p>{details.filter(Boolean).join(' · ')}</p></div>{children}</li>;
}
