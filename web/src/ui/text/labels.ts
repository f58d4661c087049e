// Texts that several views share.
import type { Connection } from '../../model/contract/app';
import type { DeliveryStatus } from '../../model/contract/messages';
import type { Room } from '../../model/contract/team';

export function statusName(status: DeliveryStatus): string {
  switch (status) {
    case 'queued':
      return 'Queued';
    case 'sending':
      return 'Sending';
    case 'retrying':
      return 'Retrying';
    case 'committed':
      return 'Sent';
    case 'read':
      return 'Read';
    case 'failed':
      return 'Failed';
  }
}

// Whether the message is queued or being sent.
export function isUnsent({ status }: { readonly status?: DeliveryStatus }): boolean {
  return status === 'queued' || status === 'sending' || status === 'retrying';
}

export function statusDescription(status: DeliveryStatus): string {
  switch (status) {
    case 'queued':
      return 'Queued. It will be sent automatically.';
    case 'sending':
      return 'Sending…';
    case 'retrying':
      return 'No response yet. Retrying without creating a duplicate.';
    case 'committed':
      return 'Sent';
    case 'read':
      return 'Read';
    case 'failed':
      return 'Sending failed, or could not be confirmed.';
  }
}

export function plural(count: number, one: string, many: string): string {
  return `${count.toLocaleString('en')} ${count === 1 ? one : many}`;
}

// Returns a text such as "ann, bob and 3 others". `count` is the number of users, and `names` holds the names of the
// first few.
export function namesText(names: readonly string[], count: number): string {
  return (
    names.join(', ') + (count > names.length ? ` and ${plural(count - names.length, 'other', 'others')}` : '')
  );
}

export function roomSummary({ archived, byInvitation, memberCount }: Room): string {
  return `${archived ? 'Archived · ' : ''}${byInvitation ? 'Private · ' : ''}${plural(memberCount, 'member', 'members')}`;
}

const kKeepWriting = 'You can keep writing. Messages will be sent later.';

export interface BannerText {
  readonly tone: 'info' | 'warning';
  readonly headline: string;
  readonly detail: string;
}

// Returns null if the connection needs no banner.
export function bannerText(connection: Connection['kind']): BannerText | null {
  switch (connection) {
    case 'live':
    case 'connecting':
      return null;
    case 'reconnecting':
      return { tone: 'info', headline: 'Reconnecting…', detail: kKeepWriting };
    case 'read_only':
      return { tone: 'warning', headline: "Messages can't be sent right now.", detail: kKeepWriting };
    case 'offline':
      return { tone: 'warning', headline: "You're offline.", detail: kKeepWriting };
  }
}

export function waitingText(queued: number): string {
  return queued === 0 ? '' : `${plural(queued, 'message', 'messages')} waiting`;
}

// `forMe` is the number of unread messages and activity items that need the user's attention, as counted by
// App.totalUnread.
export function tabTitle(forMe: number, chatName = ''): string {
  return (forMe === 0 ? '' : `(${badgeText(forMe)}) `) + (chatName || 'Parley');
}

export function badgeText(unread: number): string {
  return unread > 999 ? '999+' : String(unread);
}

export function typingText(names: readonly string[]): string {
  if (names.length > 2) return 'Several people are typing…';
  return names.length === 0 ? '' : `${names.join(' and ')} ${names.length === 1 ? 'is' : 'are'} typing…`;
}
