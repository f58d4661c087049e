// The dialogs for message search and pinned messages. A click on a result opens the message in its
// conversation.
import { useRef, useState } from 'preact/hooks';
import { isRoom } from '../../model/common/names';
import type { QuotedMessage } from '../../model/contract/messages';
import type { SearchHit } from '../../model/contract/team';
import { Avatar, Name } from '../controls/avatar';
import { Dialog } from '../controls/dialog';
import { CloseIcon, SearchIcon } from '../controls/icons';
import { PagedList } from '../controls/paged_list';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { splitAtMatches } from '../text/highlighting';
import { plainText, spansOf } from '../text/markdown_parser';
import { dateTimeLabel } from '../text/time_format';

const kHints = [
  ['"next week"', 'Exact phrase'],
  ['plan*', 'Words that start with “plan”'],
  ['from:anna', 'Sent by this person'],
  ['in:general\nin:"a room"', 'In a room'],
  ['in:@anna', 'In direct messages with this person'],
  ['before:2026-12-24\nafter:2026-01-31', 'Before or after a date'],
] as const;

function Context({ of }: { readonly of: QuotedMessage | undefined }) {
  return of?.sender ? (
    <span class="quote-text">
      {of.sender}: <bdi>{plainText(spansOf(of.text))}</bdi>
    </span>
  ) : null;
}

function HitRow({
  hit: { message, peer, before, after },
  query = '',
}: {
  readonly hit: SearchHit;
  readonly query?: string;
}) {
  const view = useView();
  const sender = { name: message.sender ?? '', id: message.senderId };
  return (
    <li>
      <button type="button" class="hit" onClick={() => view.open(peer, message.id)}>
        <span class="hit-header">
          <bdi>{isRoom(peer.name) ? peer.name : `With ${peer.name}`}</bdi>
          {message.at && dateTimeLabel(message.at)}
        </span>
        <Context of={before} />
        <span class="hit-message">
          <Avatar {...sender} size={28} />
          <b>
            <Name {...sender} />
          </b>
          <span dir="auto">
            {splitAtMatches(plainText(spansOf(message.body)), query).map((part, at) =>
              at % 2 ? <mark>{part}</mark> : part,
            )}
          </span>
        </span>
        <Context of={after} />
      </button>
    </li>
  );
}

function SearchTips({ open }: { readonly open: boolean }) {
  return (
    <details open={open}>
      <summary>Search tips</summary>
      <dl class="keys">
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

// Offers to restrict the search to the open conversation.
function NarrowButton({ narrow }: { readonly narrow: (filter: string) => void }) {
  const { opened, app } = useView();
  const currentRow =
    opened.value && app.conversations.value.find((row) => row.id === opened.value?.peer.conversationId);
  if (!currentRow) return null;
  return (
    <p>
      <button
        type="button"
        class="text-button"
        onClick={() => narrow(currentRow.room ? `in:"${currentRow.room.name}"` : `in:@${currentRow.peer}`)}
      >
        Only {currentRow.room ? 'in' : 'with'} <bdi>{currentRow.peer}</bdi>
      </button>
    </p>
  );
}

export function Search() {
  const { dialog, query } = useView();
  const { messages } = useTeam();
  const [text, setText] = useState(query.peek());
  const [searchCount, setSearchCount] = useState(0);
  const input = useRef<HTMLInputElement>(null);
  const close = (): void => {
    dialog.value = null;
  };
  const narrow = (filter: string): void => {
    setText(`${filter} ${text}`);
    input.current?.focus();
  };
  return (
    <Dialog title="Search messages" class="search" bare close={close}>
      <form
        class="switcher-head"
        role="search"
        onSubmit={(event) => {
          event.preventDefault();
          query.value = text.trim();
          setSearchCount(searchCount + 1);
        }}
      >
        <SearchIcon />
        <input
          ref={input}
          data-first-focus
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
        <button type="button" class="icon-button" aria-label="Close" onClick={close}>
          <CloseIcon />
        </button>
      </form>
      <div class="dialog-body">
        {!text.includes('in:') && <NarrowButton narrow={narrow} />}
        {query.value !== '' && (
          <PagedList
            key={searchCount}
            loadPage={(page) => messages.search(query.value, page)}
            deps={[]}
            emptyText="No results. Search matches whole words. Add * to match the start of a word."
            row={(hit) => <HitRow key={hit.message.key} hit={hit} query={query.value} />}
          />
        )}
        <SearchTips open={query.value === ''} />
      </div>
    </Dialog>
  );
}

export function Pins({ conversationId }: { readonly conversationId: bigint }) {
  const { dialog } = useView();
  const { messages } = useTeam();
  return (
    <Dialog
      title="Pinned messages"
      close={() => {
        dialog.value = null;
      }}
    >
      <div class="dialog-body">
        <PagedList
          loadPage={(page) => messages.pinned(conversationId, page)}
          deps={[conversationId]}
          emptyText="No pinned messages yet. Choose “Pin” in a message's ⋯ menu to pin it for everyone here."
          row={(hit) => <HitRow key={hit.message.key} hit={hit} />}
        />
      </div>
    </Dialog>
  );
}
