// Turns a conversation's messages into the rows of the message list: day separators, the "New messages"
// divider, join notices, a thread's reply count, and the messages. Consecutive messages form a group if they
// have the same sender and day, are at most five minutes apart, and have no other row between them.
import type { JoinNotice, ShownMessage } from '../../model/contract/messages';
import { dayLabel, dayNumber } from '../text/time_format';

export const kGroupGap_ms = 300_000;
const kSkew_ms = 3_600_000;
const kMaxNamedJoins = 5;

export type Row =
  | { kind: 'day'; key: string; label: string }
  | { kind: 'new'; key: string }
  | { kind: 'join'; key: string; join: JoinNotice }
  | { kind: 'replies'; key: string; count: number }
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

// Creates a function that must be called once for each row, in order, with the row's time. Each call returns
// the day separator that precedes the row, or undefined if the row needs none.
function daySeparators(now: Date): (at: Date, rowKey: string) => Row | undefined {
  let day: number | undefined;
  let newest_ms = 0; // The latest timestamp under the current day separator.
  const opened = new Set<number>();
  return (at, rowKey) => {
    const rowDay = dayNumber(at);
    // Timestamps can go backwards. Just after midnight, a message whose timestamp is slightly behind must not
    // get a separator for the previous day. A large jump backwards does get a new separator.
    const behind_ms = newest_ms - at.getTime();
    if (rowDay === day || (behind_ms > 0 && behind_ms < kSkew_ms)) {
      newest_ms = Math.max(newest_ms, at.getTime());
      return undefined;
    }
    const key = opened.has(rowDay) ? `day-${rowDay}-${rowKey}` : `day-${rowDay}`;
    opened.add(rowDay);
    day = rowDay;
    newest_ms = at.getTime();
    return { kind: 'day', key, label: dayLabel(at, now) };
  };
}

function mergedJoin(earlier: JoinNotice, later: JoinNotice): JoinNotice {
  const accountIds = [...new Set([...earlier.accountIds, ...later.accountIds])];
  const repeated = earlier.accountIds.length + later.accountIds.length - accountIds.length;
  return {
    ...earlier,
    accountIds: accountIds.slice(0, kMaxNamedJoins),
    count: earlier.count + later.count - repeated,
  };
}

export interface RowExtras {
  readonly joins?: readonly JoinNotice[];
  // Set if the list shows a thread. A row with the number of replies then follows the thread's first message.
  readonly threadId?: bigint | undefined;
}

// Builds the rows of the message list from the messages and the join notices. A message in the outbox has no
// timestamp yet, and is treated as sent now. Consecutive joins of one day share a row.
export function rowsOf(
  messages: readonly ShownMessage[],
  firstUnreadKey: string | null,
  now: Date,
  { joins = [], threadId }: RowExtras = {},
): Row[] {
  const rows: Row[] = [];
  const separatorFor = daySeparators(now);
  const addSeparator = (at: Date, rowKey: string): void => {
    const separator = separatorFor(at, rowKey);
    if (separator) rows.push(separator);
  };
  let nextJoin = 0;
  const addJoinsBefore = (id: bigint | undefined): void => {
    for (let join; (join = joins[nextJoin]) && (id === undefined || join.position < id); ++nextJoin) {
      const key = `join-${String(join.position)}`;
      if (join.at) addSeparator(join.at, key);
      const last = rows.at(-1);
      if (last?.kind === 'join') last.join = mergedJoin(last.join, join);
      else rows.push({ kind: 'join', key, join });
    }
  };
  for (const message of messages) {
    addJoinsBefore(message.id);
    addSeparator(message.at ?? now, message.key);
    if (message.key === firstUnreadKey) rows.push({ kind: 'new', key: 'unread-divider' });
    const last = rows.at(-1);
    const continues = last?.kind === 'message' && continuesGroup(last.message, message, now);
    if (continues) last.endsGroup = false;
    rows.push({ kind: 'message', key: message.key, message, beginsGroup: !continues, endsGroup: true });
    if (threadId !== undefined && message.id === threadId)
      rows.push({ kind: 'replies', key: 'replies', count: message.thread?.replyCount ?? 0 });
  }
  addJoinsBefore(undefined);
  return rows;
}
