// The state of the user interface: the open conversation, the open dialog and the toast. It is mirrored in
// the URL fragment, so that Back, Forward and reload work. The fragment holds names and conversation ids, or
// a link's code until the link has been used.
import { batch, computed, signal, type ReadonlySignal, type Signal } from '@preact/signals';
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { App, ConversationRow } from '../../model/contract/app';
import { fragmentOf, parseRoute, parseAccountLink, type Route, type AccountLink } from './routes';

export type DialogName =
  | 'switcher'
  | 'settings'
  | 'help'
  | 'invitations'
  | 'people'
  | 'log'
  | 'profile'
  | 'search'
  | 'rooms'
  | 'new_room'
  | 'room'
  | 'add_people'
  | 'pins'
  | 'files';

export interface Peer {
  readonly name: string;
  readonly id?: bigint;
  readonly conversationId?: bigint;
}

// `visit` identifies one opening of a conversation. The conversation's components are recreated only when it
// changes.
export interface OpenConversation {
  readonly visit: number;
  readonly peer: Peer;
}

export interface View {
  readonly app: App;
  readonly opened: ReadonlySignal<OpenConversation | null>;
  readonly clusterShown: ReadonlySignal<boolean>;
  readonly dialog: Signal<DialogName | null>;
  readonly toast: ReadonlySignal<string>;
  readonly composerFocus: Signal<number>; // Increment it to move the focus to the composer.
  readonly jumpTarget: Signal<bigint | null>; // The message that the open conversation should jump to.
  readonly query: Signal<string>; // The last search query, kept so that the user can return to its results.
  readonly at: ReadonlySignal<'list' | 'conversation' | 'cluster'>;
  readonly accountLink: ReadonlySignal<AccountLink | null>;
  // Removes the link's code from the URL, once the link has been used or declined.
  readonly dropAccountLink: () => void;
  isOpen(row: ConversationRow): boolean;
  readonly isSelf: (peer: string) => boolean;
  open(peer: Peer, messageId?: bigint): void;
  openRow(row: ConversationRow): void;
  setConversationId(id: bigint): void; // Adds the open conversation's id to the URL, once the id is known.
  closeConversation(): void;
  toggleCluster(shown?: boolean): void;
  showToast(text: string): void;
  syncFromUrl(): void;
  reset(): void; // Closes everything at logout, so that the next user does not see it.
}

const kToast_ms = 2_600;

function peerOf(route: Route): Peer | null {
  if (route.peer === undefined) return null;
  return route.conversationId === undefined
    ? { name: route.peer }
    : { name: route.peer, conversationId: route.conversationId };
}

function samePeer(left: Peer | undefined, right: Peer): boolean {
  if (left?.conversationId !== undefined && right.conversationId !== undefined)
    return left.conversationId === right.conversationId;
  if (left?.id !== undefined && right.id !== undefined) return left.id === right.id;
  return left?.name === right.name;
}

// Adds the ids that the conversation list has for this peer. Messages are loaded by conversation id and sent
// to an account id.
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

export const peerOfRoom = ({ name, id }: { readonly name: string; readonly id: bigint }): Peer => ({
  name: `#${name}`,
  conversationId: id,
});

export function peerOfRow(row: ConversationRow): Peer {
  return {
    name: row.peer,
    ...(row.id !== undefined && { conversationId: row.id }),
    ...(row.peerId !== undefined && { id: row.peerId }),
  };
}

function createToast(): {
  readonly toast: ReadonlySignal<string>;
  readonly showToast: (text: string) => void;
} {
  const toast = signal('');
  let timer = 0;
  const showToast = (text: string): void => {
    toast.value = text;
    clearTimeout(timer);
    timer = window.setTimeout(() => {
      toast.value = '';
    }, kToast_ms);
  };
  return { toast, showToast };
}

