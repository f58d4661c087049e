// The root component. It shows the login screen or the chat's panes, and keeps the tab's title and the theme
// up to date.
import { useComputed, useSignalEffect } from '@preact/signals';
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import type { App } from '../model/contract/app';
import './styles/index.css';
import { watchInstallPrompt } from './account/installation';
import { LoginScreen } from './account/login_screen';
import { ActivityScreen } from './activity/activity_screen';
import { Banner } from './connection_banner';
import { IconButton } from './controls/form_controls';
import { BackIcon, CloseIcon } from './controls/icons';
import { Tooltip } from './controls/tooltip';
import { filesOf } from './files/file_chooser';
import { GlobalDialog } from './global_dialog';
import { LoadFailure } from './loading/load_failure';
import { MessageLink } from './message_link';
import { handleKey } from './shortcuts';
import { Sidebar } from './sidebar/sidebar';
import { startClock } from './state/clock';
import { lazyComponent, onDemand, preloadWithoutServiceWorker } from './state/on_demand';
import { pollPresence, TeamContext, useTeam } from './state/team_context';
import { createView, useView, ViewContext, type View } from './state/view_state';
import { showInTab } from './tab_badge';

export const conversationPart = onDemand(() => import('./conversation_part'));
const SavedScreen = lazyComponent(async () => (await import('./activity/saved_screen')).SavedScreen);
const SearchPanel = lazyComponent(async () => (await import('./search/search_panel')).SearchPanel);
const SsoReturn = lazyComponent(async () => (await import('./account/sso_return')).SsoReturn);
const ClusterPane = lazyComponent(async () => (await import('./cluster/cluster_view')).ClusterPane);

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

function Conversation() {
  const part = conversationPart.value;
  if (part) return <part.MainPane />;
  return conversationPart.hasFailed ? <LoadFailure /> : null;
}

function MainArea() {
  const view = useView();
  const hasConversation = useComputed(() => view.opened.value !== null).value;
  const messageId = view.linkedMessage.value;
  if (hasConversation) return <Conversation />;
  if (messageId !== null) return <MessageLink key={messageId} messageId={messageId} />;
  return view.screen.value === 'saved' ? <SavedScreen /> : <ActivityScreen />;
}

// A narrow window cannot show the search results beside the conversation. While the user views a result in
// its conversation, this bar leads back to the results.
function SearchReturn() {
  const { searchPanel } = useView();
  const set = (state: typeof searchPanel.value) => (): void => {
    searchPanel.value = state;
  };
  return (
    <div class="search-return">
      <button type="button" class="text-button" onClick={set('front')}>
        <BackIcon />
        Back to search results
      </button>
      <IconButton label="Close search" click={set('closed')}>
        <CloseIcon />
      </IconButton>
    </div>
  );
}

function useWindowEvents(): void {
  const view = useView();
  const team = useTeam();
  // An ordinary effect would run only after the first paint, and a shortcut pressed before then would be lost.
  useLayoutEffect(() => {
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
    // The user opens a conversation in nearly every visit. So at the first pointer or key event, start to download the
    // code that shows conversations.
    for (const type of ['pointermove', 'pointerdown', 'keydown'])
      document.addEventListener(type, () => void conversationPart.load(), { signal, once: true });
    // Make the browser warn the user if leaving the page would lose a draft's attached files, or a message
    // that is not yet saved in the outbox. A message is unsaved for a moment after the user sends it, because
    // saving the message and its files takes a little time.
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
}

function Shell() {
  const view = useView();
  const { people } = useTeam();
  useEffect(() => pollPresence(people), [people]);
  // In every tab except the leader tab, `connection` gets a new value with every heartbeat. The effect below
  // depends on `connectionKind` instead, which a heartbeat leaves unchanged, so the effect does not run
  // again at every heartbeat.
  const connectionKind = useComputed(() => view.app.connection.value.kind);
  useSignalEffect(() => {
    // The admin status is looked up by account name. A rename gives `session` a new value, so this effect
    // then runs again and repeats the lookup.
    const isConnected = connectionKind.value === 'live' || connectionKind.value === 'read_only';
    if (isConnected && view.app.session.value.kind === 'signed_in') void view.app.access.refreshAdminStatus();
  });
  useWindowEvents();
  useEffect(preloadWithoutServiceWorker, []);
  const hasConversation = useComputed(() => view.opened.value !== null).value;
  const search = view.searchPanel.value;
  // In a narrow window, a screen such as Activity or Saved is shown as a tab of the sidebar, in place of the
  // conversation list.
  const tab = view.isNarrow.value ? view.screen.value : null;
  return (
    <div
      class="shell"
      data-at={view.at.value}
      data-both={view.clusterShown.value && hasConversation}
      data-search={search !== 'closed' && !view.clusterShown.value}
    >
      <main class="panes">
        <h1 class="visually-hidden">Parley</h1>
        <Banner />
        <Sidebar screen={tab !== null && tab !== 'conversations' ? <MainArea /> : undefined} />
        {search !== 'closed' && <SearchPanel />}
        {search === 'behind' && <SearchReturn />}
        {tab === null && <MainArea />}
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
    showInTab(app.session.value.kind === 'signed_in' ? app.totalUnread.value : 0, app.access.chatName.value);
  });
  // Reset the view only at the moment when a session ends, and not whenever nobody is logged in. If a user
  // opens a link to a room or message before logging in, the link therefore survives until after the login.
  // `notice` explains on the login screen why the session ended, for example because it has expired. If there is a
  // notice, the URL keeps the current room or message, so that the user returns there after logging in again.
  const wasSignedIn = useRef(false);
  useSignalEffect(() => {
    const now = app.session.value;
    if (now.kind === 'signed_out' && wasSignedIn.current) view.reset(now.notice !== undefined);
    wasSignedIn.current = now.kind === 'signed_in';
  });
  const session = app.session.value;
  const team = app.team.value;
  return (
    <>
      {session.kind === 'loading' ? null : view.isSsoReturn.value ? (
        <SsoReturn />
      ) : session.kind === 'signed_out' ? (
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
  useLayoutEffect(watchInstallPrompt, []);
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
