// The quick switcher (Ctrl-K), in which the user types a name to open a conversation. It lists the matches in
// this order: the user's own conversations, people to start a direct conversation with, and rooms that the
// user could join. Among the user's own conversations, those whose names start with the typed text come
// first. Otherwise the most recent conversation comes first.
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import type { ConversationRow } from '../../model/contract/app';
import type { Person } from '../../model/contract/common';
import { Avatar, groupTitle, Name } from '../controls/avatar';
import { Dialog } from '../controls/dialog';
import { CloseIcon, SearchIcon } from '../controls/icons';
import { isComposingInput } from '../controls/keyboard';
import { useQuery } from '../state/query_hooks';
import { useProfiles, useTeam } from '../state/team_context';
import { peerOfRoom, peerOfRow, useView, type Peer } from '../state/view_state';
import { badgeText } from '../text/labels';
import { selectedIndex, matchingRows, patternTest, roomPatternTest } from '../text/name_matching';

const kDebounce_ms = 120;
const kSettleTimeout_ms = 1_000;
const kMaxRoomsToJoin = 5;
const kGroups = ['Conversations', 'People', 'Rooms to join'] as const;

interface Choice {
  readonly key: string;
  readonly peer: Peer;
  readonly room?: ConversationRow['room'];
  readonly note: string;
  readonly unread: number;
  readonly gone: boolean;
  readonly group: (typeof kGroups)[number];
}

interface SearchResults {
  readonly pattern: string; // The pattern that these results belong to.
  readonly people: readonly Person[];
  readonly hasMore: boolean;
  readonly error: string; // The error message if loading failed, or empty.
}

// Searches for users that match `pattern`. The previous results stay until the new ones arrive. `isSettled`
// becomes true when they have arrived, or when the search has taken more than a second.
export function useUserSearch(
  pattern: string,
): SearchResults & { readonly isSettled: boolean; readonly more: () => void } {
  const { app } = useView();
  const [found, setFound] = useState<SearchResults>({ pattern: '', people: [], hasMore: true, error: '' });
  // The last pattern that stayed unchanged for a second. For this pattern, `isSettled` is true even if the
  // results have not arrived yet.
  const [timedOutPattern, setTimedOutPattern] = useState('');
  const more = useRef<() => void>(() => undefined);
  useEffect(() => {
    const search = app.searchPeople(pattern);
    let isCurrent = true;
    let isLoading = false;
    let people: readonly Person[] = [];
    more.current = () => {
      if (isLoading || !search.hasMore) return;
      isLoading = true;
      void search.loadMore().then((outcome) => {
        isLoading = false;
        if (!isCurrent) return;
        if (outcome.ok) people = [...people, ...outcome.value];
        setFound({
          pattern,
          people,
          hasMore: outcome.ok && search.hasMore,
          error: outcome.ok ? '' : outcome.message,
        });
      });
    };
    const timer = setTimeout(
      () => {
        if (search.hasMore) more.current();
        else setFound({ pattern, people, hasMore: false, error: '' });
      },
      pattern === '' ? 0 : kDebounce_ms,
    );
    const settleTimer = setTimeout(() => setTimedOutPattern(pattern), kSettleTimeout_ms);
    return () => {
      isCurrent = false;
      search.stop();
      clearTimeout(timer);
      clearTimeout(settleTimer);
    };
  }, [pattern, app]);
  return {
    ...found,
    isSettled: found.pattern === pattern || timedOutPattern === pattern,
    more: () => more.current(),
  };
}

