// Converts :shortcodes: to emoji in the composer, before the message is sent. Stored messages are never
// converted, so a stored text such as ":x:" is always shown as it is.
import { onDemand } from '../loading/loader';
import { mapProse } from '../text/code_ranges';

export const emojiCatalog = onDemand(() => import('./emoji_catalog'));

export type EmojiCatalog = NonNullable<typeof emojiCatalog.value>;

// Matches a shortcode, or several adjacent ones. A colon directly after a word or a slash starts no
// shortcode, because it belongs to a time, a path or an identifier, as in 10:100:30 or a::b::c.
const kShortcodes = /(?<![\w:/=]):(?:[\w+-]+::)*[\w+-]+:(?![\w:])/gu;

export const mayHaveShortcode = (text: string): boolean => text.search(kShortcodes) >= 0;

export function replaceShortcodes(text: string, catalog: EmojiCatalog, tone: number): string {
  const replace = (typed: string): string => {
    const found = (typed.match(/[^:]+/gu) ?? []).map(catalog.emojiForShortcode);
    return found.every((emoji) => emoji !== undefined)
      ? found.map((emoji) => catalog.withTone(emoji, tone)).join('')
      : typed;
  };
  return mapProse(text, (prose) => prose.replace(kShortcodes, replace));
}
