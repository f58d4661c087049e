// The state of the user interface: the open conversation or screen, the open dialog or panel, and the toast.
import { batch, computed, signal, type ReadonlySignal, type Signal } from '@preact/signals';
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { isRoom } from '../../model/common/names';
import type { App, ConversationRow, Peer } from '../../model/contract/app';
import { Router, samePeer, type OpenConversation, type Place } from './router';
import { isSsoResponse, type AccountLink, type Screen } from './routes';

export type { OpenConversation, Peer };

export type DialogName =
  | 'switcher'
  | 'settings'
  | 'help'
  | 'install'
  | 'chat'
  | 'invitations'
  | 'people'
  | 'manage_rooms'
  | 'login'
  | 'bots'
  | 'hooks'
  | 'log'
  | 'health'
  | 'profile'
  | 'rooms'
  | 'new_room'
  | 'new_group'
  | 'room'
  | 'add_people'
  | 'pins'
  | 'files';

export type ActivityFilter = 'all' | 'unread' | 'mentions' | 'threads';

// A message and where it is shown.
export interface MessagePlace {
  readonly peer: Peer;
  readonly messageId: bigint;
  readonly threadId?: bigint | undefined; // Set it to show the message in this thread's panel.
  readonly isActivity?: boolean; // The user chose the message in Activity or a notification.
}

export interface ShownProfile {
  readonly person: { readonly name: string; readonly id?: bigint | undefined };
  readonly near: DOMRect | undefined;
}

// The actions that change what the main pane shows. Each also updates the URL.
interface Navigation {
  open(peer: Peer, messageId?: bigint): void;
  openRow(row: ConversationRow): void;
  openMessage(place: MessagePlace): void;
  openMessageById(id: bigint): void; // Looks up the message's conversation first.
  openThread(threadId: bigint, replyId?: bigint): void; // Opens a thread of the open conversation.
  closeThread(): void;
  openScreen(screen: Screen): void;
  closeConversation(): void; // Shows the conversation list. A wide window shows the Activity screen next to the list.
  toggleCluster(shown?: boolean): void;
}

// The state that the URL does not hold.
interface Transient {
  readonly dialog: Signal<DialogName | null>;
  readonly isSsoReturn: Signal<boolean>; // True while a login through single sign-on is being finished.
  readonly profileCard: Signal<ShownProfile | null>;
  readonly composerFocus: Signal<number>; // Increment it to move the focus to the composer.
  readonly openCount: Signal<number>; // Increases whenever the user opens a conversation, even the one that is shown.
  readonly jumpTarget: Signal<bigint | null>; // The message that the open conversation should jump to.
  readonly threadJumpTarget: Signal<bigint | null>; // The reply that the open thread should jump to.
  // True if the user chose the jump's target in Activity, through a notification, or with the "Next mention"
  // button. The target's activity item is then marked as read once the message is on screen.
  readonly jumpIsActivity: Signal<boolean>;
  readonly activityFilter: Signal<ActivityFilter>;
  readonly query: Signal<string>; // The last search query, kept so that the user can return to its results.
  // 'behind' means that the search is open, but the user is viewing one of its results. A narrow window then
  // shows the conversation instead of the search.
  readonly searchPanel: Signal<'closed' | 'front' | 'behind'>;
  readonly searchFocus: Signal<number>; // Increases whenever the search field should take the focus.
  // The keys of the conversations, in the order in which the sidebar last listed them.
  readonly sidebarOrder: Signal<readonly string[]>;
}

