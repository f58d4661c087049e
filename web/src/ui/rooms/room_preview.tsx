// Shown instead of the conversation if the user is not a member of the room: a public room's messages with a
// button to join it, or the reason why the room cannot be shown.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Room } from '../../model/contract/team';
import { Avatar, Name } from '../controls/avatar';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { PaneHeader } from '../controls/pane_header';
import { PreviewList } from '../messages/preview_list';
import { useAction, useQuery } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { peerOfRoom, useView, type Peer } from '../state/view_state';
import { roomSummary } from '../text/labels';

// This heading takes the focus, so that the Join button does not get it. A user who is removed from the room
// while typing would otherwise press Join by accident.
function NotMemberHeading({ text = "You're not in this room" }: { readonly text?: string }) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), [useView().composerFocus.value]);
  return (
    <h2 ref={heading} tabIndex={-1}>
      {text}
    </h2>
  );
}

function Messages({ room }: { readonly room: Room }) {
  const { app, jumpTarget } = useView();
  const at = jumpTarget.value;
  const timeline = useMemo(
    () => app.open(peerOfRoom(room), { isPreview: true, ...(at !== null && { at }) }),
    [app, room.id, at],
  );
  useLayoutEffect(() => () => timeline.close(), [timeline]);
  // `room` is a new object whenever RoomPreview has loaded the room again.
  useLayoutEffect(() => {
    if (timeline.loading.peek() !== 'first') void timeline.refresh();
  }, [room]);
  return <PreviewList key={String(at)} timeline={timeline} room={room} />;
}

function Preview({ room }: { readonly room: Room }) {
  const view = useView();
  const { rooms, activity } = useTeam();
  const { run, problem } = useAction();
  const join = (): void => {
    run(
      () => rooms.join(room.id),
      () => view.open(peerOfRoom(room)),
    );
  };
  return (
    <>
      <PaneHeader
        icon={<Avatar name="#" room={room} size={32} />}
        title={<Name name={`#${room.name}`} room={room} />}
        subtitle={
          <>
            {roomSummary(room)}
            {room.topic !== '' && ' · '}
            <bdi>{room.topic}</bdi>
          </>
        }
      />
      {room.hidesPast || room.byInvitation || !activity.isAvailable.value ? (
        <div class="empty">
          <p>Only members can read the messages in this room.</p>
        </div>
      ) : (
        <Messages room={room} />
      )}
      <div class="join-bar">
        <NotMemberHeading />
        <button type="button" class="button button-main" aria-label={`Join ${room.name}`} onClick={join}>
          Join room
        </button>
        <ErrorNotice text={problem} />
      </div>
    </>
  );
}

// Returns a number that increases whenever the user returns to this tab from another tab, window or app.
function useReturnCount(): number {
  const [count, setCount] = useState(0);
  useEffect(() => {
    const onReturn = (): void => {
      if (document.visibilityState === 'visible') setCount((before) => before + 1);
    };
    addEventListener('focus', onReturn);
    document.addEventListener('visibilitychange', onReturn);
    return () => {
      removeEventListener('focus', onReturn);
      document.removeEventListener('visibilitychange', onReturn);
    };
  }, []);
  return count;
}

export function RoomPreview({ peer }: { readonly peer: Peer }) {
  const view = useView();
  const { rooms } = useTeam();
  const isLoaded = rooms.isLoaded.value;
  const returnCount = useReturnCount();
  // The cluster sends a room's events only to its members, so a preview does not learn of edits and deletions. It is
  // therefore loaded again when the user returns to the tab, or opens the same room again.
  const found = useQuery(
    () => (isLoaded ? rooms.find(peer.name.slice(1), peer.conversationId) : undefined),
    [isLoaded, view.app.connection.value.kind, returnCount, view.openCount.value],
  );
  useEffect(() => {
    if (found?.ok) view.setConversationId(found.value.id, `#${found.value.name}`);
  }, [found]);
  // This component is also rendered for a member of the room, if the URL has the room's name but not its id.
  // Show "Loading…" instead of the preview until the effect above has set the room's id, which opens the
  // conversation.
  const isMember = found?.ok && view.app.conversations.value.some(({ id }) => id === found.value.id);
  if (found?.ok && !isMember) return <Preview room={found.value} />;
  return (
    <div class="empty">
      {rooms.wasDeleted(peer.conversationId) ? (
        <NotMemberHeading text="An admin has deleted this room" />
      ) : found?.ok === false ? (
        <>
          <NotMemberHeading />
          <p>
            {found.reason === 'ROOM_NOT_FOUND'
              ? "The room doesn't exist, or it is private. To get into a private room, ask one of its owners to add you."
              : found.message}
          </p>
        </>
      ) : (
        <h2>Loading…</h2>
      )}
      <SmallButton click={() => view.closeConversation()}>Back to conversations</SmallButton>
    </div>
  );
}
