// The emoji that the system's font can draw, with their names and shortcodes from Emojibase. This module is
// loaded on demand.
import data from 'emojibase-data/en/data.json';
import githubCodes from 'emojibase-data/en/shortcodes/github.json';
import slackCodes from 'emojibase-data/en/shortcodes/iamcal.json';

export interface Emoji {
  readonly text: string;
  readonly label: string;
  readonly group: number; // Emojibase's number for the category.
  readonly shortcodes: readonly string[];
  readonly keywords: string; // The words of the label, the shortcodes and the tags, each after a space.
  readonly tones: readonly string[]; // The five variants by skin tone, or none.
}

// One emoji of each recent Unicode version, newest first. newestDrawableVersion() tests the font with them.
const kSamples = [
  [18, '\u{1faeb}'],
  [17, '\u{1faea}'],
  [16, '\u{1fae9}'],
  [15.1, '\u{1f642}\u200d\u2194\ufe0f'],
  [15, '\u{1fae8}'],
  [14, '\u{1fae0}'],
] as const;
const kOtherRank = 1_000;
const kOldestVersion = 13.1;
const kComponentGroup = 2; // Skin tones and hair styles, which are not emoji by themselves.

// Returns the newest Unicode version whose emoji the system's font can draw. A missing emoji is drawn as a
// box or in parts, so its width differs from that of other emoji.
function newestDrawableVersion(): number {
  const canvas = typeof document === 'undefined' ? null : document.createElement('canvas').getContext('2d');
  if (!canvas) return Infinity;
  canvas.font = `32px ${getComputedStyle(document.documentElement).getPropertyValue('--emoji')}`;
  const widthOf = (text: string): number => Math.round(canvas.measureText(text).width);
  return kSamples.find(([, sample]) => widthOf(sample) === widthOf('😀'))?.[0] ?? kOldestVersion;
}

const wordsOf = (text: string): string[] => text.toLowerCase().match(/[+-]\d|[\p{L}\p{N}]+/gu) ?? [];

const newestVersion = newestDrawableVersion();

export const emojis: readonly Emoji[] = data
  .filter(
    ({ group, version }) => group !== undefined && group !== kComponentGroup && version <= newestVersion,
  )
  .sort((a, b) => (a.order ?? 0) - (b.order ?? 0))
  .map(({ emoji, label, group = 0, hexcode, tags = [], skins = [] }) => {
    const codes = [slackCodes[hexcode] ?? [], githubCodes[hexcode] ?? []].flat();
    const shortcodes = codes.length > 0 ? [...new Set(codes)] : [wordsOf(label).join('_')];
    return {
      text: emoji,
      label,
      group,
      shortcodes,
      keywords: ` ${wordsOf([label, ...shortcodes, ...tags].join(' ')).join(' ')}`,
      tones: skins.flatMap((skin) =>
        typeof skin.tone === 'number' && skin.version <= newestVersion ? skin.emoji : [],
      ),
    };
  });

const byShortcode = new Map(emojis.flatMap((emoji) => emoji.shortcodes.map((code) => [code, emoji])));
const byText = new Map(emojis.flatMap((emoji) => [emoji.text, ...emoji.tones].map((text) => [text, emoji])));

export const emojiForShortcode = (code: string): Emoji | undefined => byShortcode.get(code.toLowerCase());

export const labelOf = (text: string): string | undefined => byText.get(text)?.label;

// Returns the emoji with the given skin tone. `tone` is from 1 to 5, or 0 for no skin tone.
export const withTone = (emoji: Emoji, tone: number): string => emoji.tones[tone - 1] ?? emoji.text;

// An emoji matches if each word of the query is the start of one of the emoji's keywords. The emoji whose
// shortcode or label equals the query come first. Next come the emoji with a shortcode that starts with the
// query, sorted by the length of that shortcode, shortest first.
export function searchEmojis(query: string): Emoji[] {
  const words = wordsOf(query);
  if (words.length === 0) return [];
  const code = words.join('_');
  const rank = ({ shortcodes, label }: Emoji): number => {
    if (shortcodes.includes(code)) return 0;
    if (label === words.join(' ')) return 1;
    return Math.min(kOtherRank, ...shortcodes.flatMap((each) => (each.startsWith(code) ? each.length : [])));
  };
  return emojis
    .filter(({ keywords }) => words.every((word) => keywords.includes(` ${word}`)))
    .sort((a, b) => rank(a) - rank(b));
}
