// The props that a message shares with its parts.
import type { ShownMessage } from '../../model/contract/messages';
import type { MessageActions } from './message_actions';
import type { ConversationRules } from './message_permissions';

export interface MessagePartProps {
  readonly message: ShownMessage;
  readonly active: boolean; // Whether its buttons are in the tab order.
  readonly actions: MessageActions;
  readonly rules: ConversationRules;
}
