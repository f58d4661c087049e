// The emoji picker. Except on a touch device, the focus starts in the search field. The Down key moves the
// focus from there to the first emoji in the grid, and the arrow keys then move the focus within the grid.
import { useRef, useState } from 'preact/hooks';
import { Dialog } from '../controls/dialog';
import { isComposingInput } from '../controls/keyboard';
import { useView } from '../state/view_state';
import './emoji_picker.css';
import { quickEmojis, rememberEmoji, sameEmoji } from './recent_emojis';
import { emojiCatalog, type EmojiCatalog } from './shortcodes';

const kPerRow = 8;
const kMostResults = 20 * kPerRow;
// `group` is Emojibase's number for the category.
const kCategories = [
  { group: 0, icon: '😀', name: 'Smileys' },
  { group: 1, icon: '👋', name: 'People' },
  { group: 3, icon: '🐻', name: 'Animals and nature' },
  { group: 4, icon: '🍎', name: 'Food and drink' },
  { group: 5, icon: '🚗', name: 'Travel and places' },
  { group: 6, icon: '⚽', name: 'Activities' },
  { group: 7, icon: '💡', name: 'Objects' },
  { group: 8, icon: '🔣', name: 'Symbols' },
  { group: 9, icon: '🏁', name: 'Flags' },
] as const;
const kTones = ['✋ Default', '✋🏻 Light', '✋🏼 Medium-light', '✋🏽 Medium', '✋🏾 Medium-dark', '✋🏿 Dark'];
// One emoji with its modifiers: a flag, a keycap, or pictographs that U+200D joins.
const kTypedEmoji =
  /\p{Regional_Indicator}{2}|[#*\d]\ufe0f?\u20e3|\p{Extended_Pictographic}(?:\p{Emoji_Modifier}|\ufe0f|[\u{e0020}-\u{e007f}]|\u200d\p{Extended_Pictographic})*/u;

type Category = (typeof kCategories)[number];

interface Section {
  readonly name: string;
  readonly emojis: readonly string[];
}

export interface EmojiPickerProps {
  readonly title?: string;
  readonly near?: DOMRect | undefined;
  // The emojis that are already selected. Their buttons are shown as pressed.
  readonly chosen?: readonly string[] | undefined;
  readonly pick: (emoji: string) => void;
  readonly close: () => void;
}

function resultsFor(query: string, catalog: EmojiCatalog | undefined, tone: number): string[] {
  const typed = kTypedEmoji.exec(query)?.[0];
  if (typed !== undefined) return [typed];
  const found = catalog?.searchEmojis(query).slice(0, kMostResults) ?? [];
  return found.map((emoji) => catalog?.withTone(emoji, tone) ?? emoji.text);
}

function useSections(query: string, category: Category): Section[] {
  const { settings } = useView().app;
  const catalog = emojiCatalog.value;
  const tone = settings.skinTone.value;
  if (query.trim() !== '') return [{ name: 'Results', emojis: resultsFor(query, catalog, tone) }];
  const emojis = catalog?.emojis.flatMap((emoji) =>
    emoji.group === category.group ? catalog.withTone(emoji, tone) : [],
  );
  const recent = { name: 'Recent', emojis: quickEmojis(2 * kPerRow, settings) };
  return [...(category === kCategories[0] ? [recent] : []), { name: category.name, emojis: emojis ?? [] }];
}

function moveFocus(event: KeyboardEvent, grid: HTMLElement | null, search: HTMLElement | null): void {
  const buttons = [...(grid?.querySelectorAll('button') ?? [])];
  const at = buttons.findIndex((button) => button === event.target);
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -kPerRow, ArrowDown: kPerRow }[event.key];
  if (event.target === search && event.key === 'ArrowDown' && !isComposingInput(event)) buttons[0]?.focus();
  else if (at >= 0 && step !== undefined) (at + step < 0 ? search : buttons[at + step])?.focus();
  else {
    // If the user types while an emoji has the focus, move the focus to the search field, which receives the
    // key.
    if (at >= 0 && /^(?:\S|Backspace)$/u.test(event.key)) search?.focus();
    return;
  }
  event.preventDefault();
}

