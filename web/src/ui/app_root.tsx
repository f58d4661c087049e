// The root component. It shows the login screen or the chat's three panes, and handles the global shortcuts,
// the tab title and the theme.
import { useComputed, useSignalEffect } from '@preact/signals';
import { useEffect, useLayoutEffect, useMemo } from 'preact/hooks';
import type { App } from '../model/contract/app';
import { LoginScreen, AccountLinkDialog } from './account/login_screen';
import { ProfileDialog } from './account/profile_form';
import { SettingsDialog } from './account/settings_dialog';
import { AdminDialog } from './admin/admin_dialog';
import { ClusterPane } from './cluster/cluster_view';
import { Banner } from './connection_banner';
import { isComposingInput, isLetter, isQuestionMark, isTextInput } from './controls/keyboard';
import { MainPane } from './conversation_pane';
import { filesOf } from './files/file_chooser';
import { HelpDialog } from './help_dialog';
import { NewRoom, RoomBrowser } from './rooms/room_browser';
import { Search } from './search/search_and_pins';
import { Sidebar } from './sidebar';
import { startClock } from './state/clock';
import { tabTitle } from './text/labels';
import { nextUnread } from './text/name_matching';
import './styles/index.css';
import { Tooltip } from './controls/tooltip';
import { QuickSwitcher } from './search/quick_switcher';
import { pollPresence, TeamContext, useTeam } from './state/team_context';
import { createView, useView, ViewContext, type View } from './state/view_state';

function isTyping(target: EventTarget | null): boolean {
  return (
    target instanceof HTMLElement &&
    (target.isContentEditable || target.matches('input:not([type=checkbox], [type=radio]), textarea, select'))
  );
}

// Escape closes the cluster view. If nothing is open, it jumps to the newest message and focuses the
// composer.
function escape(view: View): void {
  if (document.querySelector('dialog[open]') !== null) return;
  if (view.clusterShown.peek()) {
    view.toggleCluster(false);
    return;
  }
  document.querySelector<HTMLButtonElement>('.to-newest')?.click();
  document.querySelector<HTMLTextAreaElement>('.composer textarea')?.focus();
}

function stepUnread(view: View, step: 1 | -1): void {
  const rows = view.app.conversations.peek();
  const row = nextUnread(
    rows,
    rows.findIndex((candidate) => view.isOpen(candidate)),
    step,
  );
  if (row === null) view.showToast('No unread messages.');
  else view.openRow(row);
}

