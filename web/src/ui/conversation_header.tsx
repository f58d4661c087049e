// The bar above a conversation: its name, its topic, and the buttons for its dialogs. In a narrow pane, the
// topic gets a line of its own and the rarer buttons move into a menu.
import type { ComponentChild } from 'preact';
import { useState } from 'preact/hooks';
import type { Timeline } from '../model/contract/messages';
import type { Room } from '../model/contract/team';
import { Avatar, Name } from './controls/avatar';
import { BackButton } from './controls/back_button';
import { ClusterIcon, FileIcon, MoreIcon, PeopleIcon, PinIcon } from './controls/icons';
import { lazyComponent } from './state/on_demand';
import { LinkedText } from './controls/linked_text';
import { Menu, menuItem } from './messages/menu';
import { CalendarIcon } from './messages/message_icons';
import { ConversationControls } from './rooms/conversation_controls';
import { useProfile, useTeam } from './state/team_context';
import { useView, type DialogName } from './state/view_state';
import { plural, roomSummary } from './text/labels';
import './styles/conversation_header.css';

const JumpToDate = lazyComponent(async () => (await import('./messages/jump_to_date')).JumpToDate);

interface HeaderProps {
  readonly timeline: Timeline;
  readonly room: Room | undefined;
}

function Title({ timeline, room }: HeaderProps) {
  const view = useView();
  const name = timeline.peer.value;
  const id = timeline.peerId.value;
  const profile = useProfile(id);
  const gone = timeline.peerGone.value;
  const stateOfAccount = (): string => {
    // `gone` is also true if the URL names an account that never existed. Only a conversation id shows that
    // the account did exist.
    if (gone && timeline.conversationId.value !== undefined) return 'Account deleted';
    if (view.isSelf(name)) return 'Notes to yourself';
    return profile?.online ? 'Online' : '';
  };
  const state = room?.group
    ? plural(room.memberCount, 'member', 'members')
    : room
      ? roomSummary(room)
      : stateOfAccount();
  const about = room?.topic ?? profile?.about ?? '';
  const showDetails = ({ currentTarget }: { readonly currentTarget: Element }): void => {
    if (room) view.dialog.value = 'room';
    else if (id !== undefined) view.showProfile({ name, id }, currentTarget);
  };
  return (
    <>
      <span class="bar-avatar" onClick={showDetails}>
        <Avatar name={name} id={id} size={32} gone={gone} room={room} />
      </span>
      <h2>
        {room || id === undefined ? (
          <span onClick={showDetails}>
            <Name name={name} room={room} />
          </span>
        ) : (
          <button type="button" onClick={showDetails}>
            <Name name={name} id={id} />
          </button>
        )}
      </h2>
      <div class="bar-sub" title={about}>
        <span class={about === '' ? undefined : 'bar-state'}>
          {state}
          {state !== '' && about !== '' && ' · '}
        </span>
        <bdi>
          <LinkedText text={about} />
        </bdi>
      </div>
    </>
  );
}

function barButton(label: string, icon: ComponentChild, kind: string, act: (near: DOMRect) => void) {
  return (
    <button
      type="button"
      class={`icon-button ${kind}`}
      aria-label={label}
      data-tip={label}
      onClick={(event) => act(event.currentTarget.getBoundingClientRect())}
    >
      {icon}
    </button>
  );
}

function Buttons({ timeline, room }: HeaderProps) {
  const view = useView();
  const isUpgraded = useTeam().activity.isAvailable.value;
  const [menuNear, setMenuNear] = useState<DOMRect>();
  const [isDateShown, setDateShown] = useState(false);
  const conversationId = timeline.conversationId.value;
  const show = (name: DialogName) => (): void => {
    view.dialog.value = name;
  };
  const closeMenu = (): void => setMenuNear(undefined);
  const rare: [label: string, icon: ComponentChild, act: () => void][] = [];
  if (conversationId !== undefined) {
    rare.push(
      ['Pinned messages', <PinIcon />, show('pins')],
      ['Pictures and files', <FileIcon />, show('files')],
    );
    if (isUpgraded) rare.push(['Jump to date', <CalendarIcon />, () => setDateShown(true)]);
  }
  return (
    <div class="bar-buttons">
      {conversationId !== undefined && <ConversationControls conversationId={conversationId} />}
      {rare.map(([label, icon, act]) => barButton(label, icon, 'bar-wide', act))}
      {room && barButton('Members and details', <PeopleIcon />, '', show('room'))}
      <button
        type="button"
        class="icon-button bar-wide"
        aria-label="Cluster"
        data-tip="Cluster status"
        aria-pressed={view.clusterShown.value}
        onClick={() => view.toggleCluster()}
      >
        <ClusterIcon />
      </button>
      {barButton('Conversation options', <MoreIcon />, 'bar-narrow', setMenuNear)}
      {menuNear && (
        <Menu title="Conversation options" near={menuNear} close={closeMenu}>
          {rare.map(([label, icon, act]) => menuItem(icon, label, closeMenu, act))}
          {menuItem(<ClusterIcon />, 'Cluster', closeMenu, () => view.toggleCluster())}
        </Menu>
      )}
      {isDateShown && <JumpToDate timeline={timeline} close={() => setDateShown(false)} />}
    </div>
  );
}

export function ConversationHeader(props: HeaderProps) {
  return (
    <header class="bar conversation-bar">
      <BackButton />
      <Title {...props} />
      <Buttons {...props} />
    </header>
  );
}
