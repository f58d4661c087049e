import { expect, test } from 'vitest';
import { colorOf, initialsOf, kAvatarColors } from '../../src/ui/controls/avatar_initials';

test('initials work in any script, and similar names get different colours', () => {
  const initials = {
    ada: 'AD',
    'li.wei': 'LW',
    'grace-h': 'GH',
    eleni_p: 'EP',
    x: 'X',
    user17: 'U7',
    'a-name-of-thirty-two-characters-1': 'A1',
    '42': '4',
    '.': '?',
    анна: 'АН',
    'שרה כהן': 'ש',
    王小明: '王',
    'e\u0301mile': 'E\u0301M',
    ßa: 'ßA',
    محمد: 'م',
  };
  for (const [name, its] of Object.entries(initials)) expect(initialsOf(name), name).toBe(its);
  const names = Array.from({ length: 600 }, (_, index) => `user${String(index)}`);
  const counts = names.reduce(
    (all, name) => all.set(colorOf(name), (all.get(colorOf(name)) ?? 0) + 1),
    new Map<number, number>(),
  );
  expect(counts.size).toBe(kAvatarColors);
  expect(Math.max(...counts.values())).toBeLessThan(2 * (600 / kAvatarColors));
  const team = [
    'amara',
    'bjorn.larsen',
    'chiamaka',
    'dmitri',
    'eleni_p',
    'farid',
    'grace-h',
    'hiroshi',
    'ines',
    'jonas.w',
    'kofi',
    'lena',
  ];
  expect(new Set(team.map((name) => `${initialsOf(name)}${String(colorOf(name))}`)).size).toBe(team.length);
});