export interface View extends Navigation, Transient {
  readonly app: App;
  readonly opened: ReadonlySignal<OpenConversation | null>;
  readonly thread: ReadonlySignal<bigint | null>; // The id of the open thread's first message.
  // The open screen, such as Activity. Null while a conversation or a message link is open.
  readonly screen: ReadonlySignal<Screen | null>;
  readonly lastScreen: ReadonlySignal<Screen>; // The screen that a conversation's Back button returns to.
  readonly isNarrow: ReadonlySignal<boolean>; // Whether the window fits only one pane.
  readonly linkedMessage: ReadonlySignal<bigint | null>; // Set while a message link is being looked up.
  readonly clusterShown: ReadonlySignal<boolean>;
  readonly toast: ReadonlySignal<string>;
  // The pane that a narrow window shows. 'list' is the sidebar, which in a narrow window also has a tab for each
  // screen, such as Activity.
  readonly at: ReadonlySignal<'list' | 'conversation' | 'search' | 'cluster'>;
  readonly isDeviceLogin: ReadonlySignal<boolean>;
  readonly accountLink: ReadonlySignal<AccountLink | null>;
  // Removes the code of an invitation or password reset link from the URL, once that link has been used or declined.
  readonly dropAccountLink: () => void;
  isOpen(row: ConversationRow): boolean;
  readonly isSelf: (peer: string) => boolean;
  // Adds the open conversation's id to the URL once the id is known. The URL may also contain an outdated
  // name for the conversation. To correct that name, pass the current name as `name`.
  setConversationId(id: bigint, name?: string): void;
  showProfile(person: ShownProfile['person'], anchor?: Element | DOMRect | null): void;
  showSearch(): void;
  showToast(text: string): void;
  syncFromUrl(): void;
  // Closes everything at logout, so that the next user does not see it. With `keepsLink`, a room or a linked
  // message stays in the URL, and opens after the next login.
  reset(keepsLink: boolean): void;
}

const kToast_ms = 2_600;
const kToastPerChar_ms = 60;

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

function createToast(): Pick<View, 'toast' | 'showToast'> {
  const toast = signal('');
  let timer = 0;
  const showToast = (text: string): void => {
    toast.value = text;
    clearTimeout(timer);
    timer = window.setTimeout(
      () => {
        toast.value = '';
      },
      Math.max(kToast_ms, text.length * kToastPerChar_ms),
    );
  };
  return { toast, showToast };
}

// The width must match the first breakpoint in styles/shell.css.
function watchNarrowWindow(): ReadonlySignal<boolean> {
  const wide = matchMedia('(min-width: 45em)');
  const isNarrow = signal(!wide.matches);
  wide.addEventListener('change', () => {
    isNarrow.value = !wide.matches;
  });
  return isNarrow;
}

const createTransient = (): Transient => ({
  dialog: signal(null),
  isSsoReturn: signal(isSsoResponse(location.search)),
  profileCard: signal(null),
  composerFocus: signal(0),
  openCount: signal(0),
  jumpTarget: signal(null),
  threadJumpTarget: signal(null),
  jumpIsActivity: signal(false),
  activityFilter: signal('all'),
  query: signal(''),
  searchPanel: signal('closed'),
  searchFocus: signal(0),
  sidebarOrder: signal([]),
});

function createNavigation(router: Router, state: Transient, isNarrow: View['isNarrow']): Navigation {
  const go = (place: Place, jump?: bigint, threadJump?: bigint, isActivity = false): void => {
    // Replace a message link's history entry with its target. Otherwise Back would return to the link, which
    // would redirect forward again.
    const isRedirect = router.linkedMessage.peek() !== null;
    batch(() => {
      router.show(place);
      state.dialog.value = null;
      state.profileCard.value = null;
      state.jumpTarget.value = jump ?? null;
      state.threadJumpTarget.value = threadJump ?? null;
      state.jumpIsActivity.value = isActivity;
      if (place.peer) state.openCount.value += 1;
      if (place.peer && jump === undefined) state.composerFocus.value += 1;
      if (state.searchPanel.peek() === 'front') state.searchPanel.value = 'behind';
      // If the window is too narrow for both, the conversation replaces the cluster view.
      if (!matchMedia('(min-width: 78em)').matches) router.clusterShown.value = false;
    });
    if (isRedirect) router.replaceUrl();
    else router.pushUrl();
  };
  const setThread = (threadId: bigint | null, replyId: bigint | null): void => {
    batch(() => {
      router.thread.value = threadId;
      state.threadJumpTarget.value = replyId;
      state.jumpIsActivity.value = false;
    });
    router.pushUrl();
  };
  return {
    open: (peer, messageId) => go({ peer }, messageId),
    openRow: (row) => go({ peer: peerOfRow(row) }),
    openMessage: ({ peer, messageId, threadId, isActivity }) => {
      const replyId = threadId === undefined || threadId === messageId ? undefined : messageId;
      go({ peer, threadId }, threadId ?? messageId, replyId, isActivity);
    },
    openMessageById: (messageId) => go({ messageId }),
    openThread: (threadId, replyId) => setThread(threadId, replyId ?? null),
    closeThread: () => setThread(null, null),
    openScreen: (screen) => go({ screen }),
    closeConversation: () => {
      router.show(isNarrow.peek() ? { screen: 'conversations' } : {});
      router.pushUrl();
    },
    toggleCluster: (shown) => {
      router.clusterShown.value = shown ?? !router.clusterShown.peek();
      router.pushUrl();
    },
  };
}

