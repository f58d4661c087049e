// Message search. It is a dialog that is not modal, so its results stay open while the user visits them.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ConversationRow } from '../../model/contract/app';
import { useRoomTitle } from '../controls/avatar';
import { IconButton } from '../controls/form_controls';
import { HitList } from '../controls/hit_list';
import { CloseIcon, SearchIcon } from '../controls/icons';
import { isComposingInput } from '../controls/keyboard';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { HitRow } from './hit_row';

const kHints = [
  ['release', 'Also finds “releases” and “released”'],
  ['"next week"', 'Exact word or phrase'],
  ['plan*', 'Words that start with “plan”'],
  ['from:anna\nfrom:"Anna Berg"\nfrom:me', 'Sent by this person'],
  ['in:general\nin:"a room"', 'In a room'],
  ['in:@anna', 'In direct messages with this person'],
  ['before:2026-12-24\nafter:2026-01-31', 'Before or after a date'],
] as const;

function SearchTips({ open }: { readonly open: boolean }) {
  return (
    <details open={open}>
      <summary>Search tips</summary>
      <dl class="key-list">
        {kHints.map(([typed, finds]) => (
          <>
            <dt class="mono">{typed}</dt>
            <dd>{finds}</dd>
          </>
        ))}
      </dl>
    </details>
  );
}

const filterFor = ({ room, peer }: ConversationRow): string =>
  room ? `in:"#${room.name.replace(/["\\]/gu, '\\$&')}"` : `in:@${peer}`;

// Offers to restrict the search to the open conversation.
function NarrowButton({ narrow }: { readonly narrow: (filter: string) => void }) {
  const view = useView();
  const row = view.app.conversations.value.find((each) => each.id !== undefined && view.isOpen(each));
  const title = useRoomTitle(row?.room);
  if (!row) return null;
  return (
    <p>
      <button type="button" class="text-button" onClick={() => narrow(filterFor(row))}>
        Only {row.room && !row.group ? 'in' : 'with'} <bdi>{title || row.peer}</bdi>
      </button>
    </p>
  );
}

function Results({ query }: { readonly query: string }) {
  const { messages } = useTeam();
  const [currentKey, setCurrentKey] = useState<string>();
  return (
    <HitList
      loadPage={(page) => messages.search(query, page)}
      deps={[query]}
      emptyText="No results. Search matches whole words. Add * to match the start of a word."
      row={(hit) => (
        <HitRow
          key={hit.message.key}
          hit={hit}
          query={query}
          isCurrent={hit.message.key === currentKey}
          opened={() => setCurrentKey(hit.message.key)}
        />
      )}
    />
  );
}

// Focuses the search field whenever the user asks for the search. Returns a function that closes the panel and
// restores the earlier focus.
function usePanelFocus(input: { readonly current: HTMLInputElement | null }): () => void {
  const { searchPanel, searchFocus } = useView();
  const before = useRef(document.activeElement);
  useLayoutEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, [searchFocus.value]);
  return () => {
    searchPanel.value = 'closed';
    // Wait for the next frame, because in a narrow window the previously focused element is hidden until
    // then.
    requestAnimationFrame(() => {
      if (before.current instanceof HTMLElement && document.activeElement === document.body)
        before.current.focus();
    });
  };
}

export function SearchPanel() {
  const { query } = useView();
  const [text, setText] = useState(query.peek());
  const [searchCount, setSearchCount] = useState(0);
  const input = useRef<HTMLInputElement>(null);
  const close = usePanelFocus(input);
  const search = (typed: string): void => {
    query.value = typed.trim();
    setSearchCount(searchCount + 1);
  };
  const narrow = (filter: string): void => {
    setText(`${filter} ${text}`);
    if (text.trim() !== '') search(`${filter} ${text}`);
    input.current?.focus();
  };
  const closeOnEscape = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape' || isComposingInput(event)) return;
    event.stopPropagation();
    close();
  };
  return (
    <dialog open class="search" aria-label="Search messages" onKeyDown={closeOnEscape}>
      <form
        class="switcher-head"
        role="search"
        onSubmit={(event) => {
          event.preventDefault();
          search(text);
        }}
      >
        <SearchIcon />
        <input
          ref={input}
          type="text"
          dir="auto"
          enterkeyhint="search"
          aria-label="Search messages"
          placeholder="Search messages"
          autocomplete="off"
          autocapitalize="none"
          value={text}
          onInput={({ currentTarget: { value } }) => {
            setText(value);
            if (value === '') query.value = '';
          }}
        />
        <button type="submit" class="button button-small">
          Search
        </button>
        <IconButton label="Close" click={close}>
          <CloseIcon />
        </IconButton>
      </form>
      <div class="dialog-body">
        {!/(?<!\S)in:/u.test(text) && <NarrowButton narrow={narrow} />}
        {query.value !== '' && <Results key={searchCount} query={query.value} />}
        <SearchTips open={query.value === ''} />
      </div>
    </dialog>
  );
}
