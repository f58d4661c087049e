// The Activity screen, which is also the start screen: unread direct conversations, mentions, replies, and
// followed threads.
import { useEffect, useMemo } from 'preact/hooks';
import type { ActivityItem } from '../../model/contract/activity';
import { Onboarding } from '../account/onboarding';
import { ErrorNotice, RadioGroup, SmallButton } from '../controls/form_controls';
import { Logo } from '../controls/icons';
import { LoadMore } from '../controls/load_more';
import { PaneHeader } from '../controls/pane_header';
import { isDirect } from '../sidebar/sections';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView, type ActivityFilter } from '../state/view_state';
import { ItemRow, UnreadConversationRow } from './activity_rows';

const kFilters: Readonly<Record<ActivityFilter, string>> = {
  all: 'All',
  unread: 'Unread',
  mentions: 'Mentions',
  threads: 'Threads',
};

const kEmptyTexts: Readonly<Record<ActivityFilter, string>> = {
  all: 'Mentions, replies to you, threads that you follow and unread direct messages appear here.',
  unread: 'You have read everything that is meant for you.',
  mentions: 'Messages that mention you or reply to you appear here.',
  threads: 'A thread appears here when you follow it and someone replies.',
};

const matches = ({ kind }: ActivityItem, filter: ActivityFilter): boolean =>
  filter === 'threads' ? kind === 'thread' : filter !== 'mentions' || kind !== 'thread';

// Loads a list of activity items, and keeps it current. No list is loaded unless `isWanted`.
function useItems(unreadOnly: boolean, isWanted: boolean) {
  const { activity } = useTeam();
  const list = useMemo(() => (isWanted ? activity.list(unreadOnly) : undefined), [activity, isWanted]);
  useEffect(() => () => list?.close(), [list]);
  const items = list?.items.value ?? [];
  return {
    items,
    isLoaded: list?.isLoaded.value ?? true,
    error: list?.error.value ?? undefined,
    more: list?.hasMore.value && <LoadMore key={items.length} load={() => list.loadMore()} />,
  };
}

function ItemList({ title, items }: { readonly title: string; readonly items: readonly ActivityItem[] }) {
  return items.length === 0 ? null : (
    <>
      <h3>{title}</h3>
      <ul class="hits" aria-label={title}>
        {items.map((item) => (
          <ItemRow key={item.key} item={item} />
        ))}
      </ul>
    </>
  );
}

// Unread items are loaded as a separate list and shown first, so that newer items that are already read
// cannot push them out of view.
function Entries({ filter }: { readonly filter: ActivityFilter }) {
  const { app } = useView();
  const hasItems = useTeam().activity.isAvailable.value;
  const unread = useItems(true, hasItems);
  const all = useItems(false, hasItems && filter !== 'unread');
  const fresh = unread.items.filter((item) => matches(item, filter));
  const freshKeys = new Set(fresh.map(({ key }) => key));
  const earlier = all.items.filter(
    (item) => !item.unread && !freshKeys.has(item.key) && matches(item, filter),
  );
  // A cluster whose upgrade is unfinished has no items, so the rooms with mentions are listed instead.
  const conversations = app.conversations.value.filter(
    (row) => row.forMe > 0 && (isDirect(row) || !hasItems) && (filter === 'all' || filter === 'unread'),
  );
  const isLoaded = unread.isLoaded && all.isLoaded && app.conversationsLoaded.value;
  const isEmpty = conversations.length + fresh.length + earlier.length === 0 && !unread.more && !all.more;
  const error = unread.error ?? all.error;
  return (
    <div class="screen-body">
      {conversations.length > 0 && (
        <>
          <h3>Unread conversations</h3>
          <ul class="hits" aria-label="Unread conversations">
            {conversations.map((row) => (
              <UnreadConversationRow key={row.key} row={row} />
            ))}
          </ul>
        </>
      )}
      <ItemList title="New" items={fresh} />
      {unread.more || (
        <>
          <ItemList title="Earlier" items={earlier} />
          {all.more}
        </>
      )}
      {!isLoaded && <p class="list-note">{error ?? 'Loading…'}</p>}
      {isLoaded && isEmpty && (
        <div class="empty">
          <Logo size={44} />
          <h3>You're all caught up</h3>
          <p>{kEmptyTexts[filter]}</p>
        </div>
      )}
    </div>
  );
}

export function ActivityScreen() {
  const { app, activityFilter } = useView();
  const { activity, rooms } = useTeam();
  const { run, problem } = useAction();
  const isNew = rooms.isLoaded.value && app.conversationsLoaded.value && app.conversations.value.length === 0;
  return (
    <section class="main-pane screen" aria-label="Activity">
      <PaneHeader title="Activity">
        {activity.unreadCount.value > 0 && (
          <SmallButton click={() => run(() => activity.markAllRead())}>Mark all as read</SmallButton>
        )}
      </PaneHeader>
      {isNew ? (
        <div class="empty">
          <Logo size={44} />
          <h2>
            Welcome to <bdi>{app.access.chatName.value || 'Parley'}</bdi>
          </h2>
          <Onboarding />
        </div>
      ) : (
        <>
          {activity.isAvailable.value && (
            <RadioGroup
              label="Show"
              options={kFilters}
              chosen={activityFilter.value}
              choose={(filter) => {
                activityFilter.value = filter;
              }}
            />
          )}
          <ErrorNotice text={problem} />
          <Entries filter={activityFilter.value} />
        </>
      )}
    </section>
  );
}
