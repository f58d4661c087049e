// The emoji reactions below a message.
import type { ShownMessage } from '../../model/contract/messages';
import { namesText } from '../text/labels';
import type { MessageActions } from './message_actions';
import type { ConversationRules } from './message_permissions';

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
