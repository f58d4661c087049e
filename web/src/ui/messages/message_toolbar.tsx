// The buttons that appear on a hovered or focused message.
import type { ComponentChild } from 'preact';
import { CloseIcon, CopyIcon, DeleteIcon, EditIcon, MoreIcon, ReactIcon, ReplyIcon } from '../controls/icons';
import { exactNow } from '../state/clock';
import { ThreadIcon } from './message_icons';
import { allowedActions } from './message_permissions';
import type { MessagePartProps } from './message_props';

export function Toolbar({ message, active, actions, rules }: MessagePartProps) {
  // A queued message gets a cancel button here, unless it has files. An upload has its own cancel button.
  const isWaiting = message.status === 'queued' && !message.files;
  const allowed = allowedActions(message, rules, exactNow());
  const tool = (
    label: string,
    icon: ComponentChild,
    kind: string,
    act: (near: DOMRect) => void,
    tip = label,
  ) => (
    <button
      type="button"
      class={`icon-button ${kind}`}
      tabIndex={active ? 0 : -1}
      aria-label={label}
      data-tip={tip}
      onClick={(event) => act(event.currentTarget.getBoundingClientRect())}
    >
      {icon}
    </button>
  );
  return (
    <div class={isWaiting ? 'message-toolbar message-toolbar-waiting' : 'message-toolbar'}>
      {tool('Copy text', <CopyIcon />, 'tool-copy', () => actions.copy(message))}
      {allowed.reply &&
        tool('React', <ReactIcon />, '', (near) => actions.showDialog('react', message, near))}
      {allowed.thread && tool('Reply in thread', <ThreadIcon />, '', () => actions.openThread(message))}
      {allowed.reply &&
        tool(
          'Reply',
          <ReplyIcon />,
          'tool-wide',
          () => actions.reply(message),
          'Reply here with a quote, without starting a thread',
        )}
      {allowed.hide
        ? tool(
            'Delete',
            <DeleteIcon />,
            'tool-wide',
            () => actions.showDialog('hide', message),
            'Delete for me',
          )
        : allowed.edit && tool('Edit', <EditIcon />, 'tool-wide', () => actions.edit(message))}
      {message.id !== undefined &&
        tool('More', <MoreIcon />, '', (near) => actions.showDialog('menu', message, near))}
      {isWaiting &&
        tool('Discard', <CloseIcon />, 'discard', () => actions.discard(message.key), "Don't send")}
    </div>
  );
}
