// The open conversation: its header, message list and composer.
import type { ComponentChild } from 'preact';
import { useSignalEffect } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { isRoom } from '../model/common/names';
import type { Room } from '../model/contract/team';
import { Onboarding } from './account/onboarding';
import { Composer } from './composer/composer';
import { Avatar, Name } from './controls/avatar';
import { IconButton } from './controls/form_controls';
import { BackIcon, ClusterIcon, FileIcon, Logo, PeopleIcon, PinIcon } from './controls/icons';
import { kCommandKey } from './controls/keyboard';
import { PictureViewer } from './files/picture_viewer';
import { SharedFiles } from './files/shared_files_dialog';
import { actionsFor } from './messages/message_actions';
import { MessageDialog } from './messages/message_dialogs';
import { MessageList, type MessageListProps } from './messages/message_list';
import { rulesOf } from './messages/message_permissions';
import { RoomPreview } from './rooms/room_browser';
import { RoomDetails } from './rooms/room_details';
import { AddPeople } from './rooms/room_members';
import { Pins } from './search/search_and_pins';
import { useProfile, useTeam } from './state/team_context';
import { useView, type DialogName, type OpenConversation } from './state/view_state';
import { roomSummary } from './text/labels';

function Header({ timeline, room }: MessageListProps) {
  const view = useView();
  const peer = { name: timeline.peer.value, id: timeline.peerId.value };
  const profile = useProfile(peer.id);
  const gone = timeline.peerGone.value;
  // Without a conversation id, the URL merely names an account that does not exist.
  const isDeleted = gone && timeline.conversationId.value !== undefined;
  const state = room
    ? roomSummary(room)
    : isDeleted
      ? 'Account deleted'
      : view.isSelf(peer.name)
        ? 'Notes to yourself'
        : profile?.online
          ? 'Online'
          : '';
  const about = room?.topic ?? profile?.about ?? '';
  const hasMessages = timeline.conversationId.value !== undefined;
  const dialogButton = (label: string, name: DialogName, icon: ComponentChild) => (
    <IconButton
      label={label}
      click={() => {
        view.dialog.value = name;
      }}
    >
      {icon}
    </IconButton>
  );
  return (
    <header class="bar">
      <button
        type="button"
        class="icon-button only-narrow"
        aria-label="Back to conversations"
        onClick={() => view.closeConversation()}
      >
        <BackIcon />
      </button>
      <Avatar {...peer} size={32} gone={gone} room={room} />
      <div class="bar-title">
        <h2>
          <Name {...peer} />
        </h2>
        <div class="bar-sub">
          {state}
          {state !== '' && about !== '' && ' · '}
          <bdi>{about}</bdi>
        </div>
      </div>
      {hasMessages && dialogButton('Pinned messages', 'pins', <PinIcon />)}
      {hasMessages && dialogButton('Pictures and files', 'files', <FileIcon />)}
      {room && dialogButton('Members and details', 'room', <PeopleIcon />)}
      <button
        type="button"
        class="icon-button"
        aria-label="Cluster"
        data-tip="Cluster status"
        aria-pressed={view.clusterShown.value}
        onClick={() => view.toggleCluster()}
      >
        <ClusterIcon />
      </button>
    </header>
  );
}

function ConversationDialog({ timeline, room, actions: { viewed } }: MessageListProps) {
  const conversationId = timeline.conversationId.value;
  const { dialog } = useView();
  // Close this conversation's dialogs on leaving it, or they would reopen over the next conversation.
  useEffect(
    () => () => {
      if (['pins', 'files', 'room', 'add_people'].includes(dialog.peek() ?? '')) dialog.value = null;
    },
    [dialog],
  );
  if (viewed.value)
    return (
      <PictureViewer
        first={viewed.value}
        candidates={timeline.messages.peek().flatMap(({ files = [] }) => files)}
        close={() => {
          viewed.value = null;
        }}
      />
    );
  switch (dialog.value) {
    case 'pins':
      return conversationId === undefined ? null : <Pins conversationId={conversationId} />;
    case 'files':
      return conversationId === undefined ? null : <SharedFiles conversationId={conversationId} />;
    case 'room':
      return room ? <RoomDetails room={room} /> : null;
    case 'add_people':
      return room ? <AddPeople room={room} /> : null;
    default:
      return null;
  }
}

function Conversation({ opened, room }: { readonly opened: OpenConversation; readonly room?: Room }) {
  const { messages } = useTeam();
  const view = useView();
  const timeline = useMemo(() => view.app.open(opened.peer), [view, opened.visit]);
  const actions = useMemo(() => actionsFor(view, messages, timeline), [view, timeline]);
  const gone = timeline.peerGone.value;
  const rules = useMemo(() => rulesOf(room, gone), [room?.archived, room?.owner, gone]);
  const props = { timeline, room, actions, rules };
  useEffect(
    () => () => {
      timeline.close();
    },
    [timeline],
  );
  useSignalEffect(() => {
    const id = timeline.conversationId.value;
    if (id !== undefined) view.setConversationId(id);
  });
  return (
    <>
      <Header {...props} />
      <MessageList {...props} />
      {!rules.isClosed && <Composer {...props} />}
      {gone && timeline.conversationId.value !== undefined && (
        <div class="read-only-note">This account was deleted. You can still read the conversation.</div>
      )}
      {room?.archived && <div class="read-only-note">This room is archived. An owner can unarchive it.</div>}
      <MessageDialog actions={actions} rules={rules} peer={timeline.peer.value} />
      <ConversationDialog {...props} />
    </>
  );
}

function OpenRoom({ opened }: { readonly opened: OpenConversation }) {
  const room = useView().app.conversations.value.find((row) => row.id === opened.peer.conversationId)?.room;
  return room ? <Conversation opened={opened} room={room} /> : <RoomPreview peer={opened.peer} />;
}

function NothingOpen() {
  const { app } = useView();
  const isNew =
    useTeam().rooms.isLoaded.value && app.conversationsLoaded.value && app.conversations.value.length === 0;
  return (
    <div class="empty">
      <Logo size={44} />
      <h2>{isNew ? 'Welcome to Parley' : 'No conversation selected'}</h2>
      {isNew ? (
        <Onboarding />
      ) : (
        <p>
          Choose one on the left
          <span class="with-keys">
            , or press <kbd class="kbd">{kCommandKey}</kbd> <kbd class="kbd">K</kbd> to find a room or a
            person
          </span>
          .
        </p>
      )}
    </div>
  );
}

export function MainPane() {
  const view = useView();
  const opened = view.opened.value;
  const Open = isRoom(opened?.peer.name ?? '') ? OpenRoom : Conversation;
  return (
    <section class="main-pane" aria-label="Conversation">
      {opened !== null ? <Open key={opened.visit} opened={opened} /> : <NothingOpen />}
    </section>
  );
}
