// The dialogs of a message: the menu, the emoji picker, the edit history, the list of people who have read
// the message, and the delete confirmations.
import { ConfirmDialog, Dialog } from '../controls/dialog';
import { ErrorNotice } from '../controls/form_controls';
import { EmojiPicker } from '../emoji/emoji_picker';
import { useQuery } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { namesText } from '../text/labels';
import { dateTimeLabel } from '../text/time_format';
import type { MessageDialogProps } from './message_actions';
import { MessageMenu } from './message_menu';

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
      return <MessageMenu {...props} />;
    case 'react':
      return (
        <EmojiPicker
          title="React"
          near={openDialog.near}
          chosen={openDialog.message.reactions?.filter(({ mine }) => mine).map(({ emoji }) => emoji) ?? []}
          pick={(emoji) => actions.react(openDialog.message, emoji)}
          close={close}
        />
      );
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