function useChoices(pattern: string, people: readonly Person[]): Choice[] {
  const { app, isSelf } = useView();
  const { rooms } = useTeam();
  const known = useQuery(() => rooms.browse(), []);
  const used_ms = (row: ConversationRow): number => row.lastAt?.getTime() ?? (row.room ? 0 : Date.now());
  const own = [...app.conversations.value].sort((a, b) => used_ms(b) - used_ms(a));
  const members = useProfiles([...new Set(own.flatMap(({ group = [] }) => group))]);
  // Match a group against its members' names, because the group's own name is only a generated one.
  const named = own.map((row) =>
    row.group ? { ...row, peer: groupTitle(members.filter(({ id }) => row.group?.includes(id))) } : row,
  );
  const rows = matchingRows(named, pattern).flatMap(({ key }) => own.find((row) => row.key === key) ?? []);
  const choices: Choice[] = rows.map((row) => ({
    key: `row-${row.key}`,
    group: 'Conversations',
    room: row.room,
    unread: row.unread,
    gone: row.peerGone,
    note: row.peerGone ? 'Account deleted' : isSelf(row.peer) ? 'Notes to yourself' : '',
    peer: peerOfRow(row),
  }));
  const listed = new Set(rows.filter((row) => !row.peerGone).map((row) => row.peer));
  // Check each person against the pattern again, because `people` may still hold the results of an earlier
  // pattern.
  const matches = patternTest(pattern);
  for (const person of people) {
    if (listed.has(person.name) || !(matches(person.name) || matches(person.displayName ?? person.name)))
      continue;
    choices.push({
      key: `person-${String(person.id)}`,
      group: 'People',
      unread: 0,
      gone: false,
      note: isSelf(person.name) ? 'Notes to yourself' : '',
      peer: { name: person.name, id: person.id },
    });
  }
  const matchesRoom = roomPatternTest(pattern);
  const toJoin =
    known?.ok && pattern !== ''
      ? known.value.filter(
          (room) => !room.group && matchesRoom(room.name) && !own.some((row) => row.id === room.id),
        )
      : [];
  for (const room of toJoin.slice(0, kMaxRoomsToJoin))
    choices.push({
      key: `room-${String(room.id)}`,
      group: 'Rooms to join',
      room,
      unread: 0,
      gone: false,
      note: '',
      peer: peerOfRoom(room),
    });
  return choices;
}

// Loads more users when the end of the list comes into view.
function More({ more }: { readonly more: () => void }) {
  const end = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (end.current === null) return;
    const observer = new IntersectionObserver(
      (entries) => {
        if (entries.some((entry) => entry.isIntersecting)) more();
      },
      { rootMargin: '300px' },
    );
    observer.observe(end.current);
    return () => {
      observer.disconnect();
    };
  });
  return <div ref={end} class="switcher-more" />;
}

function OptionRow({
  choice,
  id,
  chosen,
  pick,
  point,
}: {
  readonly choice: Choice;
  readonly id: string;
  readonly chosen: boolean;
  readonly pick: () => void;
  readonly point: () => void;
}) {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (chosen) element.current?.scrollIntoView({ block: 'nearest' });
  }, [chosen]);
  return (
    <div
      ref={element}
      id={id}
      class="option"
      role="option"
      aria-selected={chosen}
      onClick={pick}
      onPointerMove={() => {
        if (!chosen) point();
      }}
    >
      <Avatar {...choice.peer} room={choice.room} size={32} gone={choice.gone} />
      <span class="option-name">
        <Name {...choice.peer} room={choice.room} />
      </span>
      {choice.note !== '' && <span class="option-note">{choice.note}</span>}
      {choice.unread > 0 && (
        <span class="badge" aria-label={`${String(choice.unread)} unread`}>
          {badgeText(choice.unread)}
        </span>
      )}
    </div>
  );
}

function statusText(pattern: string, found: SearchResults, count: number): string {
  const isAnswered = found.pattern === pattern;
  if (isAnswered && found.error !== '') return found.error;
  if (count > 0) return '';
  return !isAnswered || found.hasMore
    ? 'Searching…'
    : pattern === ''
      ? 'No one else is here yet.'
      : `No results for “${pattern}”.`;
}

interface ChoiceGroupsProps {
  readonly id: string; // The prefix of the options' element ids.
  readonly choices: readonly Choice[];
  readonly at: number; // The index of the selected choice.
  readonly select: (key: string) => void;
}

