// The dialogs of a message: its menu, its edit history and readers, and the delete confirmations.
import type { ComponentChild } from 'preact';
import { ConfirmDialog, Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { CopyIcon, DeleteIcon, EditIcon, EyeIcon, PinIcon, ReactIcon, ReplyIcon } from '../controls/icons';
import { exactNow } from '../state/clock';
import { useQuery } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { namesText } from '../text/labels';
import { dateTimeLabel } from '../text/time_format';
import type { OpenDialog, MessageActions, MessageDialogProps } from './message_actions';
import { allowedActions } from './message_permissions';
import { kEmojis, kEmojisPerRow, EmojiGrid, moveFocusWithArrows, ReactionPicker } from './reactions';

function Menu(props: MessageDialogProps) {
  const { message, actions, rules, near, close } = props;
  const allowed = allowedActions(message, rules, exactNow());
  // The action runs after the menu has closed. Copying and the composer need the focus, which a modal dialog
  // does not give up.
  const item = (icon: ComponentChild, label: string, act: OpenDialog['kind'] | MessageActions['copy']) => (
    <button
      type="button"
      class="menu-item"
      onClick={() => {
        close();
        setTimeout(() => {
          if (typeof act === 'string') actions.showDialog(act, message, near);
          else act(message);
        });
      }}
    >
      {icon}
      {label}
    </button>
  );
  return (
    <Dialog title="Message" class="menu" bare near={near} close={close}>
      <div onKeyDown={moveFocusWithArrows}>
        {allowed.reply && <EmojiGrid {...props} emojis={kEmojis.slice(0, kEmojisPerRow)} />}
        {allowed.reply && item(<ReactIcon />, 'More reactions', 'react')}
        {allowed.reply && item(<ReplyIcon />, 'Reply', actions.reply)}
        {allowed.edit && item(<EditIcon />, 'Edit', actions.edit)}
        {item(<CopyIcon />, 'Copy', actions.copy)}
        {allowed.reply && item(<PinIcon />, message.pinned ? 'Unpin' : 'Pin', actions.pin)}
        {rules.inRoom && item(<EyeIcon />, 'Read by', 'readers')}
        {allowed.hide && item(<DeleteIcon />, 'Delete for me', 'hide')}
        {allowed.retract && item(<DeleteIcon />, 'Delete for everyone', 'retract')}
      </div>
    </Dialog>
  );
}

function HistoryDialog({ kind, message, close }: MessageDialogProps) {
  const { messages } = useTeam();
  const history = useQuery(() => messages.history(message.id ?? 0n), [message]);
  const title = kind === 'readers' ? 'Read by' : 'Edit history';
  return (
    <Dialog title={title} close={close}>
      <div class="dialog-body" tabIndex={0} role="status" aria-label={title}>
        {!history && <p>Loading…</p>}
        {history?.ok === false && <ErrorNotice text={history.message} />}
        {history?.ok && kind === 'readers' && (
          <p>{namesText(history.value.readBy, history.value.readByCount) || 'No one yet.'}</p>
        )}
        {history?.ok &&
          kind === 'earlier' &&
          history.value.edits.map(({ body, at }) => (
            <div>
              <p class="field-hint">{at && dateTimeLabel(at)}</p>
              <p class="preserve-spaces" dir="auto">
                {body}
              </p>
            </div>
          ))}
      </div>
    </Dialog>
  );
}

export function MessageDialog({
  actions,
  rules,
  peer,
}: Pick<MessageDialogProps, 'actions' | 'rules'> & { readonly peer: string }) {
  const { isSelf } = useView();
  const openDialog = actions.openDialog.value;
  if (openDialog === null) return null;
  const close = (): void => {
    actions.openDialog.value = null;
  };
  const props = { ...openDialog, actions, rules, close };
  switch (openDialog.kind) {
    case 'menu':
      return <Menu {...props} />;
    case 'react':
      return <ReactionPicker {...props} />;
    case 'earlier':
    case 'readers':
      return <HistoryDialog {...props} />;
    case 'retract':
      return (
        <ConfirmDialog
          title="Delete for everyone?"
          action="Delete"
          close={close}
          confirm={() => actions.retract(openDialog.message)}
          text="It will be replaced with a note that it was deleted. You can't undo this."
        />
      );
    case 'hide':
      return (
        <ConfirmDialog
          title="Delete this message?"
          action="Delete"
          close={close}
          confirm={() => actions.hide(openDialog.message)}
          text={
            isSelf(peer)
              ? "You can't undo this."
              : `It will be permanently deleted for you. ${peer} will still see it.`
          }
        />
      );
  }
}
