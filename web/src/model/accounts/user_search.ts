// Searches for users by name. The API matches only globs. So the search requests all names that contain the
// typed letters in order, and filters the results locally.
import { AccountService, type Account } from '../../gen/parley/v1/api_pb';
import type { PeopleSearch } from '../contract/accounts';
import type { Outcome, Person } from '../contract/common';
import { isGlob, lettersOf, spellingsOf } from '../common/names';
import type { Reading } from '../common/cluster_reader';
import { failure, isBeforeUpgrade } from '../common/outcomes';

const kShownAtOnce = 50;
const kPageSize = 500;
const kMostLetters = 31; // A glob may have at most 64 characters.
const kMostPages = 20; // After this many pages, the matches found so far are returned.

interface Question {
  readonly pattern: string;
  readonly pageSize: number;
  readonly fits: (name: string) => boolean;
}

// Returns the queries in ranking order: names that start with the text, names that contain it, and then other
// spellings.
function questionsOf(typed: string): Question[] {
  if (isGlob(typed)) return [{ pattern: typed.trim().toLowerCase(), pageSize: kShownAtOnce, fits: () => true }];
  const [first = '', ...others] = spellingsOf(typed);
  if (first === '') return [{ pattern: '*', pageSize: kShownAtOnce, fits: () => true }];
  if (!/^[a-z0-9]+$/u.test(first)) return []; // Account names cannot contain such letters.
  const inOrder = (letters: string): string => `${Array.from(letters.slice(0, kMostLetters)).join('*')}*`;
  // Agrees with the first glob. A name that starts with a dot is found by the second query.
  const begins = (name: string): boolean => name.startsWith(first.charAt(0)) && lettersOf(name).startsWith(first);
  return [
    { pattern: inOrder(first), pageSize: kPageSize, fits: begins },
    { pattern: `*${inOrder(first)}`, pageSize: kPageSize, fits: (name) => lettersOf(name).includes(first) && !begins(name) },
    ...others.map((spelling, index) => ({
      pattern: `*${inOrder(spelling)}`,
      pageSize: kPageSize,
      fits: (name: string) => lettersOf(name).includes(spelling) && ![first, ...others.slice(0, index)].some((before) => lettersOf(name).includes(before)),
    })),
  ];
}

export class FoundPeople implements PeopleSearch {
  private readonly questions: Question[];
  private readonly found: Account[] = []; // Matches that have not been returned yet.
  private pageToken = '';
  private isStopped = false;

  constructor(
    private readonly reading: Reading,
    typed: string,
  ) {
    this.questions = questionsOf(typed);
  }

  get hasMore(): boolean {
    return this.found.length > 0 || this.questions.length > 0;
  }

  async more(): Promise<Outcome<readonly Person[]>> {
    try {
      for (let page = 0; page < kMostPages && this.found.length < kShownAtOnce && !this.isStopped; ++page) {
        const [question] = this.questions;
        if (!question) break;
        await this.ask(question);
      }
    } catch (error) {
      return failure(error);
    }
    return { ok: true, value: this.found.splice(0, kShownAtOnce).map(({ name, id }) => ({ name, id })) };
  }

  stop(): void {
    this.isStopped = true;
  }

  private async ask({ pattern, pageSize, fits }: Question): Promise<void> {
    const { pageToken } = this;
    const answer = await this.reading.read(AccountService.method.listAccounts, (stale) => ({ pattern, pageSize, pageToken, stale }));
    this.found.push(...answer.accounts.filter(({ name }) => fits(name)));
    this.pageToken = answer.nextPageToken;
    if (this.pageToken === '') this.questions.shift();
  }
}

// Adds matches by display name to the search by account name. FindPeople alone is not enough: it supports
// neither globs nor other spellings, does not rank prefix matches first, and is missing on older nodes.
export class FoundByEitherName implements PeopleSearch {
  private readonly byAccount: FoundPeople;
  private readonly told = new Set<bigint>();
  private pageToken: string | undefined; // Undefined if there are no more pages.

  constructor(
    private readonly reading: Reading,
    private readonly query: string,
  ) {
    this.byAccount = new FoundPeople(reading, query);
    if (!isGlob(query) && /[\p{L}\p{N}]/u.test(query)) this.pageToken = '';
  }

  get hasMore(): boolean {
    return this.byAccount.hasMore || this.pageToken !== undefined;
  }

  async more(): Promise<Outcome<readonly Person[]>> {
    const [first, second] = await Promise.all([this.byAccount.more(), this.byDisplayName()]);
    if (!first.ok) return first;
    if (!second.ok) return second;
    return { ok: true, value: [...first.value, ...second.value].filter(({ id }) => !this.told.has(id) && this.told.add(id)) };
  }

  stop(): void {
    this.byAccount.stop();
  }

  private async byDisplayName(): Promise<Outcome<readonly Person[]>> {
    const { query, pageToken } = this;
    if (pageToken === undefined) return { ok: true, value: [] };
    this.pageToken = undefined;
    try {
      const answer = await this.reading.read(AccountService.method.findPeople, (stale) => ({ query, pageSize: kShownAtOnce, pageToken, stale }));
      if (answer.nextPageToken !== '') this.pageToken = answer.nextPageToken;
      return { ok: true, value: answer.profiles.map(({ name, accountId, displayName }) => ({ name, id: accountId, displayName })) };
    } catch (error) {
      return isBeforeUpgrade(error) ? { ok: true, value: [] } : failure(error);
    }
  }
}
