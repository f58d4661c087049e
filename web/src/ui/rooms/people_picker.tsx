// A searchable list of people with a checkbox each.
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Person } from '../../model/contract/common';
import { Avatar, Name } from '../controls/avatar';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { Field } from '../controls/text_field';
import { useUserSearch } from '../search/quick_switcher';
import { useView } from '../state/view_state';

// The maximum number of selected people that the picker lists in addition to the search results. "Select all"
// can select more people than this. The rest stay selected, but are not listed.
const kMaxExtraRows = 200;

// The picker offers no bots, because a group cannot have one, and only the admin dialog can add one to a
// room.
const withoutBots = (people: readonly Person[]): Person[] => people.filter(({ bot }) => !bot);

function without(people: readonly Person[], removed: readonly Person[]): Person[] {
  const ids = new Set(removed.map(({ id }) => id));
  return people.filter(({ id }) => !ids.has(id));
}

// Holds the state of a PeoplePicker: the search and the selection. `excluded` lists the people who must not
// be offered, and is undefined while that list is being loaded.
export function usePeoplePicker(excluded: readonly Person[] | undefined) {
  const { app } = useView();
  const [typed, setTyped] = useState('');
  const [chosen, setChosen] = useState<readonly Person[]>([]);
  const [isSelectingAll, setSelectingAll] = useState(false);
  const [problem, setProblem] = useState<string>();
  const isClosed = useRef(false);
  useEffect(() => () => void (isClosed.current = true), []);
  const pattern = typed.trim().toLowerCase();
  const found = useUserSearch(pattern);
  const candidates = excluded ? without(withoutBots(found.people), excluded) : [];
  const choose = (people: readonly Person[]): void => {
    setChosen((before) => [...before, ...without(people, before)]);
  };
  // Selects every match, including those on pages that the list has not loaded.
  const selectAll = async (): Promise<void> => {
    const search = app.searchPeople(pattern);
    setSelectingAll(true);
    setProblem(undefined);
    while (search.hasMore && !isClosed.current) {
      const page = await search.loadMore();
      if (!page.ok) {
        setProblem(`Not everyone could be selected. ${page.message}`);
        break;
      }
      choose(without(withoutBots(page.value), excluded ?? []));
    }
    search.stop();
    setSelectingAll(false);
  };
  const toggle = (person: Person, isChecked: boolean): void => {
    if (isChecked) choose([person]);
    else setChosen(without(chosen, [person]));
  };
  const isLoaded = excluded !== undefined;
  return { typed, setTyped, found, candidates, chosen, toggle, selectAll, isSelectingAll, isLoaded, problem };
}

type Picker = ReturnType<typeof usePeoplePicker>;

// Returns a function that selects the best match and clears the search, as soon as the results have arrived.
function useBestMatch({ typed, setTyped, found, candidates, toggle, isLoaded }: Picker): () => void {
  const [wanted, setWanted] = useState<string>();
  const pattern = typed.trim().toLowerCase();
  useEffect(() => {
    if (wanted === undefined || (wanted === pattern && !(isLoaded && found.pattern === pattern))) return;
    setWanted(undefined);
    const best = candidates.find(({ name }) => name === pattern) ?? candidates[0];
    if (wanted !== pattern || !best) return;
    toggle(best, true);
    setTyped('');
  }, [wanted, pattern, found.pattern, isLoaded]);
  return () => setWanted(pattern);
}

interface PeoplePickerProps {
  readonly picker: Picker;
  readonly submit: () => void; // Called for Enter in the empty search field, if somebody is selected.
  readonly emptyText: string; // Shown if the search field is empty and there is still nobody to choose.
}

export function PeoplePicker({ picker, submit, emptyText }: PeoplePickerProps) {
  const { typed, setTyped, found, candidates, chosen, toggle, isLoaded } = picker;
  const selectBestMatch = useBestMatch(picker);
  const chosenIds = new Set(chosen.map(({ id }) => id));
  // Selected people stay in the list even if they no longer match the search.
  const offered = [...candidates, ...without(chosen, candidates).slice(0, kMaxExtraRows)];
  // If none of the people who have been loaded so far can be chosen, load the next page. The list would
  // otherwise stay empty.
  useEffect(() => {
    if (isLoaded && found.hasMore && found.people.length > 0 && candidates.length === 0) found.more();
  }, [isLoaded, found.people, candidates.length]);
  return (
    <>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (typed.trim() !== '') selectBestMatch();
          else if (chosen.length > 0 && !picker.isSelectingAll) submit();
        }}
      >
        <Field
          label="Search by name"
          name="person"
          autocomplete="off"
          first
          value={typed}
          change={setTyped}
        />
      </form>
      <ul class="entries">
        {offered.map((person) => (
          <li key={person.id}>
            <label class="entry">
              <input
                type="checkbox"
                checked={chosenIds.has(person.id)}
                onChange={(event) => toggle(person, event.currentTarget.checked)}
              />
              <Avatar {...person} size={32} />
              <div>
                <b>
                  <Name {...person} />
                </b>
              </div>
            </label>
          </li>
        ))}
      </ul>
      {found.hasMore && found.people.length > 0 && <SmallButton click={found.more}>Show more</SmallButton>}
      <ErrorNotice text={found.error || undefined} />
      {isLoaded && !found.hasMore && found.error === '' && candidates.length === 0 && (
        <p role="status">{typed === '' ? emptyText : 'No matching people to add.'}</p>
      )}
    </>
  );
}
