// A list of search results, pins, saved messages or shared files, which follows edits and deletions.
import type { ComponentChildren } from 'preact';
import type { ListPage, LiveHit, Outcome } from '../../model/contract/common';
import { useTeam } from '../state/team_context';
import { PagedList } from './paged_list';

interface HitListProps<T> {
  readonly loadPage: (page: string) => Promise<Outcome<ListPage<LiveHit<T>>>>;
  readonly deps: readonly unknown[];
  readonly emptyText: string;
  readonly row: (hit: T) => ComponentChildren;
  readonly onShown?: (hits: readonly T[]) => void; // See PagedList.
}

export function HitList<T>({ row, onShown, ...list }: HitListProps<T>) {
  // When `listGeneration` changes, the loaded hits may be out of date and must disappear at once. Using it as the
  // key recreates PagedList. As one of `deps` it would cause only a reload, during which the old hits stay visible.
  return (
    <PagedList
      key={useTeam().messages.listGeneration.value}
      {...list}
      isShown={(hit) => hit.value !== undefined}
      row={(hit) => hit.value && row(hit.value)}
      onShown={(hits) => onShown?.(hits.flatMap((hit) => hit.value ?? []))}
    />
  );
}
