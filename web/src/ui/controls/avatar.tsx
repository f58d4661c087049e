// The avatar and the name of a user or a room.
import { useRef } from 'preact/hooks';
import { isRoom } from '../../model/common/names';
import type { Room } from '../../model/contract/team';
import { useIsNear, usePicture } from '../state/picture_hooks';
import { useProfile } from '../state/team_context';
import { colorOf, initialsOf } from './avatar_initials';
import { LockIcon } from './icons';

interface Named {
  readonly name: string;
  readonly id?: bigint | undefined;
}

interface AvatarProps extends Named {
  readonly size: number;
  readonly gone?: boolean;
  readonly room?: Room | undefined;
}

// The avatar is decorative, because the name is always shown beside it. CSS draws the initials, so that they
// are not part of the document's text.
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
        {locked && <LockIcon />}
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

// Display names are not unique. So the account name is shown too, and is the last part to be truncated.
export function Name({ name, id }: Named) {
  const displayName = useProfile(id)?.displayName;
  if (isRoom(name))
    return (
      <>
        <span class="vh">#</span>
        <bdi>{name.slice(1)}</bdi>
      </>
    );
  return displayName ? (
    <span class="names">
      <bdi>{displayName}</bdi> <span class="account-name">{name}</span>
    </span>
  ) : (
    <>{name}</>
  );
}
