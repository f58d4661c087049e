// The sidebar: the chat's name, the links to Activity and Saved, the conversations, and the user's own status.
// In a narrow window it fills the screen, and shows Activity, the conversations and Saved as tabs.
import type { JSX } from 'preact';
import { NotificationPrompt } from '../account/notification_prompt';
import { Avatar } from '../controls/avatar';
import { IconButton, SmallButton } from '../controls/form_controls';
import { HelpIcon, Logo, PeopleIcon, SearchIcon, SettingsIcon } from '../controls/icons';
import { kCommandKey } from '../controls/keyboard';
import { useProfile, useTeam } from '../state/team_context';
import { useView, type DialogName } from '../state/view_state';
import { ConversationList } from './conversation_list';
import { ScreenLinks } from './screen_links';

function useDialogOpener(): (name: DialogName) => () => void {
  const { dialog } = useView();
  return (name) => () => {
    dialog.value = name;
  };
}

function AdminButtons() {
  const show = useDialogOpener();
  return useView().app.access.admin.value === undefined ? null : (
    <div class="sidebar-prompt">
      <SmallButton click={show('invitations')}>Invite people</SmallButton>
      <SmallButton click={show('people')}>Manage</SmallButton>
    </div>
  );
}

function ConnectionIndicator() {
  const view = useView();
  const connection = view.app.connection.value;
  const label = {
    connecting: 'Connecting…',
    reconnecting: 'Reconnecting…',
    read_only: "Can't send",
    offline: 'Offline',
    live: 'Connected',
  }[connection.kind];
  const statusDot =
    connection.kind === 'live'
      ? 'status-dot status-dot-live'
      : connection.kind === 'connecting'
        ? 'status-dot'
        : 'status-dot status-dot-warning';
  return (
    <button
      type="button"
      class="connection-indicator"
      aria-label={`${label}. Show cluster status`}
      aria-pressed={view.clusterShown.value}
      onClick={() => view.toggleCluster()}
    >
      <span class={statusDot} />
      <span>{label}</span>
    </button>
  );
}

function Footer() {
  const show = useDialogOpener();
  const { me } = useTeam();
  const profile = useProfile(me);
  const session = useView().app.session.value;
  const name = session.kind === 'signed_in' ? session.name : '';
  return (
    <div class="sidebar-footer">
      <button type="button" class="profile-button" data-tip="Your profile" onClick={show('profile')}>
        <span class="visually-hidden">Your profile: </span>
        <Avatar name={name} id={me} size={32} />
        <span class="profile-button-text">
          <bdi>{profile?.displayName || name}</bdi>
          {profile?.about && <bdi class="profile-button-about">{profile.about}</bdi>}
        </span>
      </button>
      <ConnectionIndicator />
      {profile?.displayName === '' && (
        <button type="button" class="text-button name-prompt" onClick={show('profile')}>
          Add your name
        </button>
      )}
    </div>
  );
}

function FindButton() {
  const show = useDialogOpener();
  return (
    <button type="button" class="find-button" onClick={show('switcher')}>
      <PeopleIcon />
      <span>Find people or rooms</span>
      <kbd class="kbd keyboard-only" aria-hidden="true">
        {kCommandKey} K
      </kbd>
    </button>
  );
}

// If `screen` is given, it replaces the conversation list.
export function Sidebar({ screen }: { readonly screen: JSX.Element | undefined }) {
  const view = useView();
  const show = useDialogOpener();
  const isNarrow = view.isNarrow.value;
  return (
    <nav class="list-pane" aria-label="Conversations">
      <div class="sidebar-header">
        <div class="brand">
          <Logo size={22} />
          <bdi>{view.app.access.chatName.value || 'Parley'}</bdi>
        </div>
        <IconButton label="Search messages" click={() => view.showSearch()}>
          <SearchIcon />
        </IconButton>
        <button
          type="button"
          class="icon-button"
          aria-label="Help"
          data-tip="Help and shortcuts (?)"
          onClick={show('help')}
        >
          <HelpIcon />
        </button>
        <IconButton label="Settings" click={show('settings')}>
          <SettingsIcon />
        </IconButton>
      </div>
      {!isNarrow && <FindButton />}
      <ScreenLinks />
      {isNarrow && !screen && <FindButton />}
      {screen ?? <ConversationList />}
      <NotificationPrompt />
      <AdminButtons />
      <Footer />
    </nav>
  );
}
