// One message outside its conversation, as an activity item, a saved message or a search result. It has no
// interactive elements, so the caller can wrap it in a button or a link.
import type { ComponentChild } from 'preact';
import { useRef } from 'preact/hooks';
import { showsInline, sizeLabel } from '../../model/common/file_types';
import type { ShownFile } from '../../model/contract/files';
import type { ShownMessage } from '../../model/contract/messages';
import { Avatar, Name } from '../controls/avatar';
import { FileIcon } from '../controls/icons';
import { nowSignal } from '../state/clock';
import { useIsNear, usePicture } from '../state/picture_hooks';
import { useTeam } from '../state/team_context';
import { plainText } from '../text/plain_text';
import { clockLabel, dayNumber, rowLabel } from '../text/time_format';
import { isHiddenFirstMessage, kHiddenFirstMessage } from './message_permissions';
import { ThreadSummary } from './thread_summary';
import '../styles/message_card.css';

type MarkName = (name: string) => ComponentChild;

function CardFile({ file, markName }: { readonly file: ShownFile; readonly markName: MarkName | undefined }) {
  const element = useRef<HTMLSpanElement>(null);
  const isGone = useTeam().files.isGone(file);
  const isPicture = showsInline(file) && !isGone;
  const isNear = useIsNear(element, isPicture);
  const url = usePicture({ file, isPreview: file.previewBytes > 0 }, isPicture && isNear);
  // Remove bidi control characters, which could make "fdp.exe" look like "exe.pdf".
  const name = file.name.replace(/\p{Bidi_Control}/gu, '');
  return (
    <span ref={element} class="card-file">
      {url ? <img src={url} alt="" /> : <FileIcon />}
      <bdi>{isGone ? 'This file was deleted.' : (markName?.(name) ?? name)}</bdi>{' '}
      {!isGone && <small>{sizeLabel(file.sizeBytes)}</small>}
    </span>
  );
}

function timeLabel(at: Date, now: Date): string {
  return dayNumber(at) === dayNumber(now) ? clockLabel(at) : `${rowLabel(at, now)}, ${clockLabel(at)}`;
}

export interface MessageCardProps {
  readonly message: ShownMessage;
  readonly place?: ComponentChild; // Where the message was sent. It is shown after the sender's name.
  readonly body?: ComponentChild; // Replaces the message's text.
  // Renders a file's name, so that a search result can highlight the words that matched.
  readonly markName?: MarkName;
}

export function MessageCard({ message, place, body, markName }: MessageCardProps) {
  const { id, senderId, at, files, thread } = message;
  const isHidden = isHiddenFirstMessage(message);
  const sender = isHidden ? 'Thread' : (message.sender ?? '');
  return (
    <span class="message-card">
      <Avatar name={sender} id={senderId} size={36} />
      <span class="card-head">
        <b>
          <Name name={sender} id={senderId} />
        </b>{' '}
        {place && <span class="card-place">{place}</span>}{' '}
        {at && <time dateTime={at.toISOString()}>{timeLabel(at, nowSignal.value)}</time>}
      </span>{' '}
      {!message.hasOnlyFiles && (
        <span
          class={message.retracted || isHidden ? 'card-text card-text-retracted' : 'card-text'}
          dir="auto"
        >
          {isHidden ? kHiddenFirstMessage : (body ?? plainText(message.body))}
        </span>
      )}{' '}
      {files && files.length > 0 && (
        <span class="card-files">
          {files.map((file) => (
            <CardFile key={file.id} file={file} markName={markName} />
          ))}
        </span>
      )}{' '}
      {thread && id !== undefined && (
        <span class="thread-summary">
          <ThreadSummary threadId={id} thread={thread} />
        </span>
      )}
    </span>
  );
}
