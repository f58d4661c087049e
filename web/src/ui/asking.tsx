// What views share that ask the cluster when they open: an answer, an action, a list in pages.
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Listed, Outcome } from '../model/contract';
import { Problem, SmallButton } from './controls';

// Asked again when `about` changes. The last answer stays until the next is there; one that comes too late is dropped.
export function useAnswer<T>(ask: () => Promise<T> | undefined, about: readonly unknown[]): T | undefined {
  const [answer, setAnswer] = useState<T>();
  useEffect(() => {
    let isWanted = true;
    void ask()?.then((value) => { if (isWanted) setAnswer(value); });
    return () => { isWanted = false; };
  }, about);
  return answer;
}

// One at a time. `turns` counts those that have ended, also badly: what they may have changed is then read again.
export function useAction() {
  const busy = useRef(false);
  const [ended, setEnded] = useState<{ readonly turns: number; readonly problem?: string }>({ turns: 0 });
  const run = <T,>(act: () => Promise<Outcome<T>>, then?: (value: T) => void): void => {
    if (busy.current) return;
    busy.current = true;
    void act().then((outcome) => {
      busy.current = false;
      setEnded(({ turns }) => ({ turns: turns + 1, ...(!outcome.ok && { problem: outcome.message }) }));
      if (outcome.ok) then?.(outcome.value);
    });
  };
  return { ...ended, run };
}

interface ListingProps<T> {
  readonly ask: (page: string) => Promise<Outcome<Listed<T>>>;
  readonly about: readonly unknown[];            // it begins anew when one of these changes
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
    setList((old) => old && { items: old.items }); // its next page belongs to the old question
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
