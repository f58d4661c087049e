// Shows the open dialog or profile card. Each is loaded on demand, except the quick switcher (Ctrl-K). People
// start typing right after they press Ctrl-K, so the switcher must open without waiting for a download.
import { QuickSwitcher } from './search/quick_switcher';
import { lazyComponent } from './state/on_demand';
import { useView } from './state/view_state';

const AccountLinkDialog = lazyComponent(
  async () => (await import('./account/invitation_or_reset_link')).AccountLinkDialog,
);
const DeviceLogin = lazyComponent(async () => (await import('./login_methods/device_login')).DeviceLogin);
const FactorPrompt = lazyComponent(async () => (await import('./login_methods/add_factor')).FactorPrompt);
const Settings = lazyComponent(async () => (await import('./account/settings_dialog')).SettingsDialog);
const ProfileDialog = lazyComponent(async () => (await import('./account/profile_form')).ProfileDialog);
const ProfileCard = lazyComponent(async () => (await import('./account/profile_card')).ProfileCard);
const InstallGuide = lazyComponent(async () => (await import('./account/install_guide')).InstallGuide);
const Help = lazyComponent(async () => (await import('./help_dialog')).HelpDialog);
const AdminDialog = lazyComponent(async () => (await import('./admin/admin_dialog')).AdminDialog);
const RoomBrowser = lazyComponent(async () => (await import('./rooms/room_browser')).RoomBrowser);
const NewRoom = lazyComponent(async () => (await import('./rooms/room_browser')).NewRoom);
const NewConversation = lazyComponent(async () => (await import('./rooms/new_conversation')).NewConversation);

function NamedDialog() {
  const name = useView().dialog.value;
  switch (name) {
    case 'switcher':
      return <QuickSwitcher />;
    case 'settings':
      return <Settings />;
    case 'help':
      return <Help />;
    case 'install':
      return <InstallGuide />;
    case 'chat':
    case 'invitations':
    case 'people':
    case 'manage_rooms':
    case 'login':
    case 'bots':
    case 'hooks':
    case 'log':
    case 'health':
      return <AdminDialog tab={name} />;
    case 'profile':
      return <ProfileDialog />;
    case 'rooms':
      return <RoomBrowser />;
    case 'new_room':
      return <NewRoom />;
    case 'new_group':
      return <NewConversation />;
    case 'room': // The open conversation renders these four dialogs.
    case 'add_people':
    case 'pins':
    case 'files':
    case null:
      return null;
  }
}

export function GlobalDialog() {
  const view = useView();
  const card = view.profileCard.value;
  if (view.accountLink.value !== null) return <AccountLinkDialog accountLink={view.accountLink.value} />;
  return (
    <>
      {view.isDeviceLogin.value ? <DeviceLogin /> : <NamedDialog />}
      {view.app.access.chat.value?.secondFactorRequired && <FactorPrompt />}
      {card && <ProfileCard key={card.person.name} {...card} />}
    </>
  );
}
