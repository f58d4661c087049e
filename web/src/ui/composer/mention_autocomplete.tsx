// Autocompletes @mentions in a room's composer.
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Signal } from '@preact/signals';
import type { Room } from '../../model/contract/team';
import { Avatar, Name } from '../controls/avatar';
import { useMembers, useTeam } from '../state/team_context';
import { typedMention } from '../text/highlighting';
import { patternTest } from '../text/name_matching';

const kMaxSuggestions = 6;

interface Suggestion {
  readonly name: string;
  readonly id?: bigint;
} // The suggestion for @all has no id.

function useSuggestions(room: Room | undefined, typed: string | undefined): Suggestion[] {
  const { me } = useTeam();
  const members = useMembers(typed === undefined ? undefined : room?.id);
  if (!room || typed === undefined || !members?.ok) return [];
  const matches = patternTest(typed);
  const lower = typed.toLowerCase();
  // Trailing punctuation, as in "Ask @ann.", ends the mention unless a name continues with that character.
  const isEnded = /[._-]$/u.test(typed);
  const rank = ({ name }: Suggestion): number => Number(name !== lower) + Number(!name.startsWith(lower));
  const people = members.value.filter(
    ({ id, name, displayName }) =>
      id !== me && (isEnded ? name.startsWith(lower) : matches(name) || matches(displayName)),
  );
  const all: Suggestion[] = room.owner && 'all'.startsWith(lower) ? [{ name: 'all' }] : [];
  const byRank = (a: Suggestion, b: Suggestion): number => rank(a) - rank(b);
  return [...people.sort(byRank).slice(0, kMaxSuggestions), ...all].sort(byRank);
}

function SuggestionLabel({ suggestion }: { readonly suggestion: Suggestion }) {
  return (
    <>
      <Avatar name={suggestion.id ? suggestion.name : '#'} id={suggestion.id} size={28} />
      <span class="option-name">
        <Name {...suggestion} />
      </span>
      {!suggestion.id && <span class="option-note">Everyone in this room</span>}
    </>
  );
}

export function useMentionAutocomplete(
  room: Room | undefined,
  text: Signal<string>,
  input: { readonly current: HTMLTextAreaElement | null },
) {
  const id = useId();
  // The cursor position after the last input. Zero closes the suggestions.
  const [cursor, setCursor] = useState(0);
  const [at, setAt] = useState(0);
  const chosen = useRef<HTMLDivElement>(null);
  const typed = typedMention(text.value.slice(0, cursor));
  const suggestions = useSuggestions(room, typed);
  useLayoutEffect(() => {
    chosen.current?.scrollIntoView({ block: 'nearest' });
  }, [at]);
  const close = (): void => {
    setCursor(0);
  };
  const pick = (suggestion: Suggestion | undefined): void => {
    const box = input.current;
    if (!box || !suggestion || typed === undefined) return;
    box.setRangeText(`${suggestion.name} `, cursor - typed.length, cursor, 'end');
    text.value = box.value;
    close();
  };
  return {
    close,
    typedAt: (position: number): void => {
      setCursor(position);
      setAt(0);
    },
    attributes: suggestions.length > 0 && { 'aria-controls': id, 'aria-activedescendant': `${id}-${at}` },
    handleKey: ({ key, shiftKey, ctrlKey, metaKey }: KeyboardEvent): boolean => {
      if (['ArrowLeft', 'ArrowRight', 'Home', 'End'].includes(key)) close();
      if (suggestions.length === 0 || shiftKey || ctrlKey || metaKey) return false;
      if (key === 'ArrowDown' || key === 'ArrowUp')
        setAt((at + (key === 'ArrowUp' ? suggestions.length - 1 : 1)) % suggestions.length);
      else if (key === 'Enter' || key === 'Tab') pick(suggestions[at]);
      else if (key === 'Escape') close();
      else return false;
      return true;
    },
    // Preventing the mousedown keeps the focus in the composer, and a phone's keyboard open.
    list: suggestions.length > 0 && (
      <div
        class="mention-list"
        id={id}
        role="listbox"
        aria-label="People to mention"
        onMouseDown={(event) => event.preventDefault()}
      >
        {suggestions.map((suggestion, index) => (
          <div
            key={suggestion.id}
            ref={index === at ? chosen : null}
            id={`${id}-${index}`}
            class="option"
            role="option"
            aria-selected={index === at}
            onClick={() => pick(suggestion)}
          >
            <SuggestionLabel suggestion={suggestion} />
          </div>
        ))}
      </div>
    ),
  };
}
