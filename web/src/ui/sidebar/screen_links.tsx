// The links to Activity and Saved. In a narrow window they form a row of tabs, with a third tab for the
// conversation list.
import { useComputed } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { BookmarkIcon, InboxIcon } from '../controls/icons';
import type { Screen } from '../state/routes';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { badgeText } from '../text/labels';
import { onPlainClick } from './conversation_row';
import { activityBadgeCount, isUnread } from './sections';

function ScreenLink({ screen, children }: { readonly screen: Screen; readonly children: ComponentChildren }) {
  const view = useView();
  const isCurrent = useComputed(() => view.screen.value === screen);
  return (
    <a
      class="screen-link"
      href={`#/${screen}`}
      aria-current={isCurrent.value ? 'page' : undefined}
      onClick={onPlainClick(() => view.openScreen(screen))}
    >
      {children}
    </a>
  );
}

function ActivityBadge() {
  const { app } = useView();
  const { activity } = useTeam();
  const count = useComputed(() => activityBadgeCount(app.conversations.value, activity)).value;
  return count === 0 ? null : (
    <span class="badge badge-for-me">
      {badgeText(count)}
      <span class="visually-hidden"> new</span>
    </span>
  );
}

function UnreadDot() {
  const { app } = useView();
  return useComputed(() => app.conversations.value.some(isUnread)).value ? (
    <span class="unread-dot" role="img" aria-label="with unread messages" />
  ) : null;
}

export function ScreenLinks() {
  const { isNarrow } = useView();
  const { activity } = useTeam();
  return (
    <div class="screen-links">
      <ScreenLink screen="activity">
        <InboxIcon />
        <span>Activity</span>
        <ActivityBadge />
      </ScreenLink>
      {isNarrow.value && (
        <ScreenLink screen="conversations">
          <span>Conversations</span>
          <UnreadDot />
        </ScreenLink>
      )}
      {activity.isAvailable.value && (
        <ScreenLink screen="saved">
          <BookmarkIcon />
          <span>Saved</span>
        </ScreenLink>
      )}
    </div>
  );
}
