// Mentions, marked words, and the addresses of rooms.
import { expect, test } from 'vitest';

import { splitAtMentions, splitAtSought, typedMention } from '../../src/ui/lib/marking';
import { fragmentOf, placeOf } from '../../src/ui/lib/place';

test('only who was mentioned is marked, and no address is taken for a mention', () => {
  expect(splitAtMentions('Ask @Ann. Not @anna, x@ann or /@ann', ['ann'])).toEqual(['Ask ', '@Ann', '. Not @anna, x@ann or /@ann']);
  expect(['hi @', '(@jö', 'a@b', '@ann '].map(typedMention)).toEqual(['', 'jö', undefined, undefined]);
});

test('words are marked whatever their accents, filters are not, and a long text is cut around the first', () => {
  expect(splitAtSought('Café cafes: ann plans a room', 'CAFE plan* from:ann in:"a room"').join('|')).toBe('|Café| cafes: ann |plans| a room');
  expect(splitAtSought('去北京', '京')).toEqual(['去北', '京', '']);
  expect(splitAtSought(`${'hay '.repeat(500)}needle`, 'needle')).toEqual([`…${'hay '.repeat(20)}`, 'needle', '']);
});

test("a room's address holds any name", () => {
  for (const peer of ['#cluster', '#a/b #100%', '#צוות']) {
    for (const place of [{ peer, cluster: false }, { peer, conversationId: 7n, cluster: true }]) expect(placeOf(fragmentOf(place))).toEqual(place);
  }
});
