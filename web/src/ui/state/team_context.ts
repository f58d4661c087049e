// Hooks that give the views access to the logged-in user's Team.
import { createContext } from 'preact';
import { useContext, useEffect } from 'preact/hooks';
import type { People, Profile, Team } from '../../model/contract/team';
import { useQuery } from './query_hooks';

const kPresenceEvery_ms = 30_000;

export const TeamContext = createContext<Team | null>(null);

export function useTeam(): Team {
  const team = useContext(TeamContext);
  if (team === null) throw new Error('useTeam() must be used inside a TeamContext');
  return team;
}

export function useProfiles(ids: readonly bigint[]): Profile[] {
  const { people } = useTeam();
  useEffect(() => people.show(ids), [people, ids.join()]);
  return ids.flatMap((id) => people.profile(id) ?? []);
}

export const useProfile = (id: bigint | undefined): Profile | undefined => useProfiles(id ? [id] : [])[0];

// Loads a room's members, and reloads them when the user's rooms change. Makes no call if `roomId` is
// undefined.
export function useMembers(roomId: bigint | undefined) {
  const { rooms } = useTeam();
  return useQuery(
    () => (roomId === undefined ? undefined : rooms.members(roomId)),
    [roomId, rooms.changes.value],
  );
}

export function pollPresence(people: People): () => void {
  const refreshIfVisible = (): void => {
    if (document.visibilityState === 'visible') people.refresh();
  };
  const timer = setInterval(refreshIfVisible, kPresenceEvery_ms);
  document.addEventListener('visibilitychange', refreshIfVisible);
  return () => {
    clearInterval(timer);
    document.removeEventListener('visibilitychange', refreshIfVisible);
  };
}
