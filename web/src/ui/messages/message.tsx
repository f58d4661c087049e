// One message, with its time, delivery status, reactions and toolbar.
import { Component, type ComponentChild } from 'preact';
import type { ShownMessage } from '../../model/contract/messages';
import { Avatar, Name } from '../controls/avatar';
import {
  CloseIcon,
  CopyIcon,
  DeleteIcon,
  EditIcon,
  StatusIcon,
  MoreIcon,
  PinIcon,
  ReactIcon,
  ReplyIcon,
} from '../controls/icons';
import { Attachments, UploadProgress } from '../files/attachments';
import { exactNow } from '../state/clock';
import { useProfiles } from '../state/team_context';
import { isUnsent, statusDescription, statusName } from '../text/labels';
import { withLineBreaks } from '../text/line_breaks';
import { endsRightToLeft } from '../text/text_direction';
import { clockLabel, fullLabel } from '../text/time_format';
import type { MessageActions } from './message_actions';
import { MessageBody } from './message_body';
import { allowedActions, type ConversationRules } from './message_permissions';
import { Quote } from './quote';
import { ReactionButtons } from './reactions';

export interface MessageProps {
  readonly message: ShownMessage;
  readonly sender: string;
  readonly beginsGroup: boolean;
  readonly endsGroup: boolean;
  readonly active: boolean; // Whether its buttons are in the tab order.
  readonly actions: MessageActions;
  readonly rules: ConversationRules;
}

function TimeAndStatus({ message }: { readonly message: ShownMessage }) {
  const status = message.status;
  return (
    <span class="meta">
      {message.at !== undefined && (
        <time dateTime={message.at.toISOString()} data-tip={fullLabel(message.at)}>
          {clockLabel(message.at)}
        </time>
      )}
      {status !== undefined && (
        <span
          class={`mark mark-${status}`}
          role="img"
          aria-label={statusName(status)}
          data-mark={status}
          data-tip={statusDescription(status)}
        >
          <StatusIcon status={status} />
        </span>
      )}
    </span>
  );
}

function Toolbar({ message, active, actions, rules }: MessageProps) {
  const isWaiting = message.status === 'queued' && !message.files; // An upload has its own cancel button.
  const allowed = allowedActions(message, rules, exactNow());
  const tool = (
    label: string,
    icon: ComponentChild,
    kind: string,
    act: (near: DOMRect) => void,
    tip = label,
  ) => (
    <button
      type="button"
      class={`icon-button ${kind}`}
      tabIndex={active ? 0 : -1}
      aria-label={label}
      data-tip={tip}
      onClick={(event) => act(event.currentTarget.getBoundingClientRect())}
    >
      {icon}
    </button>
  );
  // The toolbar has a fixed width, so the bubble's width does not depend on which buttons are shown.
  return (
    <div class={isWaiting ? 'tools tools-waiting' : 'tools'}>
      {tool('Copy text', <CopyIcon />, '', () => actions.copy(message))}
      {allowed.reply &&
        tool('React', <ReactIcon />, 'tool-wide', (near) => actions.showDialog('react', message, near))}
      {allowed.reply && tool('Reply', <ReplyIcon />, 'tool-wide', () => actions.reply(message))}
      {allowed.hide
        ? tool(
            'Delete',
            <DeleteIcon />,
            'tool-wide',
            () => actions.showDialog('hide', message),
            'Delete for me',
          )
        : allowed.edit && tool('Edit', <EditIcon />, 'tool-wide', () => actions.edit(message))}
      {message.id !== undefined &&
        tool('More', <MoreIcon />, '', (near) => actions.showDialog('menu', message, near))}
      {isWaiting &&
        tool('Discard', <CloseIcon />, 'discard', () => actions.discard(message.key), "Don't send")}
    </div>
  );
}

