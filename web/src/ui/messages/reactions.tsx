// Emoji reactions: the buttons below a message, and the picker.
import { useState } from 'preact/hooks';
import type { ShownMessage } from '../../model/contract/messages';
import { Dialog } from '../controls/dialog';
import { Field } from '../controls/text_field';
import { namesText } from '../text/labels';
import type { MessageActions, MessageDialogProps } from './message_actions';
import type { ConversationRules } from './message_permissions';

export const kEmojis = '👍 ❤️ 😂 🎉 👀 ✅ 🙏 👏 🙌 🔥 🚀 💯 😊 😮 😢 🤔 😅 👎 👋 💪 💡 ☕ ❓ ❌'.split(' ');
export const kEmojisPerRow = 6;

export function EmojiGrid({
  emojis,
  message,
  actions,
  close,
}: MessageDialogProps & { readonly emojis: readonly string[] }) {
  const isMine = (emoji: string): boolean =>
    message.reactions?.some((each) => each.emoji === emoji && each.mine) ?? false;
  return (
    <div class="emojis">
      {emojis.map((emoji) => (
        <button
          key={emoji}
          type="button"
          class="icon-button"
          aria-pressed={isMine(emoji)}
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

export function moveFocusWithArrows(event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void {
  const buttons = [...event.currentTarget.querySelectorAll('button')];
  const at = buttons.findIndex((button) => button === event.target);
  const down = buttons[at]?.closest('.emojis') ? kEmojisPerRow : 1;
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -down, ArrowDown: down }[event.key];
  if (step === undefined || at < 0) return;
  event.preventDefault();
  buttons[at + step]?.focus();
}

export function ReactionPicker(props: MessageDialogProps) {
  const { message, actions, near, close } = props;
  const [typed, setTyped] = useState('');
  return (
    <Dialog title="React" class="menu" bare near={near} close={close}>
      <form
        onKeyDown={moveFocusWithArrows}
        onSubmit={(event) => {
          event.preventDefault();
          close();
          if (typed.trim() !== '') actions.react(message, typed.trim());
        }}
      >
        <EmojiGrid {...props} emojis={kEmojis} />
        <Field
          label="Or type any emoji and press Enter"
          name="emoji"
          autocomplete="off"
          value={typed}
          change={setTyped}
        />
      </form>
    </Dialog>
  );
}

interface ReactionButtonsProps {
  readonly message: ShownMessage;
  readonly active: boolean; // Whether the buttons are in the tab order.
  readonly actions: MessageActions;
  readonly rules: ConversationRules;
}

// One button for each emoji that the message has received. A click adds or removes the user's own reaction.
export function ReactionButtons({ message, active, actions, rules }: ReactionButtonsProps) {
  return (
    <>
      {message.reactions?.map(({ emoji, count, names, mine }) => (
        <button
          key={emoji}
          type="button"
          class="reaction"
          tabIndex={active ? 0 : -1}
          disabled={rules.isClosed}
          aria-pressed={mine}
          aria-label={`${emoji} ${count}: ${namesText(names, count)}`}
          data-tip={namesText(names, count)}
          onClick={() => actions.react(message, emoji)}
        >
          <span class="emoji">{emoji}</span> {count}
        </button>
      ))}
    </>
  );
}
