// A message's menu, with a row of quick reactions above all other actions.
import type { ComponentChild } from 'preact';
import type { ShownMessage } from '../../model/contract/messages';
import {
  BookmarkIcon,
  CopyIcon,
  DeleteIcon,
  EditIcon,
  EyeIcon,
  PinIcon,
  ReactIcon,
  ReplyIcon,
} from '../controls/icons';
import { quickEmojis } from '../emoji/recent_emojis';
import { exactNow } from '../state/clock';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { Menu, menuItem } from './menu';
import { ownReaction, type MessageDialogProps, type OpenDialog } from './message_actions';
import { LinkIcon, PersonIcon, ThreadIcon, UnreadIcon } from './message_icons';
import { allowedActions } from './message_permissions';
import { Quote } from './quote';

const kQuickReactions = 6;

function QuickReactions({ message, actions, close }: MessageDialogProps) {
  const { settings } = useView().app;
  return (
    <div class="emojis">
      {quickEmojis(kQuickReactions, settings).map((emoji) => (
        <button
          key={emoji}
          type="button"
          class="icon-button"
          aria-pressed={ownReaction(message, emoji) !== undefined}
          onClick={() => {
            close();
            actions.react(message, emoji);
          }}
        >
          {emoji}
        </button>
      ))}
    </div>
  );
}

export function MessageMenu(props: MessageDialogProps) {
  const { message, actions, rules, near, close } = props;
  const allowed = allowedActions(message, rules, exactNow());
  const isSaved = useTeam().saved.ids.value.has(message.id ?? 0n);
  const { sender, senderId } = message;
  const item = (
    icon: ComponentChild,
    label: string,
    act: OpenDialog['kind'] | ((of: ShownMessage) => void),
  ) =>
    menuItem(icon, label, close, () => {
      if (typeof act === 'string') actions.showDialog(act, message, near);
      else act(message);
    });
  return (
    <Menu title="Message" near={near} close={close}>
      <p class="menu-quote" aria-hidden="true">
        <Quote of={{ messageId: message.id ?? 0n, sender: sender ?? '', senderId, text: message.body }} />
      </p>
      <div class="menu-group">
        {allowed.reply && <QuickReactions {...props} />}
        {allowed.reply && item(<ReactIcon />, 'More reactions', 'react')}
        {allowed.thread && item(<ThreadIcon />, 'Reply in thread', actions.openThread)}
        {allowed.reply && item(<ReplyIcon />, 'Reply', actions.reply)}
        {allowed.edit && item(<EditIcon />, 'Edit', actions.edit)}
      </div>
      <div class="menu-group">
        {item(<CopyIcon />, 'Copy', actions.copy)}
        {item(<LinkIcon />, 'Copy link', actions.copyLink)}
        {allowed.markUnread && item(<UnreadIcon />, 'Mark unread', actions.markUnread)}
        {allowed.save &&
          item(<BookmarkIcon />, isSaved ? 'Remove from saved' : 'Save for later', actions.save)}
        {allowed.reply && item(<PinIcon />, message.pinned ? 'Unpin' : 'Pin', actions.pin)}
        {rules.inRoom && !rules.isPreview && item(<EyeIcon />, 'Read by', 'readers')}
        {sender &&
          rules.inRoom &&
          !message.mine &&
          item(<PersonIcon />, 'View profile', () => actions.showProfile(sender, senderId))}
      </div>
      <div class="menu-group menu-group-danger">
        {allowed.hide && item(<DeleteIcon />, 'Delete for me', 'hide')}
        {allowed.retract && item(<DeleteIcon />, 'Delete for everyone', 'retract')}
      </div>
    </Menu>
  );
}