// The line below a message with its reactions and its "Pinned" and "Edited" labels.
function MessageFooter({ message, active, actions, rules }: MessageProps) {
  const { reactions = [], edited, pinned } = message;
  const tab = active ? 0 : -1;
  if (reactions.length === 0 && !edited && !pinned) return null;
  return (
    <div class="notes">
      <ReactionButtons message={message} active={active} actions={actions} rules={rules} />
      {pinned && (
        <span class="note">
          <PinIcon />
          Pinned
        </span>
      )}
      {edited && (
        <button
          type="button"
          class="note"
          tabIndex={tab}
          data-tip="Show edit history"
          onClick={() => actions.showDialog('earlier', message)}
        >
          Edited
        </button>
      )}
    </div>
  );
}

// Shown below an unsent message: its upload progress, or why it failed, with the matching buttons.
function SendProgress({ message, actions }: Pick<MessageProps, 'message' | 'actions'>) {
  if (message.files && message.status === 'queued')
    return <UploadProgress message={message} cancel={() => actions.discard(message.key)} />;
  if (message.status !== 'failed') return null;
  return (
    <div class="send-progress">
      <span>{message.failure ?? 'Not delivered.'}</span>
      {message.canRetry !== false && (
        <button type="button" class="text-button" onClick={() => actions.retry(message.key)}>
          Retry
        </button>
      )}
      <button type="button" class="text-button" onClick={() => actions.discard(message.key)}>
        Discard
      </button>
    </div>
  );
}

function MessageView(props: MessageProps) {
  const { message, sender, beginsGroup, endsGroup, active, actions, rules } = props;
  const { mentions, replyTo, senderId } = message;
  const mentioned = [
    ...useProfiles(mentions?.ids ?? []).map(({ name }) => name),
    ...(mentions?.all ? ['all'] : []),
  ];
  const showsSender = rules.inRoom && !message.mine;
  const body = message.hasOnlyFiles ? '' : withLineBreaks(message.body);
  const classes = ['message'];
  if (message.mine) classes.push('message-mine');
  if (showsSender) classes.push('message-with-sender');
  if (message.retracted) classes.push('message-retracted');
  else if (mentions?.me) classes.push('message-mentions-me');
  if (beginsGroup) classes.push('message-group-start');
  if (endsGroup) classes.push('message-group-end');
  if (message.status === 'failed') classes.push('message-failed');
  else if (isUnsent(message)) classes.push('message-waiting');
  return (
    <article class={classes.join(' ')} data-key={message.key} tabIndex={active ? 0 : -1}>
      {showsSender && beginsGroup && (
        <div class="sender">
          <Avatar name={sender} id={senderId} size={32} />
          <Name name={sender} id={senderId} />
        </div>
      )}
      <div class="line">
        <div class={endsRightToLeft(body) ? 'bubble bubble-rtl' : 'bubble'}>
          {!(showsSender && beginsGroup) && <span class="vh">{sender}: </span>}
          {replyTo && (
            <button
              type="button"
              class="quote"
              tabIndex={active ? 0 : -1}
              onClick={() => actions.jump(replyTo.messageId)}
            >
              <span class="vh">In reply to </span>
              <Quote of={replyTo} />
            </button>
          )}
          {message.files && <Attachments files={message.files} active={active} view={actions.view} />}
          {!message.hasOnlyFiles && (
            <MessageBody
              text={body.trimEnd()}
              time={clockLabel(message.at ?? exactNow())}
              active={active}
              mentioned={mentioned}
            />
          )}
          <TimeAndStatus message={message} />
        </div>
        <Toolbar {...props} />
      </div>
      <MessageFooter {...props} />
      <SendProgress message={message} actions={actions} />
    </article>
  );
}

// The list holds up to 300 messages and changes often, so a message renders again only if its props changed.
export class Message extends Component<MessageProps> {
  override shouldComponentUpdate(next: MessageProps): boolean {
    return (Object.keys(next) as (keyof MessageProps)[]).some((name) => next[name] !== this.props[name]);
  }

  render() {
    return <MessageView {...this.props} />;
  }
}
