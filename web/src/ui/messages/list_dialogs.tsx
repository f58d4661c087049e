// Shows the dialog or the picture viewer that the user has opened from a message in a message list. Their
// code is loaded on demand.
import type { Timeline } from '../../model/contract/messages';
import { lazyComponent } from '../state/on_demand';
import type { MessageActions } from './message_actions';
import type { ConversationRules } from './message_permissions';

const MessageDialog = lazyComponent(async () => (await import('./message_dialogs')).MessageDialog);
const PictureViewer = lazyComponent(async () => (await import('../files/picture_viewer')).PictureViewer);

export const preloadMessageDialogs = (): void => MessageDialog.preload();

interface ListDialogsProps {
  readonly timeline: Timeline;
  readonly actions: MessageActions;
  readonly rules: ConversationRules;
}

export function ListDialogs({ timeline, actions, rules }: ListDialogsProps) {
  const { viewed, openDialog } = actions;
  if (viewed.value)
    return (
      <PictureViewer
        first={viewed.value}
        candidates={timeline.messages.peek().flatMap(({ files = [] }) => files)}
        close={() => {
          viewed.value = null;
        }}
      />
    );
  return openDialog.value && <MessageDialog actions={actions} rules={rules} peer={timeline.peer.value} />;
}
