// The context menu of a conversation in the sidebar.
import type { ComponentChild } from 'preact';
import { useState } from 'preact/hooks';
import type { ConversationRow } from '../../model/contract/app';
import type { Outcome } from '../../model/contract/common';
import { BellIcon, ReadIcon, SettingsIcon, StarIcon } from '../controls/icons';
import { Menu, menuItem } from '../messages/menu';
import { favoriteActionOf, kPartialMute, NotificationsDialog } from '../rooms/conversation_controls';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { isDirect } from './sections';

interface RowMenuProps {
  readonly id: bigint;
  readonly row: ConversationRow;
  readonly near: DOMRect;
  readonly close: () => void;
}

export function RowMenu({ id, row, near, close }: RowMenuProps) {
  const view = useView();
  const { activity, preferences, rooms } = useTeam();
  const [showsSettings, setShowsSettings] = useState(false);
  if (showsSettings) return <NotificationsDialog id={id} row={row} near={near} close={close} />;
  const item = (icon: ComponentChild, label: string, act: () => Promise<Outcome>) =>
    menuItem(icon, label, close, () => {
      void act().then((outcome) => {
        if (!outcome.ok) view.showToast(outcome.message);
      });
    });
  const isSilenced = row.level === 'nothing';
  const isMuted = isSilenced || row.room?.muted === true;
  const unmute = () =>
    isSilenced ? preferences.setLevel(id, isDirect(row) ? 'all' : 'mentions') : rooms.mute(id, false);
  return (
    <Menu title="Conversation" near={near} close={close}>
      {item(<ReadIcon />, 'Mark as read', () => activity.markConversationRead(id, row.room !== undefined))}
      {item(<StarIcon isFilled={row.favorite} />, favoriteActionOf(row), () =>
        preferences.setFavorite(id, !row.favorite),
      )}
      {isMuted && item(<BellIcon />, 'Unmute', unmute)}
      {!isMuted && !isDirect(row) && item(<BellIcon isOff />, kPartialMute, () => rooms.mute(id, true))}
      {!isSilenced && item(<BellIcon isOff />, 'Mute completely', () => preferences.setLevel(id, 'nothing'))}
      <button type="button" class="menu-item" aria-haspopup="dialog" onClick={() => setShowsSettings(true)}>
        <SettingsIcon />
        Notification settings
      </button>
    </Menu>
  );
}
