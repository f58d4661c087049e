// The actions of a message's toolbar and menu, and the state that they set: an open dialog, or a reply or
// edit in the composer.
import { signal, type Signal } from '@preact/signals';
import type { Quoted, ShownMessage, Timeline } from '../../model/contract/messages';
import type { Outcome } from '../../model/contract/common';
import type { ShownFile } from '../../model/contract/files';
import type { Messages } from '../../model/contract/team';
import { copyText } from '../controls/clipboard';
import { withLineBreaks } from '../text/line_breaks';
import type { Rules } from './message_permissions';
import type { View } from '../state/view_state';

export interface Asked {
  readonly what: 'menu' | 'react' | 'hide' | 'retract' | 'earlier' | 'readers';
  readonly message: ShownMessage;
  readonly near: DOMRect | undefined;
}

// A reply, or an edit if `edited` is set. An edit has its own text, and leaves the draft untouched.
export interface Task { readonly about: Quoted; readonly edited?: Signal<string> }

const quoted = ({ id = 0n, sender = '', senderId, body }: ShownMessage): Quoted => ({ messageId: id, sender, senderId, text: body });

export function actionsFor(view: View, messages: Messages, timeline: Timeline) {
  const asked = signal<Asked | null>(null);
  const task = signal<Task | null>(null);
  const viewed = signal<ShownFile | null>(null);
  const tell = (acting: Promise<Outcome>, success = ''): void => { void acting.then((outcome) => { view.say(outcome.ok ? success : outcome.message); }); };
  return {
    asked,
    task,
    viewed,
    view: (file: ShownFile) => { viewed.value = file; },
    ask: (what: Asked['what'], message: ShownMessage, near?: DOMRect) => { asked.value = { what, message, near }; },
    copy: (message: ShownMessage) => {
      void copyText(withLineBreaks(message.body)).then((isCopied) => { view.say(isCopied ? 'Copied.' : "Couldn't copy to the clipboard. Select the text and copy it instead."); });
    },
    reply: (message: ShownMessage) => { task.value = { about: quoted(message) }; },
    edit: (message: ShownMessage) => { task.value = { about: quoted(message), edited: signal(message.hasOnlyFiles ? '' : message.body) }; },
    react: ({ id = 0n, reactions }: ShownMessage, emoji: string) => { tell(messages.react(id, emoji, !reactions?.some((each) => each.emoji === emoji && each.mine))); },
    pin: ({ id = 0n, pinned }: ShownMessage) => { tell(messages.pin(id, !pinned), pinned ? 'Unpinned.' : 'Pinned.'); },
    retract: ({ id = 0n }: ShownMessage) => { tell(messages.retract(id), 'Deleted for everyone.'); },
    hide: ({ key }: ShownMessage) => { tell(timeline.remove([key]), 'Deleted for you.'); },
    jump: (id: bigint) => { view.sought.value = id; },
    retry: (key: string) => { timeline.retry(key); },
    discard: (key: string) => { timeline.discard(key); },
  };
}

export type MessageActions = ReturnType<typeof actionsFor>;

export interface MessageDialogProps extends Asked { readonly actions: MessageActions; readonly rules: Rules; readonly close: () => void }
