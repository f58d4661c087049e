// Checks the contrast of the pairs of foreground and background colors below, in both themes. Text needs
// 4.5:1. Icons and the borders of inputs need 3:1.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const tokens = readFileSync(new URL('../../src/ui/styles/tokens.css', import.meta.url), 'utf8');
type Theme = 'light' | 'dark';

function colour(name: string, theme: Theme): number[] {
  const both = new RegExp(`--${name}: light-dark\\((#[0-9a-f]{6}), (#[0-9a-f]{6})\\)`, 'u').exec(tokens);
  const one = new RegExp(`--${name}: (#[0-9a-f]{6});`, 'u').exec(tokens);
  const hex = both?.[theme === 'light' ? 1 : 2] ?? one?.[1];
  if (hex === undefined) throw new Error(`no colour --${name}`);
  return [1, 3, 5].map((at) => parseInt(hex.slice(at, at + 2), 16));
}

function luminance(rgb: readonly number[]): number {
  const [red, green, blue] = rgb.map((value) =>
    value / 255 <= 0.04045 ? value / 255 / 12.92 : ((value / 255 + 0.055) / 1.055) ** 2.4,
  );
  return 0.2126 * red! + 0.7152 * green! + 0.0722 * blue!;
}

function contrast(text: string, background: string, theme: Theme): number {
  const [low, high] = [luminance(colour(text, theme)), luminance(colour(background, theme))].sort(
    (a, b) => a - b,
  );
  return (high! + 0.05) / (low! + 0.05);
}

const backgrounds = ['background', 'pane', 'surface', 'hover'];
const texts: [string, string[]][] = [
  ['foreground', [...backgrounds, 'selected', 'mine', 'theirs', 'warning-background', 'red-background']],
  ['foreground-soft', [...backgrounds, 'selected']],
  ['foreground-faint', ['background', 'pane', 'surface', 'theirs', 'hover']],
  ['mine-foreground-faint', ['mine']],
  ['accent', [...backgrounds, 'selected', 'mine', 'theirs']],
  ['warning', ['background', 'pane', 'surface', 'mine', 'hover', 'warning-background', 'selected']],
  ['red', [...backgrounds, 'red-background']],
  ['on-accent', ['accent-fill', 'accent-fill-hover']],
  ['on-warning', ['warning-fill']],
  ['on-red', ['red-fill']],
  ['on-avatar', Array.from({ length: 12 }, (_, colour) => `avatar-${String(colour)}`)],
];
const edges: [string, string[]][] = [
  ['line-strong', ['background', 'pane', 'surface']],
  ['green', ['pane', 'surface']],
  ['warning', ['pane', 'surface']],
  ['accent', ['mine']],
];

test.each(['light', 'dark'] as const)('the colours of the %s theme are readable', (theme) => {
  for (const [text, on] of texts)
    for (const background of on)
      expect(contrast(text, background, theme), `${text} on ${background}`).toBeGreaterThanOrEqual(4.5);
  for (const [edge, on] of edges)
    for (const background of on)
      expect(contrast(edge, background, theme), `${edge} on ${background}`).toBeGreaterThanOrEqual(3);
});
