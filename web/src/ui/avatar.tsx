// How people and rooms are pictured and named.
import { useRef } from 'preact/hooks';
import { isRoom } from '../model/names';
import type { Room } from '../model/team';
import { useIsNear, usePicture } from './files/picture';
import { LockIcon } from './icons';
import { colourOf, initialsOf } from './lib/avatar';
import { useProfile } from './team';

interface Named { readonly name: string; readonly id?: bigint | undefined }

interface AvatarProps extends Named {
  readonly size: number;
  readonly gone?: boolean;
  readonly room?: Room | undefined;
}

// Decoration: the name stands beside it. The letters are drawn by the style sheet, so that they are no text of the page.
export function Avatar({ name, id, size, gone = false, room }: AvatarProps) {
  const profile = useProfile(id);
  const measures = { width: `${String(size)}px`, height: `${String(size)}px`, fontSize: `${String(Math.round(size * 0.4))}px` };
  const element = useRef<HTMLSpanElement>(null);
  const pictureId = (room ?? profile)?.pictureId ?? 0n;
  const url = usePicture(pictureId, useIsNear(element, pictureId !== 0n) && pictureId !== 0n);
  const picture = url && <img src={url} alt="" draggable={false} />;
  const locked = room?.byInvitation;
  if (isRoom(name)) return <span ref={element} class="avatar avatar-room" style={measures} data-initials={locked ? '' : '#'} aria-hidden="true">{picture}{locked && <LockIcon />}</span>;
  const state = gone ? ' avatar-gone' : profile?.online ? ' avatar-online' : '';
  return <span ref={element} class={`avatar avatar-${String(colourOf(name))}${state}`} style={measures} data-initials={initialsOf(profile?.displayName || name)} aria-hidden="true">{picture}</span>;
}

// Anybody may take any display name, so the account's stands beside it, and is the last to be cut.
export function Name({ name, id }: Named) {
  const displayName = useProfile(id)?.displayName;
  if (isRoom(name)) return <><span class="vh">#</span><bdi>{name.slice(1)}</bdi></>;
  return displayName ? <span class="names"><bdi>{displayName}</bdi> <span class="account-name">{name}</span></span> : <>{name}</>;
}
