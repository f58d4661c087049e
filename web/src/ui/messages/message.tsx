// One message in a list. Rooms and threads show it as a full-width row below its sender's name, and a direct
// conversation shows it as a bubble.
import { Component } from 'preact';
import { useState } from 'preact/hooks';
import type { ShownMessage } from '../../model/contract/messages';
import { Avatar, Name } from '../controls/avatar';
import { StatusIcon } from '../controls/icons';
import { Attachments } from '../files/attachments';
import { exactNow } from '../state/clock';
import { isUnsent, statusDescription, statusName } from '../text/labels';
import { withLineBreaks } from '../text/line_breaks';
import { endsRightToLeft } from '../text/text_direction';
import { clockLabel, fullLabel, shortClockLabel } from '../text/time_format';
import { MessageBody } from './message_body';
import { MessageFooter } from './message_footer';
import { ThreadIcon } from './message_icons';
import type { MessagePartProps } from './message_props';
import { Toolbar } from './message_toolbar';
import { Quote } from './quote';
import '../styles/messages.css';

export interface MessageProps extends MessagePartProps {
  readonly sender: string;
  readonly beginsGroup: boolean;
  readonly endsGroup: boolean;
  readonly isSaved: boolean;
  // True for the last few rendered messages, whose toolbar is always rendered so that a screen reader or
  // voice control finds its buttons. Other messages put off rendering their toolbar, usually until hover or
  // focus, because it is most of a row's rendering cost.
  readonly isNewest: boolean;
}

function timeAndStatus({ at, status }: ShownMessage, timeLabel = clockLabel) {
  return (
    <span class="message-meta">
      {at !== undefined && (
        <time dateTime={at.toISOString()} data-tip={fullLabel(at)}>
          {timeLabel(at)}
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

// Shows what the message replies to: a quoted message, its thread, or both. Inside a thread, also marks a
// reply that was sent to the conversation too.
function replyContext({ message, active, actions, rules }: MessageProps) {
  const { replyTo, threadId, threadOnly } = message;
  const tab = active ? 0 : -1;
  const isFromThread = threadId !== undefined && rules.threadId === undefined;
  const quotesThread = isFromThread && replyTo?.messageId === threadId;
  return (
    <>
      {isFromThread && (
        <button
          type="button"
          class="thread-marker"
          tabIndex={tab}
          disabled={rules.isPreview === true}
          onClick={() => actions.showInThread(message)}
        >
          <ThreadIcon />
          <span>Replied in a thread{quotesThread && ':'}</span>{' '}
          {quotesThread && <Quote of={replyTo} withoutSender />}
        </button>
      )}
      {threadId !== undefined && !isFromThread && !threadOnly && (
        <span class="thread-marker">Also sent to the {rules.inRoom ? 'room' : 'conversation'}</span>
      )}
      {replyTo && !quotesThread && (
        <button type="button" class="quote" tabIndex={tab} onClick={() => actions.jump(replyTo.messageId)}>
          <span class="visually-hidden">In reply to </span>
          <Quote of={replyTo} />
        </button>
      )}
    </>
  );
}

// The sender's name is not in the tab order. In a room, keyboard users can open another user's profile from
// the message's menu instead.
function senderLine({ message, sender, actions }: MessageProps) {
  return (
    <div class="sender">
      <button
        type="button"
        class="sender-name"
        tabIndex={-1}
        onClick={(event) => actions.showProfile(sender, message.senderId, event.currentTarget)}
      >
        <Avatar name={sender} id={message.senderId} size={36} />
        <Name name={sender} id={message.senderId} />
      </button>{' '}
      {timeAndStatus(message)}
    </div>
  );
}

function classesOf(
  { message, beginsGroup, endsGroup }: MessageProps,
  isRow: boolean,
  wasUnsent: boolean,
): string {
  const classes = ['message', isRow ? 'message-row' : 'message-bubble'];
  if (message.mine) classes.push('message-mine');
  if (wasUnsent) classes.push('message-just-sent');
  if (message.retracted) classes.push('message-retracted');
  else if (message.mentions?.me) classes.push('message-mentions-me');
  if (beginsGroup) classes.push('message-group-start');
  if (endsGroup) classes.push('message-group-end');
  if (message.status === 'failed') classes.push('message-failed');
  else if (isUnsent(message)) classes.push('message-waiting');
  return classes.join(' ');
}

function MessageView(props: MessageProps) {
  const { message, sender, beginsGroup, active, isNewest, actions, rules } = props;
  const [wasHovered, setHovered] = useState(false);
  const [wasUnsent] = useState(message.id === undefined);
  const isRow = rules.inRoom || rules.threadId !== undefined;
  const showsSender = isRow && beginsGroup;
  const body = message.hasOnlyFiles ? '' : withLineBreaks(message.body);
  const files = message.files && <Attachments files={message.files} active={active} view={actions.view} />;
  return (
    <article
      class={classesOf(props, isRow, wasUnsent)}
      data-key={message.key}
      tabIndex={active ? 0 : -1}
      onPointerEnter={() => setHovered(true)}
    >
      {showsSender && senderLine(props)}
      <div class="line">
        <div class={!isRow && endsRightToLeft(body) ? 'bubble bubble-rtl' : 'bubble'}>
          {!showsSender && <span class="visually-hidden">{message.mine && !isRow ? 'You' : sender}: </span>}
          {(message.replyTo !== undefined || message.threadId !== undefined) && replyContext(props)}
          {!isRow && files}
          {!message.hasOnlyFiles && (
            <MessageBody
              text={body.trimEnd()}
              time={isRow ? undefined : clockLabel(message.at ?? exactNow())}
              active={active}
              mentions={message.mentions}
            />
          )}
          {isRow ? files : timeAndStatus(message)}
        </div>
        {isRow && !beginsGroup && timeAndStatus(message, shortClockLabel)}
        {(wasHovered || active || isNewest || message.status === 'queued') && <Toolbar {...props} />}
      </div>
      <MessageFooter {...props} />
    </article>
  );
}

// The list can hold hundreds of messages and changes often, so the list renders a message again only if its
// props changed.
export class Message extends Component<MessageProps> {
  override shouldComponentUpdate(next: MessageProps): boolean {
    return (Object.keys(next) as (keyof MessageProps)[]).some((name) => next[name] !== this.props[name]);
  }

  render() {
    return <MessageView {...this.props} />;
  }
}
