// The open conversation: its header, message list and composer, and the open thread beside them.
import { useComputed, useSignalEffect } from '@preact/signals';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { isRoom } from '../model/common/names';
import type { Room } from '../model/contract/team';
import { Composer } from './composer/composer';
import { lazyComponent } from './state/on_demand';
import { ConversationHeader } from './conversation_header';
import { actionsFor } from './messages/message_actions';
import { MessageList, type MessageListProps } from './messages/message_list';
import { rulesOf } from './messages/message_permissions';
import { AddPeopleButton } from './rooms/add_people_button';
import { useTeam } from './state/team_context';
import { useView, type OpenConversation } from './state/view_state';

const AddPeople = lazyComponent(async () => (await import('./rooms/add_people')).AddPeople);
const Pins = lazyComponent(async () => (await import('./search/pins')).Pins);
const RoomDetails = lazyComponent(async () => (await import('./rooms/room_details')).RoomDetails);
const RoomPreview = lazyComponent(async () => (await import('./rooms/room_preview')).RoomPreview);
const SharedFiles = lazyComponent(async () => (await import('./files/shared_files_dialog')).SharedFiles);
const ThreadPanel = lazyComponent(async () => (await import('./threads/thread_panel')).ThreadPanel);

function ConversationDialog({ timeline, room }: MessageListProps) {
  const conversationId = timeline.conversationId.value;
  const { dialog } = useView();
  // Close this conversation's dialogs on leaving it, or they would reopen over the next conversation. This
  // is a layout effect, because Preact cleans up other effects only after the next conversation is painted.
  useLayoutEffect(
    () => () => {
      if (['pins', 'files', 'room', 'add_people'].includes(dialog.peek() ?? '')) dialog.value = null;
    },
    [dialog],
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
  const team = useTeam();
  const view = useView();
  const timeline = useMemo(() => {
    const at = view.jumpTarget.peek();
    // With `isActivity`, the conversation's timeline marks the activity item of the message `at` as read.
    // That would be wrong if a thread is being opened too. The user has then chosen the item of a reply in
    // that thread, but `at` is the thread's first message, whose own item must stay unread.
    const isActivity = view.jumpIsActivity.peek() && view.thread.peek() === null;
    return view.app.open(opened.peer, at === null ? {} : { at, isActivity });
  }, [view, opened.visit]);
  const actions = useMemo(() => actionsFor(view, team, timeline), [view, team, timeline]);
  const gone = timeline.peerGone.value;
  const hasActivity = team.activity.isAvailable.value;
  const rules = useMemo(
    () => rulesOf(room, gone, hasActivity),
    [room?.archived, room?.owner, gone, hasActivity],
  );
  const props = { timeline, room, actions, rules };
  const threadId = view.thread.value;
  const hasMessages = timeline.conversationId.value !== undefined;
  useLayoutEffect(() => () => timeline.close(), [timeline]);
  useSignalEffect(() => {
    const id = timeline.conversationId.value;
    if (id !== undefined) view.setConversationId(id, timeline.peer.value);
  });
  return (
    <div class={threadId === null ? 'conversation-split' : 'conversation-split with-thread'}>
      <div class="conversation">
        <ConversationHeader timeline={timeline} room={room} />
        <MessageList {...props} startAction={room && <AddPeopleButton room={room} />} />
        {!rules.isClosed && <Composer {...props} />}
        {gone && hasMessages && (
          <div class="read-only-note">This account was deleted. You can still read the conversation.</div>
        )}
        {room?.archived && (
          <div class="read-only-note">This room is archived. An owner can unarchive it.</div>
        )}
      </div>
      {threadId !== null && (
        <ThreadPanel key={threadId} threadId={threadId} conversation={timeline} room={room} rules={rules} />
      )}
      <ConversationDialog {...props} />
    </div>
  );
}

function OpenRoom({ opened }: { readonly opened: OpenConversation }) {
  const view = useView();
  // Use a computed signal, so that this component does not render again when another conversation changes.
  const room = useComputed(() => {
    const id = view.opened.value?.peer.conversationId;
    return id === undefined ? undefined : view.app.conversations.value.find((row) => row.id === id)?.room;
  }).value;
  return room ? <Conversation opened={opened} room={room} /> : <RoomPreview peer={opened.peer} />;
}

export function MainPane() {
  const opened = useView().opened.value;
  const Open = isRoom(opened?.peer.name ?? '') ? OpenRoom : Conversation;
  return (
    <section class="main-pane conversation-pane" aria-label="Conversation">
      {opened && <Open key={opened.visit} opened={opened} />}
    </section>
  );
}
