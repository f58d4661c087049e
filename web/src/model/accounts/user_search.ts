// Searches for users by name. The search ignores punctuation, so "liwei" must find li.wei. The API method
// ListAccounts matches only globs, which cannot express that rule. The search therefore requests all names
// that contain the typed letters in order, with a glob such as `*l*i*w*e*i*`. It then keeps the names that
// have nothing but punctuation between those letters.
import { AccountService, type Account } from '../../gen/parley/v1/api_pb';
import type { ClusterReader } from '../common/cluster_reader';
import { isGlob, kBotSuffix, lettersOf, spellingsOf } from '../common/names';
import { toFailure, isBeforeUpgrade } from '../common/outcomes';
import type { PeopleSearch } from '../contract/accounts';
import type { Outcome, Person } from '../contract/common';

const kResultsPerPage = 50;
const kPageSize = 500;
// The maximum number of typed letters that go into a glob. The glob has a `*` around each letter, and the API
// accepts at most 64 characters.
const kMaxLetters = 31;
// After reading this many pages from the API, a call of loadMore() returns the matches that it has found so
// far.
const kMaxPages = 20;

interface GlobQuery {
  readonly pattern: string;
  readonly pageSize: number;
  readonly matches: (name: string) => boolean;
}

// Returns the queries in ranking order: names that start with the typed text, then names that contain the
// text, and then names that contain another spelling of the text, such as "juerg" for "Jürg".
function globQueriesFor(typed: string): GlobQuery[] {
  if (isGlob(typed))
    return [{ pattern: typed.trim().toLowerCase(), pageSize: kResultsPerPage, matches: () => true }];
  const [first = '', ...others] = spellingsOf(typed);
  if (first === '') return [{ pattern: '*', pageSize: kResultsPerPage, matches: () => true }];
  // `first` is the typed text in lowercase, without accents or punctuation. Apart from punctuation, account
  // names contain only a to z and 0 to 9. So if `first` contains any other character, no name can match.
  if (!/^[a-z0-9]+$/u.test(first)) return [];
  const inOrder = (letters: string): string => `${Array.from(letters.slice(0, kMaxLetters)).join('*')}*`;
  // Whether the first query returns this name, so that the second query can skip it. Two things must hold:
  // - The name's letters start with the typed letters.
  // - The name's very first character is the first typed letter, because the first query's glob requires
  //   that. A name that starts with a dot is therefore left to the second query.
  const begins = (name: string): boolean =>
    name.startsWith(first.charAt(0)) && lettersOf(name).startsWith(first);
  return [
    { pattern: inOrder(first), pageSize: kPageSize, matches: begins },
    {
      pattern: `*${inOrder(first)}`,
      pageSize: kPageSize,
      matches: (name) => lettersOf(name).includes(first) && !begins(name),
    },
    ...others.map((spelling, index) => ({
      pattern: `*${inOrder(spelling)}`,
      pageSize: kPageSize,
      matches: (name: string) =>
        lettersOf(name).includes(spelling) &&
        ![first, ...others.slice(0, index)].some((before) => lettersOf(name).includes(before)),
    })),
  ];
}

export class AccountNameSearch implements PeopleSearch {
  readonly #queries: GlobQuery[];
  readonly #found: Account[] = []; // Matches that have not been returned yet.
  #pageToken = '';
  #isStopped = false;
  readonly #reader: ClusterReader;

  constructor(reader: ClusterReader, typed: string) {
    this.#reader = reader;
    this.#queries = globQueriesFor(typed);
  }

  get hasMore(): boolean {
    return this.#found.length > 0 || this.#queries.length > 0;
  }

  async loadMore(): Promise<Outcome<readonly Person[]>> {
    try {
      for (
        let page = 0;
        page < kMaxPages && this.#found.length < kResultsPerPage && !this.#isStopped;
        ++page
      ) {
        const [query] = this.#queries;
        if (!query) break;
        await this.#fetchPage(query);
      }
    } catch (error) {
      return toFailure(error);
    }
    return { ok: true, value: this.#found.splice(0, kResultsPerPage).map(({ name, id }) => ({ name, id })) };
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #fetchPage({ pattern, pageSize, matches }: GlobQuery): Promise<void> {
    const pageToken = this.#pageToken;
    const response = await this.#reader.read(AccountService.method.listAccounts, (stale) => ({
      pattern,
      pageSize,
      pageToken,
      stale,
    }));
    this.#found.push(...response.accounts.filter(({ name }) => matches(name)));
    this.#pageToken = response.nextPageToken;
    if (this.#pageToken === '') this.#queries.shift();
  }
}

// Searches for users by account name with AccountNameSearch, and adds the matches by display name from the API method
// FindPeople. FindPeople alone is not enough: it supports no globs, does not try other spellings of a name (such as
// "juerg" for "Jürg"), does not rank prefix matches first, and is missing on older nodes.
export class UserSearch implements PeopleSearch {
  readonly #byAccount: AccountNameSearch;
  readonly #returnedIds = new Set<bigint>();
  #pageToken: string | undefined; // Undefined if there are no more pages.
  readonly #reader: ClusterReader;
  readonly #query: string;

  constructor(reader: ClusterReader, query: string) {
    this.#reader = reader;
    this.#query = query;
    this.#byAccount = new AccountNameSearch(reader, query);
    if (!isGlob(query) && /[\p{L}\p{N}]/u.test(query)) this.#pageToken = '';
  }

  get hasMore(): boolean {
    return this.#byAccount.hasMore || this.#pageToken !== undefined;
  }

  async loadMore(): Promise<Outcome<readonly Person[]>> {
    const [first, second] = await Promise.all([this.#byAccount.loadMore(), this.#byDisplayName()]);
    if (!first.ok) return first;
    if (!second.ok) return second;
    const found = [...first.value, ...second.value].filter(
      ({ id }) => !this.#returnedIds.has(id) && this.#returnedIds.add(id),
    );
    return { ok: true, value: await this.#markBots(found) };
  }

  stop(): void {
    this.#byAccount.stop();
  }

  // Sets `bot` on the accounts that are bots. Every bot's name ends in "-bot", but so may a person's, so this
  // loads the profiles of the accounts with such a name. If the profiles cannot be loaded, nobody is marked.
  async #markBots(people: readonly Person[]): Promise<readonly Person[]> {
    const accountIds = people.flatMap(({ name, id }) => (name.endsWith(kBotSuffix) ? id : []));
    if (accountIds.length === 0) return people;
    const response = await this.#reader
      .read(AccountService.method.getProfiles, (stale) => ({ accountIds, stale }))
      .catch(() => undefined);
    const botIds = new Set(response?.profiles.flatMap(({ bot, accountId }) => (bot ? accountId : [])));
    return people.map((person) => (botIds.has(person.id) ? { ...person, bot: true } : person));
  }

  async #byDisplayName(): Promise<Outcome<readonly Person[]>> {
    const pageToken = this.#pageToken;
    if (pageToken === undefined) return { ok: true, value: [] };
    this.#pageToken = undefined;
    try {
      const response = await this.#reader.read(AccountService.method.findPeople, (stale) => ({
        query: this.#query,
        pageSize: kResultsPerPage,
        pageToken,
        stale,
      }));
      if (response.nextPageToken !== '') this.#pageToken = response.nextPageToken;
      return {
        ok: true,
        value: response.profiles.map(({ name, accountId, displayName }) => ({
          name,
          id: accountId,
          displayName,
        })),
      };
    } catch (error) {
      return isBeforeUpgrade(error) ? { ok: true, value: [] } : toFailure(error);
    }
  }
}
