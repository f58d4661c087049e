// Shows a block of code. The block is plain text until the highlighter has loaded, and highlighting does not
// change its size.
import type { ComponentChild } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { onDemand } from '../loading/loader';
import type { CodePiece } from '../text/code_highlighter';
import { languageOf } from '../text/code_languages';
import type { CodeBlock as Block } from '../text/markdown_tree';

const highlighter = onDemand(() => import('../text/code_highlighter'));

// Some of the highlighter's grammars take quadratic time. Highlighting therefore stops after
// kMostHighlightedChars characters, or earlier at the first very long line.
const kMostHighlightedChars = 3_000;
const kVeryLongLine = /^.{300}/mu;
const kLineThatMayScroll = /^(?:.{24}|.*\t)/mu;

const highlighted = new WeakMap<Block, readonly CodePiece[]>();
let queue = Promise.resolve();

export function highlightedLength(code: string): number {
  const longLine = code.slice(0, kMostHighlightedChars).search(kVeryLongLine);
  if (longLine >= 0) return longLine;
  return code.length <= kMostHighlightedChars ? code.length : code.lastIndexOf('\n', kMostHighlightedChars);
}

// Returns the block's highlighted pieces once they are ready. Each block is highlighted in a separate task of
// the event loop, so that a page full of code does not block scrolling.
function useHighlighting(block: Block): readonly CodePiece[] | undefined {
  const [, setDone] = useState<Block>();
  useEffect(() => {
    const language = languageOf(block.info);
    if (!language || highlighted.has(block)) return;
    let isShown = true;
    queue = queue.then(async () => {
      const module = isShown ? await highlighter.load() : undefined;
      if (!module) return;
      await new Promise((resolve) => setTimeout(resolve));
      const length = highlightedLength(block.text);
      const pieces = module.highlightCode(language, block.text.slice(0, length));
      highlighted.set(block, [...pieces, block.text.slice(length)]);
      setDone(block);
    });
    return () => {
      isShown = false;
    };
  }, [block]);
  return highlighted.get(block);
}

const renderPiece = (piece: CodePiece): ComponentChild =>
  typeof piece === 'string' ? piece : <span class={piece.class}>{piece.pieces.map(renderPiece)}</span>;

// If the word after the opening fence names neither a known language nor plain text, it is shown above the
// code, because the author may have meant it as part of the code, such as a command.
export function CodeBlock({ block }: { readonly block: Block }) {
  const pieces = useHighlighting(block);
  const hasCaption = block.info !== '' && !languageOf(block.info) && !/^(?:te?xt|plain)/u.test(block.info);
  return (
    <pre
      dir="ltr"
      tabIndex={kLineThatMayScroll.test(block.text) ? 0 : undefined}
      data-caption={hasCaption ? block.info : undefined}
    >
      {pieces?.map(renderPiece) ?? block.text}
    </pre>
  );
}