function addressOf(peer: Peer | undefined, cluster: boolean): string {
  return fragmentOf({
    cluster,
    ...(peer && { peer: peer.name }),
    ...(peer?.conversationId !== undefined && { conversationId: peer.conversationId }),
  });
}

// The part of the state that is mirrored in the URL, with the functions that update the URL.
function createRouter(app: App) {
  const start = parseRoute(location.hash);
  const startPeer = peerOf(start);
  let visits = 1;
  const opened = signal<OpenConversation | null>(
    startPeer === null ? null : { visit: visits, peer: startPeer },
  );
  const clusterShown = signal(start.cluster);
  const accountLink = signal(parseAccountLink(location.hash));

  const address = (): string => addressOf(opened.peek()?.peer, clusterShown.peek());
  const pushUrl = (): void => {
    if (address() !== (location.hash === '' ? '#/' : location.hash)) history.pushState(null, '', address());
  };
  const replaceUrl = (): void => history.replaceState(null, '', address());
  const show = (peer: Peer | null): void => {
    if (peer === null) opened.value = null;
    else if (!samePeer(opened.peek()?.peer, peer)) opened.value = { visit: ++visits, peer };
  };
  const syncFromUrl = (): void => {
    const route = parseRoute(location.hash);
    const peer = peerOf(route);
    batch(() => {
      show(peer === null ? null : withDetails(app, peer));
      clusterShown.value = route.cluster;
      accountLink.value = parseAccountLink(location.hash);
    });
  };
  return { opened, clusterShown, accountLink, pushUrl, replaceUrl, show, syncFromUrl };
}

export function createView(app: App): View {
  const { opened, clusterShown, accountLink, pushUrl, replaceUrl, show, syncFromUrl } = createRouter(app);
  const dialog = signal<DialogName | null>(null);
  const { toast, showToast } = createToast();
  const composerFocus = signal(0);
  const jumpTarget = signal<bigint | null>(null);
  const query = signal('');

  const open = (peer: Peer, messageId?: bigint): void => {
    batch(() => {
      show(withDetails(app, peer));
      dialog.value = null;
      jumpTarget.value = messageId ?? null;
      if (messageId === undefined) composerFocus.value += 1;
      // If the window is too narrow for both, the conversation replaces the cluster view.
      if (!matchMedia('(min-width: 78em)').matches) clusterShown.value = false;
    });
    pushUrl();
  };

  return {
    app,
    opened,
    clusterShown,
    dialog,
    toast,
    composerFocus,
    open,
    showToast,
    accountLink,
    jumpTarget,
    query,
    dropAccountLink: () => {
      accountLink.value = null;
      replaceUrl();
    },
    at: computed(() => (clusterShown.value ? 'cluster' : opened.value === null ? 'list' : 'conversation')),
    isOpen: (row) => samePeer(opened.value?.peer, peerOfRow(row)),
    isSelf: (peer) => app.session.value.kind === 'signed_in' && app.session.value.name === peer,
    openRow: (row) => open(peerOfRow(row)),
    setConversationId: (id) => {
      const now = opened.peek();
      if (now === null || now.peer.conversationId === id) return;
      opened.value = { visit: now.visit, peer: { ...now.peer, conversationId: id } };
      replaceUrl();
    },
    closeConversation: () => {
      opened.value = null;
      pushUrl();
    },
    toggleCluster: (shown) => {
      clusterShown.value = shown ?? !clusterShown.peek();
      pushUrl();
    },
    reset: () => {
      query.value = '';
      if (opened.peek() === null && !clusterShown.peek() && dialog.peek() === null) return;
      batch(() => {
        opened.value = null;
        clusterShown.value = false;
        dialog.value = null;
      });
      if (accountLink.peek() === null) replaceUrl();
    },
    syncFromUrl,
  };
}

export const ViewContext = createContext<View | null>(null);

export function useView(): View {
  const view = useContext(ViewContext);
  if (view === null) throw new Error('useView() must be used inside a ViewContext');
  return view;
}
