// Turns #name into a link if a room that the user can see has or had that name. Any other #word stays text.
import { computed, signal, type ReadonlySignal } from '@preact/signals';
import type { ComponentChild } from 'preact';
import { pathOf } from '../../model/common/names';
import type { App } from '../../model/contract/app';
import type { Room, Team } from '../../model/contract/team';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';

const kRoomSign = /(?<![\w&/#])#(?=[^\s#])/gu;
const kMostWordsInFormerName = 5;
// Matches text that continues a word, so that "#dev" is not found in "#devops". Han, Hiragana and Hangul
// characters do not match, because Chinese, Japanese and Korean text may follow a name without a space.
const kContinuesName = /^-?(?![\p{sc=Han}\p{sc=Hiragana}\p{sc=Hangul}])[\p{L}\p{M}\p{N}_]/u;
const kLongestName = 80;
const kMostLinksInText = 50;
const kMostLookupsPerMinute = 100;
const kMinute_ms = 60_000;

type KnownRoom = Pick<Room, 'id' | 'name'>;

// The rooms that the user can see, by their lower-case names. This class starts with the user's own rooms,
// and asks the cluster about other names when they appear in messages.
class RoomNames {
  readonly byName: ReadonlySignal<ReadonlyMap<string, KnownRoom>>;
  private readonly found = signal<ReadonlyMap<string, KnownRoom>>(new Map());
  private readonly asked = new Set<string>();
  private askedSince_ms = 0;
  private recentLookups = 0;

  constructor(
    app: App,
    private readonly team: Team,
  ) {
    // `app.conversations` changes with every message. `own` reduces it to one string with the ids and names
    // of the user's rooms. Signals compare strings by value, so the links render again only when a room's
    // name or the set of rooms changes.
    const own = computed(() =>
      app.conversations.value
        .flatMap(({ room }) => (room && !room.group ? `${room.id} ${room.name}` : []))
        .join('\n'),
    );
    this.byName = computed(() => {
      const rooms = new Map(this.found.value);
      for (const [, id = '', name = ''] of own.value.matchAll(/^(\d+) (.*)$/gmu))
        rooms.set(name.toLowerCase(), { id: BigInt(id), name });
      return rooms;
    });
  }

  // Finds the rooms for `candidates`, which are possible room names from messages. Loads the list of rooms at
  // most once a minute. That list has only each room's current name, but a candidate may be a former name. So
  // this method also asks the cluster about each candidate that it has not asked about before, up to
  // kMostLookupsPerMinute.
  lookUp(candidates: readonly string[]): void {
    const { rooms } = this.team;
    if (Date.now() - this.askedSince_ms > kMinute_ms) {
      this.askedSince_ms = Date.now();
      this.recentLookups = 0;
      void rooms.browse().then((all) => {
        if (all.ok) this.#add(all.value.map((room) => [room.name, room]));
      });
    }
    for (const name of candidates) {
      if (this.asked.has(name) || this.recentLookups >= kMostLookupsPerMinute) continue;
      this.asked.add(name);
      this.recentLookups += 1;
      void rooms.find(name).then((room) => {
        if (room.ok) this.#add([[name, room.value]]);
        else if (room.reason === 'UNAVAILABLE') this.asked.delete(name);
      });
    }
  }

  #add(rooms: readonly (readonly [string, KnownRoom])[]): void {
    const entries = rooms.map(([name, room]) => [name.toLowerCase(), room] as const);
    if (entries.some(([name, { id }]) => this.found.peek().get(name)?.id !== id))
      this.found.value = new Map([...this.found.peek(), ...entries]);
  }
}

const namesByTeam = new WeakMap<Team, RoomNames>();

// Returns the room with the longest name that `text` starts with.
function roomAtStart(text: string, rooms: ReadonlyMap<string, KnownRoom>) {
  for (let length = text.length; length > 0; length -= 1) {
    const room = rooms.get(text.slice(0, length).toLowerCase());
    if (room && !kContinuesName.test(text.slice(length))) return { room, length };
  }
  return undefined;
}

// Returns the room names that the text after a # could mean: its first word, its first two words, and so on,
// because a name may contain spaces. A number such as #12 has no candidates.
function candidateNames(text: string): string[] {
  const phrase = /^(?:(?![.,;:!?](?:\s|$))[^\n#，。])*/u.exec(text.toLowerCase())?.[0] ?? '';
  if (/^\d+(?![\p{L}\d-])/u.test(phrase)) return [];
  return Array.from(phrase.matchAll(/[\p{L}\p{M}\p{N}\p{So}](?=[\p{P}]*(?:\s|$))/gu), ({ 0: last, index }) =>
    phrase.slice(0, index + last.length),
  ).slice(0, kMostWordsInFormerName);
}

export function WithRoomLinks({ text }: { readonly text: string }) {
  const [{ app }, team] = [useView(), useTeam()];
  const names = namesByTeam.get(team) ?? new RoomNames(app, team);
  namesByTeam.set(team, names);
  const pieces: ComponentChild[] = [];
  let consumed = 0;
  for (const { index } of [...text.matchAll(kRoomSign)].slice(0, kMostLinksInText)) {
    if (index < consumed) continue;
    const rest = text.slice(index + 1, index + 1 + kLongestName);
    const match = roomAtStart(rest, names.byName.value);
    if (!match) {
      if (team.rooms.isLoaded.value) names.lookUp(candidateNames(rest));
      continue;
    }
    const end = index + 1 + match.length;
    pieces.push(
      text.slice(consumed, index),
      <a class="room-link" href={`#/${pathOf(`#${match.room.name}`)}/${match.room.id}`}>
        <bdi>{text.slice(index, end)}</bdi>
      </a>,
    );
    consumed = end;
  }
  return <>{[...pieces, text.slice(consumed)]}</>;
}
