// The part of the user interface's state that is mirrored in the URL fragment, so that Back, Forward and
// reload work. The fragment holds names and ids. For an invitation or password reset link, it holds the
// link's secret code until the link has been used.
import { batch, signal } from '@preact/signals';
import type { App, Peer } from '../../model/contract/app';
import { fragmentOf, kDeviceLogin, parseAccountLink, parseRoute, type Route, type Screen } from './routes';

// `visit` identifies one opening of a conversation. The conversation's components are recreated only when it
// changes.
export interface OpenConversation {
  readonly visit: number;
  readonly peer: Peer;
}

// What the main pane shows. The start screen has none of these fields.
export interface Place {
  readonly peer?: Peer | undefined;
  readonly threadId?: bigint | undefined;
  readonly screen?: Screen | undefined;
  readonly messageId?: bigint | undefined; // A linked message whose conversation is not known yet.
}

function peerOf(route: Route): Peer | undefined {
  if (route.peer === undefined) return undefined;
  return route.conversationId === undefined
    ? { name: route.peer }
    : { name: route.peer, conversationId: route.conversationId };
}

export function samePeer(left: Peer | undefined, right: Peer): boolean {
  if (left?.conversationId !== undefined && right.conversationId !== undefined)
    return left.conversationId === right.conversationId;
  if (left?.id !== undefined && right.id !== undefined) return left.id === right.id;
  return left?.name === right.name;
}

// Completes `peer`, the room or account of a conversation, with the ids that the conversation list has for it. They are
// needed because messages are loaded by conversation id and sent to an account id.
function withDetails(app: App, peer: Peer): Peer {
  const row = app.conversations
    .peek()
    .find((candidate) =>
      peer.conversationId !== undefined
        ? candidate.id === peer.conversationId
        : peer.id !== undefined
          ? candidate.peerId === peer.id
          : candidate.peer === peer.name && !candidate.peerGone,
    );
  return {
    ...peer,
    ...(row?.id !== undefined && { conversationId: row.id }),
    ...(row?.peerId !== undefined && { id: row.peerId }),
  };
}

export class Router {
  readonly opened = signal<OpenConversation | null>(null);
  readonly thread = signal<bigint | null>(null);
  readonly screen = signal<Screen | null>(null);
  // The screen that was shown last, such as Activity. A conversation's Back button returns to that screen.
  // The default is needed because a link can open a conversation before any screen has been shown.
  readonly lastScreen = signal<Screen>('conversations');
  readonly linkedMessage = signal<bigint | null>(null);
  readonly clusterShown = signal(false);
  readonly accountLink = signal(parseAccountLink(location.hash));
  readonly isDeviceLogin = signal(false);
  readonly #app: App;
  #visits = 0;

  constructor(app: App) {
    this.#app = app;
    this.syncFromUrl();
  }

  // Shows a place in the main pane. This does not change the URL, so call `pushUrl` or `replaceUrl`
  // afterwards.
  show({ peer, threadId, screen, messageId }: Place): void {
    const detailed = peer && withDetails(this.#app, peer);
    batch(() => {
      if (detailed === undefined) this.opened.value = null;
      else if (!samePeer(this.opened.peek()?.peer, detailed))
        this.opened.value = { visit: ++this.#visits, peer: detailed };
      this.thread.value = threadId ?? null;
      this.screen.value = screen ?? null;
      if (detailed === undefined && messageId === undefined) this.lastScreen.value = screen ?? 'activity';
      this.linkedMessage.value = messageId ?? null;
    });
  }

  syncFromUrl(): void {
    const route = parseRoute(location.hash);
    const accountLink = parseAccountLink(location.hash);
    batch(() => {
      // An invitation or reset link leaves the main pane as it is. For example, a person without an account
      // may first open a link to a room, and then an invitation link. The room then still opens once that
      // person has registered.
      if (!accountLink) this.show({ ...route, peer: peerOf(route) });
      this.clusterShown.value = route.cluster;
      this.accountLink.value = accountLink;
      this.isDeviceLogin.value = location.hash.startsWith(kDeviceLogin);
    });
  }

  pushUrl(): void {
    const address = this.#address();
    if (address !== (location.hash === '' ? '#/' : location.hash)) history.pushState(null, '', address);
  }

  replaceUrl(): void {
    history.replaceState(null, '', this.#address());
  }

  #address(): string {
    if (this.isDeviceLogin.peek()) return kDeviceLogin;
    const peer = this.opened.peek()?.peer;
    const threadId = this.thread.peek();
    const screen = this.screen.peek();
    const messageId = this.linkedMessage.peek();
    return fragmentOf({
      cluster: this.clusterShown.peek(),
      ...(peer && { peer: peer.name }),
      ...(peer?.conversationId !== undefined && { conversationId: peer.conversationId }),
      ...(threadId !== null && { threadId }),
      ...(screen !== null && { screen }),
      ...(messageId !== null && { messageId }),
    });
  }
}
