// Shows the text of a message. A long message is collapsed.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ShownMessage } from '../../model/contract/messages';
import { MarkdownRenderer } from './markdown_renderer';

// A message with more lines or characters than these limits is collapsed. The limits apply to the text and
// not to the rendered height, so that a message has its final size at the first render.
const kCollapseLines = 24;
const kCollapseChars = 2_000;

// If the message is drawn as a chat bubble, space for `time` is reserved after the last word. The bubble then keeps its
// size when the message is committed and its timestamp appears.
export function MessageBody({
  text,
  time,
  active,
  mentions,
}: {
  readonly text: string;
  readonly time: string | undefined;
  readonly active: boolean;
  readonly mentions: ShownMessage['mentions'];
}) {
  const [isOpen, setOpen] = useState<boolean>();
  const button = useRef<HTMLButtonElement>(null);
  const isLong = text.length > kCollapseChars || text.split('\n').length > kCollapseLines;
  useLayoutEffect(() => {
    if (isOpen === undefined) return;
    if (!isOpen) button.current?.scrollIntoView({ block: 'nearest' });
    // A message list that is scrolled to its end stays at the end when its content grows, and so would scroll
    // past the text that was just expanded. This event makes the list measure its scroll position again, and
    // find that it is no longer at the end.
    button.current?.closest('.log')?.dispatchEvent(new Event('scroll'));
  }, [isOpen]);
  return (
    <>
      <div
        class={isLong && !isOpen ? 'body body-folded' : 'body'}
        dir="auto"
        data-time={time}
        onFocusIn={() => {
          if (isLong) setOpen(true);
        }}
      >
        <MarkdownRenderer text={text} mentions={mentions} />
      </div>
      {isLong && (
        <button
          ref={button}
          type="button"
          class="text-button fold-button"
          tabIndex={active ? 0 : -1}
          aria-expanded={isOpen === true}
          onClick={() => setOpen(!isOpen)}
        >
          {isOpen ? 'Show less' : 'Show more'}
        </button>
      )}
    </>
  );
}
