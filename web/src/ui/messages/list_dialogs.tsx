// Shows the dialog or the picture viewer that the user has opened from a message in a message list. Their
// code is loaded on demand.
import { useLayoutEffect, useMemo } from 'preact/hooks';
import type { ShownMessage, Timeline } from '../../model/contract/messages';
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

// Whether the message has been deleted for everyone since `before` was shown, or is no longer loaded, which normally
// means that it was deleted too.
function isDeletedSince(before: ShownMessage, timeline: Timeline): boolean {
  const now = timeline.latestCopy(before);
  return !now || (now.retracted === true && !before.retracted);
}

export function ListDialogs({ timeline, actions, rules }: ListDialogsProps) {
  const { viewed, openDialog } = actions;
  // The menu and the edit history show the message's text, so they must close when the message is deleted.
  const mustClose = openDialog.value !== null && isDeletedSince(openDialog.value.message, timeline);
  useLayoutEffect(() => {
    if (mustClose) openDialog.value = null;
  }, [mustClose, openDialog]);
  // The picture viewer keeps the messages that were shown when it opened, because new messages can move the
  // timeline's shown range.
  const viewedMessages = useMemo(
    () => timeline.messages.peek().filter(({ files }) => files),
    [timeline, viewed.value],
  );
  if (viewed.value)
    return (
      <PictureViewer
        first={viewed.value}
        candidates={viewedMessages.flatMap((message) => timeline.latestCopy(message)?.files ?? [])}
        close={() => {
          viewed.value = null;
        }}
      />
    );
  return openDialog.value && <MessageDialog actions={actions} rules={rules} peer={timeline.peer.value} />;
}
