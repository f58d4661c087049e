// The fragment of the page's address: "#/with/bob/123", "#/with/bob", "#/cluster", "#/with/bob/123/cluster", "#/room/general/45".
import { pathOf } from '../../model/names';

export interface Place {
  readonly peer?: string;
  readonly conversationId?: bigint;
  readonly cluster: boolean;
}

export function fragmentOf(place: Place): string {
  const parts: string[] = [];
  if (place.peer !== undefined) {
    parts.push(pathOf(place.peer));
    if (place.conversationId !== undefined) parts.push(String(place.conversationId));
  }
  if (place.cluster) parts.push('cluster');
  return `#/${parts.join('/')}`;
}

// What is not understood is left out: a wrong address leads to the list.
export function placeOf(fragment: string): Place {
  const parts = fragment.replace(/^#\/?/u, '').split('/');
  const cluster = parts.at(-1) === 'cluster' && parts.length !== 2;
  if ((parts[0] !== 'with' && parts[0] !== 'room') || parts[1] === undefined || parts[1] === '') return { cluster };
  let peer: string;
  try {
    peer = (parts[0] === 'room' ? '#' : '') + decodeURIComponent(parts[1]);
  } catch {
    return { cluster: false };
  }
  const id = parts[2];
  return id !== undefined && /^[1-9][0-9]{0,19}$/u.test(id) ? { peer, conversationId: BigInt(id), cluster } : { peer, cluster };
}

// What an admin hands out: "#/invite/CODE", "#/reset/CODE".
export interface Ticket { readonly kind: 'invite' | 'reset'; readonly code: string }

// Mail programs take the stop or bracket behind a link for a part of it.
export function ticketOf(fragment: string): Ticket | null {
  const [, kind, code] = /^#\/(invite|reset)\/([\w-]+)/u.exec(fragment) ?? [];
  return code === undefined ? null : { kind: kind as Ticket['kind'], code };
}

export const pageAddress = (): string => location.href.replace(/[?#].*/u, '');

export const isThisMachine = (): boolean => /^(?:localhost|127\..*|\[::1\])$/u.test(location.hostname);