function reset(router: Router, state: Transient, keepsLink: boolean): void {
  const peer = router.opened.peek()?.peer;
  batch(() => {
    // Always close a direct conversation, because the next account to log in may not be able to open it.
    if (!keepsLink || (peer && !isRoom(peer.name))) router.show({});
    router.clusterShown.value = false;
    state.query.value = '';
    state.activityFilter.value = 'all';
    state.searchPanel.value = 'closed';
    state.dialog.value = null;
    state.profileCard.value = null;
  });
  if (router.accountLink.peek() === null) router.replaceUrl();
}

export function createView(app: App): View {
  const router = new Router(app);
  const { opened, thread, lastScreen, linkedMessage, clusterShown, accountLink } = router;
  const state = createTransient();
  const isNarrow = watchNarrowWindow();
  const screen = computed(() => {
    if ((opened.value ?? linkedMessage.value) !== null) return null;
    return lastScreen.value === 'conversations' && !isNarrow.value ? 'activity' : lastScreen.value;
  });
  return {
    ...state,
    ...createNavigation(router, state, isNarrow),
    ...createToast(),
    app,
    opened,
    thread,
    screen,
    lastScreen,
    isNarrow,
    linkedMessage,
    clusterShown,
    accountLink,
    isDeviceLogin: router.isDeviceLogin,
    dropAccountLink: () => {
      accountLink.value = null;
      router.replaceUrl();
    },
    at: computed(() => {
      if (clusterShown.value) return 'cluster';
      if (state.searchPanel.value === 'front') return 'search';
      return screen.value === null ? 'conversation' : 'list';
    }),
    isOpen: (row) => samePeer(opened.value?.peer, peerOfRow(row)),
    isSelf: (peer) => app.session.value.kind === 'signed_in' && app.session.value.name === peer,
    setConversationId: (conversationId, newName) => {
      const now = opened.peek();
      if (now === null) return;
      const name = newName ?? now.peer.name;
      if (now.peer.conversationId === conversationId && now.peer.name === name) return;
      opened.value = { visit: now.visit, peer: { ...now.peer, name, conversationId } };
      router.replaceUrl();
    },
    showProfile: (person, anchor) => {
      const near = anchor instanceof Element ? anchor.getBoundingClientRect() : anchor;
      state.profileCard.value = { person, near: near ?? undefined };
    },
    showSearch: () => {
      batch(() => {
        state.dialog.value = null;
        state.searchPanel.value = 'front';
        state.searchFocus.value += 1;
      });
    },
    reset: (keepsLink) => reset(router, state, keepsLink),
    syncFromUrl: () => router.syncFromUrl(),
  };
}

export const ViewContext = createContext<View | null>(null);

export function useView(): View {
  const view = useContext(ViewContext);
  if (view === null) throw new Error('useView() must be used inside a ViewContext');
  return view;
}
