// Tests of the user search, with a few accounts and with ten thousand.
import { create } from '@bufbuild/protobuf';
import { expect, test } from 'vitest';

import { ListAccountsResponseSchema, type ListAccountsRequest } from '../src/gen/parley/v1/api_pb';
import { AccountNameSearch } from '../src/model/accounts/user_search';
import type { ClusterReader } from '../src/model/common/cluster_reader';

const kSyllables = ['li', 'wei', 'an', 'na', 'bo', 'ra', 'mi', 'ko', 'te', 'su'];
const crowd = Array.from({ length: 10_000 }, (_, number) =>
  Array.from(number.toString().padStart(4, '0'), (digit) => kSyllables[Number(digit)]).join(
    number % 3 === 0 ? '.' : '',
  ),
).sort();

// Sets up a search of `names` with a fake ClusterReader. Like a node, that reader returns pages of accounts
// sorted by name, and accepts only globs of at most 64 characters.
const lookFor = (names: readonly string[]) => {
  const asked: string[] = [];
  const reader = {
    read: (
      _method: unknown,
      request: (stale: boolean) => Pick<ListAccountsRequest, 'pattern' | 'pageSize' | 'pageToken'>,
    ) => {
      const { pattern, pageSize, pageToken } = request(false);
      asked.push(pattern);
      expect(pattern.length).toBeLessThanOrEqual(64);
      const glob = new RegExp(
        `^${pattern.replaceAll('.', '\\.').replaceAll('*', '.*').replaceAll('?', '.')}$`,
        'u',
      );
      const from = Number(pageToken);
      const fitting = names
        .map((name, id) => ({ name, id: BigInt(id + 1) }))
        .filter(({ name }) => glob.test(name));
      const next = from + pageSize;
      return Promise.resolve(
        create(ListAccountsResponseSchema, {
          accounts: fitting.slice(from, next),
          nextPageToken: next < fitting.length ? next.toString() : '',
        }),
      );
    },
  } as unknown as ClusterReader;
  const find = async (typed: string): Promise<string[]> => {
    const search = new AccountNameSearch(reader, typed);
    const found: string[] = [];
    while (search.hasMore) {
      const outcome = await search.loadMore();
      if (!outcome.ok) throw new Error(outcome.message);
      found.push(...outcome.value.map(({ name }) => name));
    }
    return found;
  };
  return { asked, reader, find };
};

test('spaces, case, accents and punctuation do not matter', async () => {
  const { find } = lookFor(['ann', 'li.wei', 'li_wei-2', 'liwei.office', 'o.brien', 'wei.li', 'x-li-wei']);
  for (const typed of ['liwei', 'LI.WEI', 'li-wei', '@liwei', 'lí\u2011wéi', '\uff2c\uff29wei', '(li,wei)']) {
    expect(await find(typed), typed).toEqual(['li.wei', 'li_wei-2', 'liwei.office', 'x-li-wei']);
  }
  expect(await find("O'Brien")).toEqual(['o.brien']);
  for (const typed of ['', ' ', '.', '@']) expect(await find(typed), typed).toHaveLength(7);
  expect(await find('li?wei')).toEqual(['li.wei']);
  expect(await find('*2')).toEqual(['li_wei-2']);
  for (const nobody of ['李伟', '😀', 'bob@example.org', 'zzz', 'a'.repeat(80)])
    expect(await find(nobody), nobody).toEqual([]);
});

test('a stopped search requests no further page', async () => {
  const { asked, reader } = lookFor(Array.from({ length: 5_000 }, (_, number) => `b-${number.toString()}-o`));
  const search = new AccountNameSearch(reader, 'bo');
  const looking = search.loadMore();
  search.stop();
  expect(await looking).toMatchObject({ ok: true });
  expect(asked).toHaveLength(1);
});

test('a name that begins with punctuation is found once, by its letters', async () => {
  const { find } = lookFor(['-bobby', '.ops', '_bob', 'bob.k', 'sysops']);
  expect(await find('bob')).toEqual(['bob.k', '-bobby', '_bob']);
  expect(await find('_bob')).toEqual(['bob.k', '-bobby', '_bob']);
  expect(await find('ops')).toEqual(['.ops', 'sysops']);
});

test('a name is found in any a-z spelling, and with the family name first or last', async () => {
  const { find } = lookFor([
    'joerg.mueller',
    'jorg.muller',
    'li.wei',
    'lukasz',
    'mueller.joerg',
    'soeren',
    'soren',
    'weiss',
  ]);
  expect(await find('Müller')).toEqual(['jorg.muller', 'joerg.mueller', 'mueller.joerg']);
  expect(await find('Jörg Müller')).toEqual(['jorg.muller', 'joerg.mueller', 'mueller.joerg']);
  expect(await find(' Wei  Li ')).toEqual(['li.wei']);
  expect(await find('Søren')).toEqual(['soren', 'soeren']);
  expect(await find('Łukasz')).toEqual(['lukasz']);
  expect(await find('Weiß')).toEqual(['weiss']);
});

test('among ten thousand accounts the first results take at most two requests, and paging finds all', async () => {
  for (const [typed, most] of [
    ['', 1],
    ['l', 1],
    ['li', 1],
    ['liwei', 1],
    ['Li.Wei.Li.Wei', 2],
    ['ra', 2],
    ['sutesu', 2],
  ] as const) {
    const { asked, reader, find } = lookFor(crowd);
    const outcome = await new AccountNameSearch(reader, typed).loadMore();
    expect(outcome.ok && outcome.value.length, typed).toBeGreaterThan(0);
    expect(asked.length, typed).toBeLessThanOrEqual(most);
    const letters = typed.toLowerCase().replaceAll('.', '');
    const all = await find(typed);
    expect(new Set(all).size).toBe(all.length);
    expect([...all].sort()).toEqual(crowd.filter((name) => name.replaceAll('.', '').includes(letters)));
  }
});
