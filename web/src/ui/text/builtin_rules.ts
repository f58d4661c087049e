// Provides markdown-it's built-in rules, so that the chat's rules can wrap them. The package does not export
// those rules, so this module takes them from a separate parser.
import MarkdownIt, { type Ruler, type StateBlock, type StateInline } from 'markdown-it';

export type BlockRule = (state: StateBlock, start: number, limit: number, silent: boolean) => boolean;
export type InlineRule = (state: StateInline, silent: boolean) => boolean;

const { block, inline } = new MarkdownIt();

function ruleOf<Args extends unknown[]>(ruler: Ruler<Args, boolean>, name: string) {
  ruler.enableOnly(name);
  const [rule] = ruler.getRules('');
  if (!rule) throw new Error(`markdown-it has no rule named ${name}`);
  return rule;
}

export const builtinBlockRule = (name: string): BlockRule => ruleOf(block.ruler, name);
export const builtinInlineRule = (name: string): InlineRule => ruleOf(inline.ruler, name);
