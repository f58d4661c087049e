// The suggestions for the word at the cursor: people after @, rooms after #, emoji after a colon, and commands
// after a slash.
import type { ComponentChild } from 'preact';
import type { App } from '../../model/contract/app';
import type { SlashCommand } from '../../model/contract/integrations';
import type { Room, RoomMember } from '../../model/contract/team';
import { Avatar, Name } from '../controls/avatar';
import { emojiCatalog } from '../emoji/shortcodes';
import { useQuery } from '../state/query_hooks';
import { useMembers, useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { patternTest } from '../text/name_matching';
import type { TypedWord } from '../text/typed_word';
import { mayMentionAll } from './unreached_mentions';

const kMaxSuggestions = 6;

export interface Suggestion {
  readonly text: string; // Replaces the typed word, including its leading @, #, colon or slash.
  readonly label: ComponentChild;
}

function option(text: string, icon: ComponentChild, name: ComponentChild, note?: string): Suggestion {
  const label = (
    <>
      {icon}
      <span class="option-name">{name}</span>
      {note && <span class="option-note">{note}</span>}
    </>
  );
  return { text, label };
}

function suggestPeople(typed: string, room: Room, others: readonly RoomMember[]): Suggestion[] {
  const matches = patternTest(typed);
  const lower = typed.toLowerCase();
  // Trailing punctuation, as in "Ask @ann.", usually means that the mention is complete. In that case,
  // suggest only the account names that start with exactly the typed text.
  const isEnded = /[._-]$/u.test(typed);
  const rank = (name: string): number => Number(name !== lower) + Number(!name.startsWith(lower));
  const people = others
    .filter(({ name, displayName }) =>
      isEnded ? name.startsWith(lower) : matches(name) || matches(displayName),
    )
    .sort((a, b) => rank(a.name) - rank(b.name) || a.name.localeCompare(b.name))
    .slice(0, kMaxSuggestions)
    .map(({ name, id }) =>
      option(`@${name}`, <Avatar name={name} id={id} size={28} />, <Name name={name} id={id} />),
    );
  const groups = [
    ...(mayMentionAll(room) ? [{ name: 'all', note: 'Everyone in this room' }] : []),
    { name: 'here', note: 'Everyone here who is online' },
  ]
    .filter(({ name }) => name.startsWith(lower))
    .map(({ name, note }) => option(`@${name}`, <Avatar name="#" size={28} />, name, note));
  return [...people, ...groups].sort((a, b) => rank(a.text.slice(1)) - rank(b.text.slice(1)));
}

// Returns the rooms to suggest for the text after a #. There are none if the text is a room's complete name
// or a number such as #12, so that Enter sends the message instead of choosing a suggestion.
function suggestRooms(typed: string, app: App, publicRooms: readonly Room[]): Suggestion[] {
  const own = app.conversations.value.flatMap(({ room }) => room ?? []);
  const rooms = [...new Map([...own, ...publicRooms].map((room) => [room.id, room])).values()];
  const lower = typed.toLowerCase();
  if (/^\d+$/u.test(typed) || rooms.some(({ name }) => name.toLowerCase() === lower)) return [];
  const position = ({ name }: Room): number =>
    ` ${name.toLowerCase().replaceAll('-', ' ')}`.indexOf(` ${lower.replaceAll('-', ' ')}`);
  return rooms
    .filter((room) => !room.group && !room.archived && position(room) >= 0)
    .sort((a, b) => position(a) - position(b))
    .slice(0, kMaxSuggestions)
    .map((room) =>
      option(`#${room.name}`, <Avatar name="#" room={room} size={28} />, <bdi>{room.name}</bdi>),
    );
}

function suggestEmojis(typed: string, tone: number): Suggestion[] {
  const catalog = emojiCatalog.value;
  if (!catalog) return [];
  return catalog
    .searchEmojis(typed)
    .slice(0, kMaxSuggestions)
    .map((emoji) => {
      const text = catalog.withTone(emoji, tone);
      const code =
        emoji.shortcodes.find((each) => each.startsWith(typed.toLowerCase())) ?? emoji.shortcodes[0];
      return option(text, <span class="option-emoji">{text}</span>, `:${code ?? ''}:`);
    });
}

// Suggests nothing if the text is a command's complete name, so that Enter sends that command.
function suggestCommands(typed: string, commands: readonly SlashCommand[]): Suggestion[] {
  const lower = typed.toLowerCase();
  if (commands.some(({ name }) => name === lower)) return [];
  return commands
    .filter(({ name }) => name.startsWith(lower))
    .map(({ name, description, bot }) =>
      option(
        `/${name}`,
        <Avatar name={bot} size={28} />,
        <>
          /{name} <bdi class="option-note">{description}</bdi>
        </>,
      ),
    );
}

// Loads a conversation's slash commands. Returns an empty list if there is no conversation or the call fails.
function useSlashCommands(conversationId: bigint | undefined): readonly SlashCommand[] {
  const { app } = useView();
  const load = async (id: bigint) => {
    const integrations = await app.integrations();
    return integrations.ok ? integrations.value.slashCommands(id) : integrations;
  };
  const commands = useQuery(() => (conversationId ? load(conversationId) : undefined), [conversationId]);
  return conversationId && commands?.ok ? commands.value : [];
}

// Returns the suggestions for `word`. `isLoading` is true if `word` starts with @ and the list of the room's
// members has not been loaded yet.
export function useSuggestions(
  room: Room | undefined,
  conversationId: bigint | undefined,
  word: TypedWord | undefined,
): { readonly suggestions: Suggestion[]; readonly isLoading: boolean } {
  const { app } = useView();
  const { me, rooms } = useTeam();
  const members = useMembers(word?.sign === '@' ? room?.id : undefined);
  const publicRooms = useQuery(() => (word?.sign === '#' ? rooms.browse() : undefined), [word?.sign === '#']);
  const commands = useSlashCommands(word?.sign === '/' ? conversationId : undefined);
  const suggest = ({ sign, typed }: TypedWord): Suggestion[] => {
    if (sign === '/') return suggestCommands(typed, commands);
    if (sign === ':') return suggestEmojis(typed, app.settings.skinTone.value);
    if (sign === '#') return suggestRooms(typed, app, publicRooms?.ok ? publicRooms.value : []);
    if (!room || !members?.ok) return [];
    const others = members.value.filter(({ id }) => id !== me);
    return suggestPeople(typed, room, others);
  };
  return {
    suggestions: word ? suggest(word) : [],
    isLoading: word?.sign === '@' && room !== undefined && members === undefined,
  };
}