function handleKey(view: View, event: KeyboardEvent): void {
  const modal = document.querySelector('dialog[open]') !== null;
  if ((event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey && isLetter(event, 'k')) {
    event.preventDefault();
    view.dialog.value = view.dialog.peek() === 'switcher' ? null : 'switcher';
  } else if ((event.ctrlKey || event.metaKey) && !event.altKey && event.shiftKey && isLetter(event, 'f')) {
    event.preventDefault();
    view.dialog.value = 'search';
  } else if (
    event.altKey &&
    event.shiftKey &&
    (event.key === 'ArrowUp' || event.key === 'ArrowDown') &&
    !modal
  ) {
    event.preventDefault();
    stepUnread(view, event.key === 'ArrowUp' ? -1 : 1);
  } else if (event.key === 'Escape' && !isComposingInput(event)) {
    escape(view);
  } else if (isQuestionMark(event) && !modal && !isTyping(event.target)) {
    event.preventDefault();
    view.dialog.value = 'help';
  } else if (!modal && !isTyping(event.target) && isTextInput(event)) {
    // The browser then types the character into the composer.
    document.querySelector<HTMLTextAreaElement>('.composer textarea')?.focus();
  }
}

// Rejects dropped or pasted files that no composer accepted. The browser would otherwise open them in place
// of the web app.
function rejectStrayFiles(view: View, event: ClipboardEvent | DragEvent): void {
  if (event.defaultPrevented || !filesOf(event)) return;
  event.preventDefault();
  if (event.type !== 'dragover') view.showToast('You can only attach files to a new message.');
}

// Resizes the app to the area above the on-screen keyboard. iOS overlays the keyboard on the page, and pushes
// the header out of view.
function fitKeyboard(): () => void {
  const viewport = window.visualViewport;
  if (!viewport || !matchMedia('(pointer: coarse)').matches) return () => undefined;
  const fit = (): void => {
    if (viewport.scale !== 1) return; // The user has zoomed in.
    document.documentElement.style.setProperty('--viewport-height', `${String(viewport.height)}px`);
    window.scrollTo(0, 0);
  };
  for (const type of ['resize', 'scroll']) viewport.addEventListener(type, fit);
  return () => {
    for (const type of ['resize', 'scroll']) viewport.removeEventListener(type, fit);
  };
}

function GlobalDialog() {
  const view = useView();
  if (view.accountLink.value !== null) return <AccountLinkDialog accountLink={view.accountLink.value} />;
  switch (view.dialog.value) {
    case 'switcher':
      return <QuickSwitcher />;
    case 'settings':
      return <SettingsDialog />;
    case 'help':
      return <HelpDialog />;
    case 'invitations':
    case 'people':
    case 'log':
      return <AdminDialog tab={view.dialog.value} />;
    case 'profile':
      return <ProfileDialog />;
    case 'search':
      return <Search />;
    case 'rooms':
      return <RoomBrowser />;
    case 'new_room':
      return <NewRoom />;
    case 'room': // The open conversation renders these four dialogs.
    case 'add_people':
    case 'pins':
    case 'files':
    case null:
      return null;
  }
}

function Shell() {
  const view = useView();
  const team = useTeam();
  const { people } = team;
  useEffect(() => pollPresence(people), [people]);
  // A follower tab gets a new connection object with every heartbeat. The computed value changes only with
  // the kind.
  const isLive = useComputed(() => view.app.connection.value.kind === 'live');
  useSignalEffect(() => {
    if (isLive.value) void view.app.access.refreshAdminStatus();
  });
  useEffect(() => {
    const keys = (event: KeyboardEvent): void => {
      handleKey(view, event);
    };
    const files = (event: ClipboardEvent | DragEvent): void => {
      rejectStrayFiles(view, event);
    };
    const lifetime = new AbortController();
    const { signal } = lifetime;
    document.addEventListener('keydown', keys, { signal });
    for (const type of ['paste', 'dragover', 'drop'] as const)
      document.addEventListener(type, files, { signal });
    // Warn before leaving, also right after a send: a message and its files take a moment to reach the
    // outbox.
    window.addEventListener(
      'beforeunload',
      (event) => {
        if (team.files.hasStaged() || view.app.hasUnsaved()) event.preventDefault();
      },
      { signal },
    );
    return () => {
      lifetime.abort();
    };
  }, [view, team]);
  return (
    <div
      class="shell"
      data-at={view.at.value}
      data-both={view.clusterShown.value && view.opened.value !== null}
    >
      <main class="panes">
        <h1 class="vh">Parley</h1>
        <Banner />
        <Sidebar />
        <MainPane />
      </main>
      {view.clusterShown.value && <ClusterPane />}
      <GlobalDialog />
    </div>
  );
}

function Screens() {
  const view = useView();
  const { app } = view;
  useSignalEffect(() => {
    const theme = app.settings.theme.value;
    if (theme === 'system') delete document.documentElement.dataset['theme'];
    else document.documentElement.dataset['theme'] = theme;
  });
  useSignalEffect(() => {
    document.title = tabTitle(app.session.value.kind === 'signed_in' ? app.totalUnread.value : 0);
  });
  useSignalEffect(() => {
    if (app.session.value.kind === 'signed_out') view.reset();
  });
  const session = app.session.value;
  const team = app.team.value;
  return (
    <>
      {session.kind === 'loading' ? null : session.kind === 'signed_out' ? (
        <LoginScreen />
      ) : (
        team && (
          <TeamContext.Provider key={String(team.me)} value={team}>
            <Shell />
          </TeamContext.Provider>
        )
      )}
      <div class="toast" role="status">
        {view.toast.value}
      </div>
      <Tooltip />
    </>
  );
}

export function AppRoot({ app }: { readonly app: App }) {
  const view = useMemo(() => createView(app), [app]);
  useEffect(startClock, []);
  useEffect(fitKeyboard, []);
  useLayoutEffect(() => {
    const moved = (): void => {
      view.syncFromUrl();
    };
    window.addEventListener('popstate', moved);
    return () => {
      window.removeEventListener('popstate', moved);
    };
  }, [view]);
  return (
    <ViewContext.Provider value={view}>
      <Screens />
    </ViewContext.Provider>
  );
}
