// Works out which mentions in a text would notify nobody.
import type { Person } from '../../model/contract/common';
import type { People, Room } from '../../model/contract/team';
import { namesMeantBy } from '../text/references';

export const kMostMentions = 50;
const kMostLookups = 10;

export interface UnreachedMentions {
  readonly outsiders: readonly Person[];
  readonly unknownNames: readonly string[];
  readonly isAllRefused: boolean;
  readonly isOverLimit: boolean;
}

export const mayMentionAll = (room: Pick<Room, 'owner' | 'group'>): boolean =>
  room.owner || room.group === true;

// Returns the account that a typed mention refers to, 'unknown' if there is none, or undefined if the cluster could not
// be asked.
async function accountMeantBy(
  typed: string,
  people: Pick<People, 'find'>,
): Promise<Person | 'unknown' | undefined> {
  for (const name of namesMeantBy(typed)) {
    const found = await people.find(name);
    if (found.ok && !found.value.gone) return found.value;
    if (!found.ok && found.reason !== 'ACCOUNT_NOT_FOUND' && found.reason !== 'INVALID_NAME')
      return undefined;
  }
  return 'unknown';
}

// Finds out which of the names typed after an "@" would notify nobody, and why. `room` is undefined in a
// direct conversation. `memberNames` lists everyone in the conversation. Typed names that are not in
// `memberNames` are looked up in the cluster, but only the first kMostLookups of them.
export async function findUnreachedMentions(
  typedNames: readonly string[],
  room: Pick<Room, 'owner' | 'group'> | undefined,
  memberNames: readonly string[],
  people: Pick<People, 'find'>,
): Promise<UnreachedMentions> {
  const reached = new Set([...memberNames, 'all', 'here']);
  const hasAll = typedNames.some((typed) => namesMeantBy(typed).includes('all'));
  const others = typedNames
    .filter((typed) => /[a-z\d]/u.test(typed) && !namesMeantBy(typed).some((name) => reached.has(name)))
    .slice(0, kMostLookups);
  const accounts = await Promise.all(others.map((typed) => accountMeantBy(typed, people)));
  const outsiders = accounts.flatMap((account) => (typeof account === 'object' ? account : []));
  const unknown = others.flatMap((typed, at) =>
    accounts[at] === 'unknown' ? namesMeantBy(typed).slice(-1) : [],
  );
  return {
    outsiders: [...new Map(outsiders.map((person) => [person.id, person])).values()],
    unknownNames: room ? [...new Set(unknown)] : [],
    isAllRefused: hasAll && room !== undefined && !mayMentionAll(room),
    isOverLimit: room !== undefined && typedNames.length > kMostMentions,
  };
}