function Categories({
  shown,
  show,
}: {
  readonly shown?: Category | undefined;
  readonly show: (category: Category) => void;
}) {
  return (
    <div class="emoji-categories" role="group" aria-label="Categories">
      {kCategories.map((category) => (
        <button
          key={category.name}
          type="button"
          aria-label={category.name}
          title={category.name}
          aria-pressed={category === shown}
          onClick={() => show(category)}
        >
          {category.icon}
        </button>
      ))}
    </div>
  );
}

function SkinTone() {
  const { skinTone } = useView().app.settings;
  return (
    <select
      aria-label="Skin tone"
      value={skinTone.value}
      onChange={({ currentTarget }) => {
        skinTone.value = Number(currentTarget.value);
      }}
    >
      {kTones.map((name, tone) => (
        <option key={name} value={tone}>
          {name}
        </option>
      ))}
    </select>
  );
}

function EmojiSection({
  section,
  chosen,
  pick,
}: { readonly section: Section } & Pick<EmojiPickerProps, 'chosen' | 'pick'>) {
  const catalog = emojiCatalog.value;
  const missing = emojiCatalog.hasFailed
    ? "The emoji couldn't be loaded. You can still type or paste one, or reload the page."
    : 'Loading…';
  return (
    <div role="group" aria-label={section.name}>
      <div class="emoji-section-name">{section.name}</div>
      {section.emojis.length === 0 && <p role="status">{catalog ? 'No emoji found.' : missing}</p>}
      <div class="emoji-grid" dir="ltr">
        {section.emojis.map((emoji, index) => (
          <button
            key={emoji}
            type="button"
            tabIndex={index === 0 ? 0 : -1}
            title={catalog?.labelOf(emoji)}
            aria-pressed={chosen?.some((each) => sameEmoji(each, emoji))}
            onClick={() => pick(emoji)}
          >
            {emoji}
          </button>
        ))}
      </div>
    </div>
  );
}

export function EmojiPicker({ title = 'React', near, chosen, pick, close }: EmojiPickerProps) {
  const { settings } = useView().app;
  const [query, setQuery] = useState('');
  const [category, setCategory] = useState<Category>(kCategories[0]);
  const [search, grid] = [useRef<HTMLInputElement>(null), useRef<HTMLDivElement>(null)];
  const sections = useSections(query, category);
  const choose = (emoji: string): void => {
    close();
    rememberEmoji(emoji, settings);
    pick(emoji);
  };
  const chooseFirstResult = async (typed: string): Promise<void> => {
    const catalog = kTypedEmoji.test(typed) ? undefined : await emojiCatalog.load();
    const [first] = resultsFor(typed, catalog, settings.skinTone.peek());
    if (first !== undefined && search.current?.value === typed) choose(first);
  };
  // On a phone, do not focus the search field, because the keyboard would cover the emoji.
  const isTouch = matchMedia('(pointer: coarse)').matches;
  return (
    <Dialog title={title} class="menu emoji-picker" bare near={near} close={close}>
      <form
        tabIndex={-1}
        autofocus={isTouch}
        onKeyDown={(event) => moveFocus(event, grid.current, search.current)}
        onSubmit={(event) => {
          event.preventDefault();
          event.stopPropagation();
          void chooseFirstResult(search.current?.value ?? '');
        }}
      >
        <div class="emoji-search">
          <input
            ref={search}
            name="emoji"
            aria-label="Search, or type any emoji and press Enter"
            placeholder="Search emoji"
            autocomplete="off"
            autocapitalize="off"
            data-first-focus={isTouch ? undefined : true}
            value={query}
            onInput={({ currentTarget }) => setQuery(currentTarget.value)}
          />
          <SkinTone />
        </div>
        <Categories
          shown={query === '' ? category : undefined}
          show={(shown) => {
            setCategory(shown);
            setQuery('');
          }}
        />
        <div key={query + category.name} ref={grid} class={query ? 'emoji-list emoji-results' : 'emoji-list'}>
          {sections.map((section) => (
            <EmojiSection key={section.name} section={section} chosen={chosen} pick={choose} />
          ))}
        </div>
      </form>
    </Dialog>
  );
}
