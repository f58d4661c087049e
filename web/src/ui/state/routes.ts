// Converts between routes and URL fragments:
//   #/                             the start screen, which is Activity
//   #/activity, #/saved            the Activity and Saved screens
//   #/conversations                the conversation list of a narrow window. A wide window shows Activity.
//   #/with/bob, #/with/bob/123     a direct conversation, without and with its conversation id
//   #/room/general/45              a room. The id is optional, and takes precedence over the name.
//   #/room/general/45/thread/67    a conversation with an open thread
//   #/message/89                   the permanent link to a message
//   #/message/89/activity          the same from a notification, which marks its activity item as read
// Any of them, except the last two, may end in "/cluster", which also shows the cluster pane.
// The fragments of invitation links, reset links and the device login are not routes. See parseAccountLink()
// and kDeviceLogin.
import { pathOf } from '../../model/common/names';

export type Screen = 'activity' | 'conversations' | 'saved';

export interface Route {
  readonly screen?: Screen;
  readonly peer?: string;
  readonly conversationId?: bigint;
  readonly threadId?: bigint;
  readonly messageId?: bigint; // Zero if the link's id is malformed.
  readonly isActivity?: boolean;
  readonly cluster: boolean;
}

export function fragmentOf(route: Route): string {
  if (route.messageId !== undefined) return `#/message/${String(route.messageId)}`;
  const parts: string[] = [];
  if (route.peer !== undefined) {
    parts.push(pathOf(route.peer));
    if (route.conversationId !== undefined) parts.push(String(route.conversationId));
    if (route.threadId !== undefined) parts.push('thread', String(route.threadId));
  } else if (route.screen !== undefined) {
    parts.push(route.screen);
  }
  if (route.cluster) parts.push('cluster');
  return `#/${parts.join('/')}`;
}

// Ignores trailing punctuation, which other programs often include in a link.
function parseId(part: string | undefined): bigint | undefined {
  const digits = /^([1-9][0-9]{0,19})\p{P}*$/u.exec(part ?? '')?.[1];
  return digits !== undefined && BigInt(digits) < 2n ** 64n ? BigInt(digits) : undefined;
}

// Ignores the parts of the fragment that it cannot parse. An unknown kind of route is therefore treated like
// "#/", which shows the start screen.
export function parseRoute(fragment: string): Route {
  const [kind, name, ...rest] = fragment.replace(/^#\/?/u, '').split('/');
  if (kind === 'message')
    return {
      messageId: parseId(name) ?? 0n,
      ...(rest[0] === 'activity' && { isActivity: true }),
      cluster: false,
    };
  if (kind === 'activity' || kind === 'conversations' || kind === 'saved')
    return { screen: kind, cluster: name === 'cluster' };
  const cluster = (name === undefined ? kind : rest.at(-1)) === 'cluster';
  if ((kind !== 'with' && kind !== 'room') || name === undefined || name === '') return { cluster };
  let peer: string;
  try {
    peer = (kind === 'room' ? '#' : '') + decodeURIComponent(name);
  } catch {
    return { cluster: false };
  }
  const conversationId = parseId(rest[0]);
  const threadId = rest.includes('thread') ? parseId(rest[rest.indexOf('thread') + 1]) : undefined;
  return {
    peer,
    ...(conversationId !== undefined && { conversationId }),
    ...(threadId !== undefined && { threadId }),
    cluster,
  };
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

// The fragment at which the user approves a login of the command-line client.
export const kDeviceLogin = '#/device';

// Whether a URL's query string is the response of the single sign-on provider.
export const isSsoResponse = (query: string): boolean => /[?&](?:code|error)=/u.test(query);

export const appUrl = (): string => location.href.replace(/[?#].*/u, '');

// Returns the permanent link to a message.
export const linkTo = (messageId: bigint): string => appUrl() + fragmentOf({ messageId, cluster: false });

export const isThisMachine = (): boolean => /^(?:localhost|127\..*|\[::1\])$/u.test(location.hostname);
