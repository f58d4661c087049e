// The actions of a message's toolbar and menu, and the state of the dialogs that they open.
import { batch, signal } from '@preact/signals';
import type { Outcome } from '../../model/contract/common';
import type { ShownFile } from '../../model/contract/files';
import type { QuotedMessage, ShownMessage, Timeline } from '../../model/contract/messages';
import type { Team } from '../../model/contract/team';
import { copyText } from '../controls/clipboard';
import { sameEmoji } from '../emoji/recent_emojis';
import { linkTo } from '../state/routes';
import type { View } from '../state/view_state';
import { withLineBreaks } from '../text/line_breaks';
import type { ConversationRules } from './message_permissions';

export interface OpenDialog {
  readonly kind: 'menu' | 'react' | 'hide' | 'retract' | 'earlier' | 'readers';
  readonly message: ShownMessage;
  readonly near: DOMRect | undefined;
}

const quoted = ({ id = 0n, sender = '', senderId, body }: ShownMessage): QuotedMessage => ({
  messageId: id,
  sender,
  senderId,
  text: body,
});

export const ownReaction = ({ reactions }: ShownMessage, emoji: string) =>
  reactions?.find((each) => each.mine && sameEmoji(each.emoji, emoji));

function clipboardActions(view: View) {
  const copy = (text: string, success: string): void => {
    void copyText(text).then((isCopied) => {
      view.showToast(
        isCopied ? success : "Couldn't copy to the clipboard. Select the text and copy it instead.",
      );
    });
  };
  return {
    copy: (message: ShownMessage) => copy(withLineBreaks(message.body), 'Copied.'),
    copyLink: ({ id = 0n }: ShownMessage) => copy(linkTo(id), 'Link copied.'),
  };
}

function writeActions(view: View, { messages, saved }: Team, timeline: Timeline) {
  const report = (action: Promise<Outcome>, success = ''): void => {
    void action.then((outcome) => view.showToast(outcome.ok ? success : outcome.message));
  };
  return {
    react: (message: ShownMessage, emoji: string) => {
      const own = ownReaction(message, emoji);
      report(messages.react(message.id ?? 0n, own?.emoji ?? emoji, own === undefined));
    },
    pin: ({ id = 0n, pinned }: ShownMessage) =>
      report(messages.pin(id, !pinned), pinned ? 'Unpinned.' : 'Pinned.'),
    save: ({ id = 0n }: ShownMessage) => {
      const isSaved = saved.ids.peek().has(id);
      report(saved.set(id, !isSaved), isSaved ? 'Removed from saved messages.' : 'Saved for later.');
    },
    markUnread: ({ id = 0n }: ShownMessage) => report(timeline.markUnread(id), 'Marked as unread.'),
    retract: ({ id = 0n }: ShownMessage) => report(messages.retract(id), 'Deleted for everyone.'),
    hide: ({ key }: ShownMessage) => report(timeline.remove([key]), 'Deleted for you.'),
    retry: (key: string) => timeline.retry(key),
    discard: (key: string) => timeline.discard(key),
  };
}

// The signal through which other views ask a timeline's list to jump to a message.
export const jumpTargetOf = (view: View, timeline: Timeline) =>
  timeline.threadId === undefined ? view.jumpTarget : view.threadJumpTarget;

// Starting a reply or another edit discards the text of an open edit. If that text has unsaved changes, this function
// asks the user to save or cancel the edit first, and returns false.
function mayDiscardEdit(view: View, timeline: Timeline): boolean {
  const edit = timeline.editing.peek();
  if (!edit || edit.text === '') return true;
  const message = timeline.messages.peek().find(({ id }) => id === edit.messageId);
  if (edit.text === message?.body) return true;
  view.showToast('Save or cancel your edit first.');
  return false;
}

export function actionsFor(view: View, team: Team, timeline: Timeline) {
  const openDialog = signal<OpenDialog | null>(null);
  const viewed = signal<ShownFile | null>(null);
  return {
    ...clipboardActions(view),
    ...writeActions(view, team, timeline),
    openDialog,
    viewed,
    view: (file: ShownFile) => {
      viewed.value = file;
    },
    showDialog: (kind: OpenDialog['kind'], message: ShownMessage, near?: DOMRect) => {
      openDialog.value = { kind, message, near };
    },
    showProfile: (name: string, id: bigint, anchor?: Element) => view.showProfile({ name, id }, anchor),
    reply: (message: ShownMessage) => {
      if (!mayDiscardEdit(view, timeline)) return;
      batch(() => {
        timeline.editing.value = null;
        timeline.replyTarget.value = quoted(message);
      });
    },
    edit: ({ id = 0n, hasOnlyFiles, body }: ShownMessage) => {
      if (!mayDiscardEdit(view, timeline)) return;
      timeline.editing.value = { messageId: id, text: hasOnlyFiles ? '' : body };
    },
    openThread: ({ id = 0n, threadId = id }: ShownMessage) => view.openThread(threadId),
    showInThread: ({ id = 0n, threadId = id }: ShownMessage) => view.openThread(threadId, id),
    // Jumps to a quoted message. If the message is not in this list, its location is looked up first, because
    // it may belong to another list. For example, a message in the conversation can quote a reply in a
    // thread, and the reverse.
    jump: (id: bigint) => {
      const jumpHere = (): void => {
        batch(() => {
          view.jumpIsActivity.value = false;
          jumpTargetOf(view, timeline).value = id;
        });
      };
      if (timeline.messages.peek().some((message) => message.id === id)) jumpHere();
      else
        void team.messages.locate(id).then((found) => {
          if (!found.ok || found.value.threadId === timeline.threadId) jumpHere();
          else view.openMessage({ ...found.value, messageId: id });
        });
    },
  };
}

export type MessageActions = ReturnType<typeof actionsFor>;

export interface MessageDialogProps extends OpenDialog {
  readonly actions: MessageActions;
  readonly rules: ConversationRules;
  readonly close: () => void;
}
