// Decides in which section of the sidebar each conversation appears, and in which order.
import type { Activity } from '../../model/contract/activity';
import type { ConversationRow } from '../../model/contract/app';

const kSections = ['unread', 'favorites', 'rooms', 'direct'] as const;
export type SectionName = (typeof kSections)[number];

export interface PlacedRow {
  readonly row: ConversationRow;
  readonly section: SectionName;
  readonly staysVisible: boolean; // The row is shown even if its section is collapsed.
}

// A list of up to this many rows fits on the screen, so its unread rows need no section of their own.
const kShortList = 10;

// A conversation that is muted completely (notification level "nothing") is never shown as unread in the
// sidebar. It can still appear in Activity.
export const isUnread = (row: ConversationRow): boolean =>
  row.level !== 'nothing' && (row.unread > 0 || row.forMe > 0);
export const isDirect = (row: ConversationRow): boolean => !row.room || row.group !== undefined;

// Returns the next unread conversation in the given direction, wrapping around, or null if there is none.
export function nextUnread(
  rows: readonly ConversationRow[],
  from: number,
  step: 1 | -1,
): ConversationRow | null {
  for (let tried = 1; tried <= rows.length; tried += 1) {
    const index =
      ((((from < 0 && step === -1 ? rows.length : from) + step * tried) % rows.length) + rows.length) %
      rows.length;
    const row = rows[index];
    if (row !== undefined && index !== from && isUnread(row)) return row;
  }
  return null;
}

// Returns the conversations that Activity lists as unread, which are normally the direct and group
// conversations. In each returned row, the unread count `forMe` leaves out thread-only replies, because
// Activity lists those separately. If the cluster's state format is too old to have activity items, the rooms
// with mentions are listed too.
export function conversationsInActivity(
  rows: readonly ConversationRow[],
  activity: Activity,
): ConversationRow[] {
  const countOf = (row: ConversationRow): number => {
    if (!row.room || !activity.isAvailable.value) return row.forMe - activity.unreadInDirectThreads(row.id);
    // A group counts as an unread conversation only if its notification level is "all". At the other levels, only its
    // mentions and followed threads matter, and Activity already lists those as separate entries.
    return isDirect(row) && row.level === 'all' ? row.unread : 0;
  };
  return rows.map((row) => ({ ...row, forMe: countOf(row) })).filter(({ forMe }) => forMe > 0);
}

// Counts the unread entries of the Activity screen, except those of conversations that are muted completely.
export function activityBadgeCount(rows: readonly ConversationRow[], activity: Activity): number {
  let items = activity.unreadCount.value;
  let threads = activity.directThreads.value;
  for (const { id, level, room, forMe } of rows) {
    if (level !== 'nothing') continue;
    if (room) items -= forMe;
    else threads = threads.filter(({ peer }) => peer.conversationId !== id);
  }
  // The rooms' counts can load before the activity does, and `items` can be negative until then.
  return (
    Math.max(0, items) + threads.length + conversationsInActivity(rows.filter(isUnread), activity).length
  );
}

const defaultSectionOf = (row: ConversationRow): SectionName =>
  row.favorite ? 'favorites' : isDirect(row) ? 'direct' : 'rooms';

// A conversation without a committed message has no time, and is sorted as the newest.
const time_ms = (row: ConversationRow): number => row.lastAt?.getTime() ?? Number.MAX_SAFE_INTEGER;

const bySection = (a: PlacedRow, b: PlacedRow): number =>
  kSections.indexOf(a.section) - kSections.indexOf(b.section);

// Rooms that compare as equal keep the model's order, which is by name.
function compareWithinSection({ row: a, section }: PlacedRow, { row: b }: PlacedRow): number {
  return (
    Number(isDirect(b)) - Number(isDirect(a)) ||
    (isDirect(a) ? time_ms(b) - time_ms(a) : 0) ||
    (section === 'unread' ? Number(b.forMe > 0) - Number(a.forMe > 0) : 0) ||
    Number(a.room?.archived ?? false) - Number(b.room?.archived ?? false)
  );
}

// Assigns each row to a section, and sorts the rows. `before` is the previous result. The open conversation
// neither enters nor leaves the Unread section, so that reading it does not move its row.
export function arrange(
  rows: readonly ConversationRow[],
  openKey: string | undefined,
  before: readonly PlacedRow[],
): PlacedRow[] {
  const wasOpenUnread = before.some(({ row, section }) => row.key === openKey && section === 'unread');
  const placed = rows.map((row): PlacedRow => {
    const isOpen = row.key === openKey;
    const movesUp = isOpen ? wasOpenUnread : rows.length > kShortList && isUnread(row);
    const section = movesUp ? 'unread' : defaultSectionOf(row);
    return { row, section, staysVisible: isOpen || isUnread(row) };
  });
  return placed.sort((a, b) => bySection(a, b) || compareWithinSection(a, b));
}

// Returns the current `rows` at the places that they had in `before`, so that no row moves or is hidden. New
// rows are added at the end of the Rooms or the Direct messages section.
export function keepPlaces(rows: readonly ConversationRow[], before: readonly PlacedRow[]): PlacedRow[] {
  const current = new Map(rows.map((row) => [row.key, row]));
  const kept = before.flatMap((placed) => {
    const row = current.get(placed.row.key);
    current.delete(placed.row.key);
    return row ? [{ ...placed, row }] : [];
  });
  const added = [...current.values()].map((row): PlacedRow => ({
    row,
    section: isDirect(row) ? 'direct' : 'rooms',
    staysVisible: isUnread(row),
  }));
  return [...kept, ...added].sort(bySection);
}
