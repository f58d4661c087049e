// The dialogs of a message: its menu, its edit history and readers, and the delete confirmations.
import type { ComponentChild } from 'preact';
import { useAnswer } from '../state/query_hooks';
import { exactNow } from '../state/clock';
import { Problem } from '../controls/form_controls';
import { ConfirmDialog, Dialog } from '../controls/dialog';
import { CopyIcon, DeleteIcon, EditIcon, EyeIcon, PinIcon, ReactIcon, ReplyIcon } from '../controls/icons';
import { powersOver } from './message_permissions';
import { momentLabel } from '../text/time_format';
import { namesText } from '../text/labels';
import type { Asked, MessageActions, MessageDialogProps } from './message_actions';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { kEmojis, kInMenu, Emojis, walk, Picker } from './reactions';

function Menu(props: MessageDialogProps) {
  const { message, actions, rules, near, close } = props;
  const may = powersOver(message, rules, exactNow());
  // The action runs after the menu has closed. Copying and the composer need the focus, which a modal dialog
  // does not give up.
  const item = (icon: ComponentChild, label: string, act: Asked['what'] | MessageActions['copy']) => (
    <button type="button" class="menu-item" onClick={() => { close(); setTimeout(() => { if (typeof act === 'string') actions.ask(act, message, near); else act(message); }); }}>{icon}{label}</button>
  );
  return (
    <Dialog title="Message" class="menu" bare near={near} close={close}>
      <div onKeyDown={walk}>
        {may.answer && <Emojis {...props} among={kEmojis.slice(0, kInMenu)} />}
        {may.answer && item(<ReactIcon />, 'More reactions', 'react')}
        {may.answer && item(<ReplyIcon />, 'Reply', actions.reply)}
        {may.edit && item(<EditIcon />, 'Edit', actions.edit)}
        {item(<CopyIcon />, 'Copy', actions.copy)}
        {may.answer && item(<PinIcon />, message.pinned ? 'Unpin' : 'Pin', actions.pin)}
        {rules.inRoom && item(<EyeIcon />, 'Read by', 'readers')}
        {may.hide && item(<DeleteIcon />, 'Delete for me', 'hide')}
        {may.retract && item(<DeleteIcon />, 'Delete for everyone', 'retract')}
      </div>
    </Dialog>
  );
}

function Story({ what, message, close }: MessageDialogProps) {
  const { messages } = useTeam();
  const story = useAnswer(() => messages.story(message.id ?? 0n), [message]);
  const title = what === 'readers' ? 'Read by' : 'Edit history';
  return (
    <Dialog title={title} close={close}>
      <div class="dialog-body" tabIndex={0} role="status" aria-label={title}>
        {!story && <p>Loading…</p>}
        {story?.ok === false && <Problem text={story.message} />}
        {story?.ok && what === 'readers' && <p>{namesText(story.value.readBy, story.value.readByCount) || 'No one yet.'}</p>}
        {story?.ok && what === 'earlier' && story.value.earlier.map(({ body, at }) => (
          <div><p class="field-hint">{at && momentLabel(at)}</p><p class="preserve-spaces" dir="auto">{body}</p></div>
        ))}
      </div>
    </Dialog>
  );
}

export function MessageDialog({ actions, rules, peer }: Pick<MessageDialogProps, 'actions' | 'rules'> & { readonly peer: string }) {
  const { isSelf } = useView();
  const asked = actions.asked.value;
  if (asked === null) return null;
  const close = (): void => { actions.asked.value = null; };
  const props = { ...asked, actions, rules, close };
  switch (asked.what) {
    case 'menu': return <Menu {...props} />;
    case 'react': return <Picker {...props} />;
    case 'earlier':
    case 'readers': return <Story {...props} />;
    case 'retract':
      return <ConfirmDialog title="Delete for everyone?" action="Delete" close={close} confirm={() => { actions.retract(asked.message); }} text="It will be replaced with a note that it was deleted. You can't undo this." />;
    case 'hide':
      return <ConfirmDialog title="Delete this message?" action="Delete" close={close} confirm={() => { actions.hide(asked.message); }}
        text={isSelf(peer) ? "You can't undo this." : `It will be permanently deleted for you. ${peer} will still see it.`} />;
  }
}
