// Completes @mentions, #rooms, :shortcodes: and /commands in the composer.
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Room } from '../../model/contract/team';
import { typedWord } from '../text/typed_word';
import { useSuggestions, type Suggestion } from './suggestions';
import { replaceRange } from './text_editing';

const kListLabels = {
  '@': 'People to mention',
  '#': 'Rooms to link to',
  ':': 'Emoji to insert',
  '/': 'Commands',
};

function removeBefore(text: string, position: number, length: number): string {
  return text.slice(0, position - length) + text.slice(position);
}

// Returns a ref for the selected option, and scrolls that option into view whenever `index` changes.
function useVisibleOption(index: number) {
  const option = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    option.current?.scrollIntoView({ block: 'nearest' });
  }, [index]);
  return option;
}

// Returns the suggestion list for the word at the cursor, and the handlers that operate the list.
// `conversationId` selects the slash commands to suggest. Without it, none are suggested.
//
// The list prevents the default action of mousedown, so that a click leaves the focus in the composer. A
// phone's keyboard therefore stays open.
export function useAutocomplete(
  room: Room | undefined,
  conversationId: bigint | undefined,
  text: string,
  input: { readonly current: HTMLTextAreaElement | null },
) {
  const id = useId();
  // The cursor position after the last input. Setting it to zero closes the suggestions, because no word
  // precedes that position.
  const [cursor, setCursor] = useState(0);
  const [at, setAt] = useState(0);
  const chosen = useVisibleOption(at);
  const word = typedWord(text.slice(0, cursor));
  const { suggestions, isLoading } = useSuggestions(room, conversationId, word);
  const mayBeHalfTyped = isLoading || suggestions.length > 0;
  const close = (): void => {
    setCursor(0);
  };
  const pick = (suggestion: Suggestion | undefined): void => {
    const box = input.current;
    if (!box || !suggestion || !word) return;
    replaceRange(box, `${suggestion.text} `, cursor - word.typed.length - 1, cursor);
    close();
  };
  return {
    close,
    // The text that the composer checks for mentions that would reach nobody. It leaves out the word for
    // which suggestions are open or still loading, so that a half-typed mention causes no warning.
    settledText: word && mayBeHalfTyped ? removeBefore(text, cursor, word.typed.length) : text,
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
    list: word && suggestions.length > 0 && (
      <div
        class="mention-list"
        id={id}
        role="listbox"
        aria-label={kListLabels[word.sign]}
        onMouseDown={(event) => event.preventDefault()}
      >
        {suggestions.map((suggestion, index) => (
          <div
            key={suggestion.text}
            ref={index === at ? chosen : null}
            id={`${id}-${index}`}
            class="option"
            role="option"
            aria-selected={index === at}
            onClick={() => pick(suggestion)}
          >
            {suggestion.label}
          </div>
        ))}
      </div>
    ),
  };
}
