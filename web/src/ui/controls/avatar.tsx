// The avatar and the name of a user or a room.
import { useRef } from 'preact/hooks';
import { isRoom } from '../../model/common/names';
import type { Profile, Room } from '../../model/contract/team';
import { useIsNear, usePicture } from '../state/picture_hooks';
import { useProfile, useProfiles, useTeam } from '../state/team_context';
import { colorOf, initialsOf } from './avatar_initials';
import { LockIcon, PeopleIcon } from './icons';

interface Named {
  readonly name: string;
  readonly id?: bigint | undefined;
  readonly room?: Room | undefined;
}

interface AvatarProps extends Named {
  readonly size: number;
  readonly gone?: boolean;
}

// The avatar is decorative, so screen readers skip it. CSS draws the initials, so that they are not part of
// the document's text.
export function Avatar({ name, id, size, gone = false, room }: AvatarProps) {
  const profile = useProfile(id);
  const measures = {
    width: `${String(size)}px`,
    height: `${String(size)}px`,
    fontSize: `${String(Math.round(size * 0.4))}px`,
  };
  const element = useRef<HTMLSpanElement>(null);
  const pictureId = (room ?? profile)?.pictureId ?? 0n;
  const url = usePicture(pictureId, useIsNear(element, pictureId !== 0n) && pictureId !== 0n);
  const picture = url && <img src={url} alt="" draggable={false} />;
  const locked = room?.byInvitation;
  if (isRoom(name))
    return (
      <span
        ref={element}
        class="avatar avatar-room"
        style={measures}
        data-initials={locked ? '' : '#'}
        aria-hidden="true"
      >
        {picture}
        {room?.group ? <PeopleIcon /> : locked && <LockIcon />}
      </span>
    );
  const state = gone ? ' avatar-gone' : profile?.online ? ' avatar-online' : '';
  return (
    <span
      ref={element}
      class={`avatar avatar-${String(colorOf(name))}${state}`}
      style={measures}
      data-initials={initialsOf(profile?.displayName || name)}
      aria-hidden="true"
    >
      {picture}
    </span>
  );
}

export const groupTitle = (members: readonly Profile[]): string =>
  members
    .map(({ displayName, name }) => displayName || name)
    .sort((a, b) => a.localeCompare(b))
    .join(', ') || 'Group';

// Returns "#name" for a room, the other members' names for a group, and an empty string without a room.
export function useRoomTitle(room: Room | undefined): string {
  const { me } = useTeam();
  const members = useProfiles(room?.groupAccountIds?.filter((id) => id !== me) ?? []);
  if (room?.group) return groupTitle(members);
  return room ? `#${room.name}` : '';
}

function GroupName({ room }: { readonly room: Room }) {
  return <bdi>{useRoomTitle(room)}</bdi>;
}

// Shows the name of a user or a room. Display names are not unique, so a user's account name is shown too,
// and is the last part to be truncated.
export function Name({ name, id, room }: Named) {
  const { displayName, bot } = useProfile(id) ?? {};
  if (room?.group) return <GroupName room={room} />;
  if (isRoom(name))
    return (
      <>
        <span class="visually-hidden">#</span>
        <bdi>{name.slice(1)}</bdi>
      </>
    );
  if (bot)
    return (
      <span class="names">
        <span>{name}</span> <span class="tag">Bot</span>
      </span>
    );
  return displayName ? (
    <span class="names">
      <bdi>{displayName}</bdi> <span class="account-name">{name}</span>
    </span>
  ) : (
    <>{name}</>
  );
}
