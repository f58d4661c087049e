// Turns a conversation's messages into the rows of the message list: day separators, the "New messages"
// divider, and the messages. Consecutive messages form a group if they have the same sender and day, and are
// at most five minutes apart.
import type { ShownMessage } from '../../model/contract/messages';
import { dayLabel, dayNumber } from '../text/time_format';

export const kGroupGap_ms = 300_000;
const kSkew_ms = 3_600_000;

export type Row =
  | { kind: 'day'; key: string; label: string }
  | { kind: 'new'; key: string }
  | { kind: 'message'; key: string; message: ShownMessage; beginsGroup: boolean; endsGroup: boolean };

export type MessageRow = Extract<Row, { kind: 'message' }>;

function continuesGroup(earlier: ShownMessage, later: ShownMessage, now: Date): boolean {
  if (earlier.mine !== later.mine || earlier.senderId !== later.senderId) return false;
  const earlierAt = earlier.at ?? now;
  const laterAt = later.at ?? now;
  return (
    dayNumber(earlierAt) === dayNumber(laterAt) && laterAt.getTime() - earlierAt.getTime() <= kGroupGap_ms
  );
}

// A message in the outbox has no timestamp yet, and is treated as sent now.
export function rowsOf(messages: readonly ShownMessage[], firstUnreadKey: string | null, now: Date): Row[] {
  const rows: Row[] = [];
  let day: number | null = null;
  let newest_ms = 0; // The latest timestamp under the current day separator.
  const opened = new Set<number>();
  messages.forEach((message, index) => {
    const at = message.at ?? now;
    const messageDay = dayNumber(at);
    // Around midnight, a small clock skew must not start the previous day again. A large jump backwards does
    // get a new separator.
    const behind_ms = newest_ms - at.getTime();
    const isSkew = behind_ms > 0 && behind_ms < kSkew_ms;
    if (day === null || (messageDay !== day && !isSkew)) {
      rows.push({
        kind: 'day',
        key: opened.has(messageDay)
          ? `day-${String(messageDay)}-${message.key}`
          : `day-${String(messageDay)}`,
        label: dayLabel(at, now),
      });
      opened.add(messageDay);
      day = messageDay;
      newest_ms = 0;
    }
    newest_ms = Math.max(newest_ms, at.getTime());
    if (message.key === firstUnreadKey) rows.push({ kind: 'new', key: 'unread-divider' });
    const before = messages[index - 1];
    const after = messages[index + 1];
    rows.push({
      kind: 'message',
      key: message.key,
      message,
      beginsGroup:
        before === undefined || message.key === firstUnreadKey || !continuesGroup(before, message, now),
      endsGroup: after === undefined || after.key === firstUnreadKey || !continuesGroup(message, after, now),
    });
  });
  return rows;
}
