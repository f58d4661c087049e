// Converts between routes and URL fragments, such as "#/with/bob/123", "#/with/bob", "#/cluster",
// "#/with/bob/123/cluster" and "#/room/general/45".
import { pathOf } from '../../model/common/names';

export interface Route {
  readonly peer?: string;
  readonly conversationId?: bigint;
  readonly cluster: boolean;
}

export function fragmentOf(route: Route): string {
  const parts: string[] = [];
  if (route.peer !== undefined) {
    parts.push(pathOf(route.peer));
    if (route.conversationId !== undefined) parts.push(String(route.conversationId));
  }
  if (route.cluster) parts.push('cluster');
  return `#/${parts.join('/')}`;
}

// Ignores the parts that it cannot parse, so an invalid URL shows the conversation list.
export function parseRoute(fragment: string): Route {
  const parts = fragment.replace(/^#\/?/u, '').split('/');
  const cluster = parts.at(-1) === 'cluster' && parts.length !== 2;
  if ((parts[0] !== 'with' && parts[0] !== 'room') || parts[1] === undefined || parts[1] === '')
    return { cluster };
  let peer: string;
  try {
    peer = (parts[0] === 'room' ? '#' : '') + decodeURIComponent(parts[1]);
  } catch {
    return { cluster: false };
  }
  const id = parts[2];
  return id !== undefined && /^[1-9][0-9]{0,19}$/u.test(id)
    ? { peer, conversationId: BigInt(id), cluster }
    : { peer, cluster };
}

// An invitation link ("#/invite/CODE") or a password reset link ("#/reset/CODE").
export interface AccountLink {
  readonly kind: 'invite' | 'reset';
  readonly code: string;
}

// Ignores trailing characters, because email programs often include a following full stop or bracket in the
// link.
export function parseAccountLink(fragment: string): AccountLink | null {
  const [, kind, code] = /^#\/(invite|reset)\/([\w-]+)/u.exec(fragment) ?? [];
  return code === undefined ? null : { kind: kind as AccountLink['kind'], code };
}

export const appUrl = (): string => location.href.replace(/[?#].*/u, '');

export const isThisMachine = (): boolean => /^(?:localhost|127\..*|\[::1\])$/u.test(location.hostname);
