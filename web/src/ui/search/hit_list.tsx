// A list of search results, pins or saved messages, which follows the edits and deletions of its messages.
import type { ComponentChildren } from 'preact';
import type { LiveHit } from '../../model/contract/activity';
import type { ListPage, Outcome } from '../../model/contract/common';
import type { SearchHit } from '../../model/contract/team';
import { PagedList } from '../controls/paged_list';
import { useTeam } from '../state/team_context';

interface HitListProps {
  readonly loadPage: (page: string) => Promise<Outcome<ListPage<LiveHit<SearchHit>>>>;
  readonly deps: readonly unknown[];
  readonly emptyText: string;
  readonly row: (hit: SearchHit) => ComponentChildren;
}

export function HitList({ row, ...list }: HitListProps) {
  // The generation is a key and not one of `deps`, because PagedList keeps showing its old items during a reload.
  return (
    <PagedList
      key={useTeam().messages.listGeneration.value}
      {...list}
      isShown={(hit) => hit.value !== undefined}
      row={(hit) => hit.value && row(hit.value)}
    />
  );
}
