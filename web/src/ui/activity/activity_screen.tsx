// The Activity screen, which is also the start screen: unread direct conversations, mentions, replies, and
// followed threads.
import type { ComponentChild } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import type { ActivityItem } from '../../model/contract/activity';
import { Onboarding } from '../account/onboarding';
import { ErrorNotice, RadioGroup, SmallButton } from '../controls/form_controls';
import { Logo } from '../controls/icons';
import { LoadMore } from '../controls/load_more';
import { conversationsInActivity } from '../sidebar/sections';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView, type ActivityFilter } from '../state/view_state';
import { DirectThreadRow, ItemRow, UnreadConversationRow } from './activity_rows';
import { ScreenHeader } from './screen_header';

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
  threads: 'A thread appears here when you follow it, or when someone replies to you in it.',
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

interface ItemListProps {
  readonly title: string;
  readonly items: readonly ActivityItem[];
  readonly button?: ComponentChild; // Shown beside the title.
}

function ItemList({ title, items, button }: ItemListProps) {
  return items.length === 0 ? null : (
    <>
      <div class="screen-heading">
        <h3>{title}</h3>
        {button}
      </div>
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
function Entries({ filter, markAll }: { readonly filter: ActivityFilter; readonly markAll: ComponentChild }) {
  const { app, isNarrow } = useView();
  const { activity } = useTeam();
  const hasItems = activity.isAvailable.value;
  const unread = useItems(true, hasItems);
  const all = useItems(false, hasItems && filter !== 'unread');
  const fresh = unread.items.filter((item) => matches(item, filter));
  const freshKeys = new Set(fresh.map(({ key }) => key));
  const earlier = all.items.filter(
    (item) => !item.unread && !freshKeys.has(item.key) && matches(item, filter),
  );
  const conversations =
    filter === 'all' || filter === 'unread' ? conversationsInActivity(app.conversations.value, activity) : [];
  const threads = filter === 'mentions' ? [] : activity.directThreads.value;
  const hasDirect = conversations.length + threads.length > 0;
  const isLoaded = unread.isLoaded && all.isLoaded && app.conversationsLoaded.value;
  const isEmpty = !hasDirect && fresh.length + earlier.length === 0 && !unread.more && !all.more;
  const error = unread.error ?? all.error;
  return (
    <div class="screen-body">
      {hasDirect && (
        <>
          <h3 class="screen-heading">Unread conversations</h3>
          <ul class="hits" aria-label="Unread conversations">
            {conversations.map((row) => (
              <UnreadConversationRow key={row.key} row={row} />
            ))}
            {threads.map((thread) => (
              <DirectThreadRow key={thread.threadId} thread={thread} />
            ))}
          </ul>
        </>
      )}
      <ItemList title="New" items={fresh} button={isNarrow.value && markAll} />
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
  const markAll = activity.unreadCount.value > 0 && (
    <SmallButton click={() => run(() => activity.markAllRead())}>Mark all as read</SmallButton>
  );
  return (
    <section class="main-pane screen" aria-label="Activity">
      <ScreenHeader title="Activity">{markAll}</ScreenHeader>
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
          <Entries filter={activityFilter.value} markAll={markAll} />
        </>
      )}
    </section>
  );
}
