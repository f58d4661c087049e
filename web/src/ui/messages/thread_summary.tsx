// The line below a thread's first message: the participants, the number of replies and the last reply.
import type { ThreadSummary as Summary } from '../../model/contract/messages';
import { Avatar } from '../controls/avatar';
import { nowSignal } from '../state/clock';
import { useProfile, useProfiles, useTeam } from '../state/team_context';
import { plural } from '../text/labels';
import { plainText } from '../text/plain_text';
import { rowLabel } from '../text/time_format';
import '../styles/thread_summary.css';

// Renders the contents of the summary line. The caller must wrap them in an element with the class "thread-summary".
export function ThreadSummary({ threadId, thread }: { readonly threadId: bigint; readonly thread: Summary }) {
  const { replyCount, participantIds, lastReply, lastReplyAt } = thread;
  const unread = useTeam().activity.unreadReplies(threadId);
  const participants = useProfiles(participantIds);
  const lastSender = useProfile(lastReply?.senderId)?.displayName || lastReply?.sender;
  return (
    <>
      <span class="thread-people">
        {participants.map(({ id, name }) => (
          <Avatar key={id} name={name} id={id} size={20} />
        ))}
      </span>
      <b>{plural(replyCount, 'reply', 'replies')}</b> {unread > 0 && <span class="badge">{unread} new</span>}{' '}
      {lastReplyAt && <span class="thread-time">{rowLabel(lastReplyAt, nowSignal.value)}</span>}{' '}
      {lastReply && lastSender && (
        <span class="thread-last">
          <bdi>{lastSender}</bdi>: <bdi>{plainText(lastReply.text)}</bdi>
        </span>
      )}
    </>
  );
}
