// The actions of a message's toolbar and menu, and the state that they set: an open dialog, or a reply or
// edit in the composer.
import { signal, type Signal } from '@preact/signals';
import type { Outcome } from '../../model/contract/common';
import type { ShownFile } from '../../model/contract/files';
import type { QuotedMessage, ShownMessage, Timeline } from '../../model/contract/messages';
import type { Messages } from '../../model/contract/team';
import { copyText } from '../controls/clipboard';
import type { View } from '../state/view_state';
import { withLineBreaks } from '../text/line_breaks';
import type { ConversationRules } from './message_permissions';

export interface OpenDialog {
  readonly kind: 'menu' | 'react' | 'hide' | 'retract' | 'earlier' | 'readers';
  readonly message: ShownMessage;
  readonly near: DOMRect | undefined;
}

// A reply, or an edit if `edited` is set. An edit has its own text, and leaves the draft untouched.
export interface ComposerTask {
  readonly message: QuotedMessage;
  readonly edited?: Signal<string>;
}

const quoted = ({ id = 0n, sender = '', senderId, body }: ShownMessage): QuotedMessage => ({
  messageId: id,
  sender,
  senderId,
  text: body,
});

export function actionsFor(view: View, messages: Messages, timeline: Timeline) {
  const openDialog = signal<OpenDialog | null>(null);
  const task = signal<ComposerTask | null>(null);
  const viewed = signal<ShownFile | null>(null);
  const reportOutcome = (action: Promise<Outcome>, success = ''): void => {
    void action.then((outcome) => view.showToast(outcome.ok ? success : outcome.message));
  };
  return {
    openDialog,
    task,
    viewed,
    view: (file: ShownFile) => {
      viewed.value = file;
    },
    showDialog: (kind: OpenDialog['kind'], message: ShownMessage, near?: DOMRect) => {
      openDialog.value = { kind, message, near };
    },
    copy: (message: ShownMessage) => {
      void copyText(withLineBreaks(message.body)).then((isCopied) => {
        view.showToast(
          isCopied ? 'Copied.' : "Couldn't copy to the clipboard. Select the text and copy it instead.",
        );
      });
    },
    reply: (message: ShownMessage) => {
      task.value = { message: quoted(message) };
    },
    edit: (message: ShownMessage) => {
      task.value = { message: quoted(message), edited: signal(message.hasOnlyFiles ? '' : message.body) };
    },
    react: ({ id = 0n, reactions }: ShownMessage, emoji: string) =>
      reportOutcome(messages.react(id, emoji, !reactions?.some((each) => each.emoji === emoji && each.mine))),
    pin: ({ id = 0n, pinned }: ShownMessage) =>
      reportOutcome(messages.pin(id, !pinned), pinned ? 'Unpinned.' : 'Pinned.'),
    retract: ({ id = 0n }: ShownMessage) => reportOutcome(messages.retract(id), 'Deleted for everyone.'),
    hide: ({ key }: ShownMessage) => reportOutcome(timeline.remove([key]), 'Deleted for you.'),
    jump: (id: bigint) => {
      view.jumpTarget.value = id;
    },
    retry: (key: string) => timeline.retry(key),
    discard: (key: string) => timeline.discard(key),
  };
}

export type MessageActions = ReturnType<typeof actionsFor>;

export interface MessageDialogProps extends OpenDialog {
  readonly actions: MessageActions;
  readonly rules: ConversationRules;
  readonly close: () => void;
}