function ChoiceGroups({ id, choices, at, select }: ChoiceGroupsProps) {
  const view = useView();
  return (
    <>
      {kGroups.map((group) => {
        const mine = choices
          .map((each, index) => ({ choice: each, index }))
          .filter((item) => item.choice.group === group);
        return (
          mine.length > 0 && (
            <div key={group} role="group" aria-label={group}>
              <div class="switcher-group" aria-hidden="true">
                {group}
              </div>
              {mine.map(({ choice: each, index }) => (
                <OptionRow
                  key={each.key}
                  id={`${id}-${String(index)}`}
                  choice={each}
                  chosen={index === at}
                  pick={() => view.open(each.peer)}
                  point={() => select(each.key)}
                />
              ))}
            </div>
          )
        );
      })}
    </>
  );
}

function SwitcherFooter({ message }: { readonly message: string }) {
  return (
    <div class={message === '' ? 'switcher-foot keyboard-only' : 'switcher-foot'} role="status">
      {message !== '' ? (
        <span>{message}</span>
      ) : (
        <>
          <span>
            <kbd class="kbd">↑</kbd> <kbd class="kbd">↓</kbd> select
          </span>
          <span>
            <kbd class="kbd">Enter</kbd> open
          </span>
        </>
      )}
    </div>
  );
}

export function QuickSwitcher() {
  const view = useView();
  const [text, setText] = useState('');
  // The key of the choice that the user selected with the arrows or the pointer.
  const [chosen, setChosen] = useState<string | null>(null);
  // True once the user has pressed Enter. The switcher then opens the selected choice. While the search for
  // people is still running, `selectedIndex` may select nothing. In that case the switcher waits, and opens a
  // choice as soon as one is selected.
  const [isEntered, setEntered] = useState(false);
  const id = useId();
  const pattern = text.trim().toLowerCase();
  const found = useUserSearch(pattern);
  const choices = useChoices(pattern, found.people);
  const at = selectedIndex(choices, pattern, chosen, found.isSettled);
  const choice = choices[at];
  const close = (): void => {
    view.dialog.value = null;
  };
  useEffect(() => {
    if (isEntered && choice !== undefined) view.open(choice.peer);
  }, [isEntered, choice, view]);
  const keys = (event: KeyboardEvent): void => {
    if (isComposingInput(event)) return;
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    if (step !== 0 && choices.length > 0)
      setChosen(choices.at((Math.max(at, step < 0 ? 0 : -1) + step) % choices.length)?.key ?? null);
    else if (event.key === 'Enter') setEntered(true);
    else return;
    event.preventDefault();
  };
  return (
    <Dialog title="Find people and conversations" class="switcher" bare close={close}>
      <div class="switcher-head">
        <SearchIcon />
        <input
          data-first-focus
          type="text"
          role="combobox"
          aria-label="Search by name"
          aria-expanded="true"
          aria-controls={`${id}-list`}
          aria-autocomplete="list"
          {...(choice !== undefined && { 'aria-activedescendant': `${id}-${String(at)}` })}
          placeholder="Search by name"
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          value={text}
          onKeyDown={keys}
          onInput={(event) => {
            setText(event.currentTarget.value);
            setChosen(null);
            setEntered(false);
          }}
        />
        <button type="button" class="icon-button" aria-label="Close" onClick={close}>
          <CloseIcon />
        </button>
      </div>
      <div class="switcher-list" id={`${id}-list`} role="listbox" aria-label="Matches">
        <ChoiceGroups id={id} choices={choices} at={at} select={setChosen} />
        {found.pattern === pattern && found.hasMore && (
          <More key={`${pattern}-${String(found.people.length)}`} more={found.more} />
        )}
      </div>
      <SwitcherFooter message={statusText(pattern, found, choices.length)} />
    </Dialog>
  );
}
