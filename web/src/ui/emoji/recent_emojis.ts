// The emoji that the user chose most recently.
import type { App } from '../../model/contract/app';

const kCommon = '👍 ❤️ 😂 🎉 👀 ✅ 🙏 👏 🙌 🔥 🚀 💯 😊 😮 😢 🤔'.split(' ');

type Settings = Pick<App['settings'], 'recentEmojis'>;

// Returns true if `a` and `b` are the same emoji. Ignores the variation selector U+FE0F, because keyboards
// differ in where they put it.
export const sameEmoji = (a: string, b: string): boolean =>
  a.replaceAll('\ufe0f', '') === b.replaceAll('\ufe0f', '');

const withoutRepeats = (emojis: readonly string[]): string[] =>
  emojis.filter((emoji, index) => emojis.findIndex((each) => sameEmoji(each, emoji)) === index);

// Returns up to `count` emoji: the recently chosen ones, followed by common ones.
export const quickEmojis = (count: number, { recentEmojis }: Settings): string[] =>
  withoutRepeats([...recentEmojis.value, ...kCommon]).slice(0, count);

export function rememberEmoji(emoji: string, { recentEmojis }: Settings): void {
  recentEmojis.value = withoutRepeats([emoji, ...recentEmojis.peek()]).slice(0, kCommon.length);
}
