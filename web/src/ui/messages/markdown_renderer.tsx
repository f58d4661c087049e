// Renders a message's Markdown as elements and text nodes, never as raw HTML.
import { createContext, type ComponentChild } from 'preact';
import { useContext, useMemo } from 'preact/hooks';
import { splitAtMentions } from '../text/highlighting';
import { blocksOf, type Block, type Span } from '../text/markdown_parser';

const Mentioned = createContext<readonly string[]>([]);

function WithMentions({ text }: { readonly text: string }) {
  return (
    <>
      {splitAtMentions(text, useContext(Mentioned)).map((part, at) =>
        at % 2 ? <bdi class="mention">{part}</bdi> : part,
      )}
    </>
  );
}

function renderSpan(span: Span): ComponentChild {
  switch (span.kind) {
    case 'text':
      return span.text.includes('@') ? <WithMentions text={span.text} /> : span.text;
    case 'code':
      return <code>{span.text}</code>;
    case 'em':
      return <em>{span.spans.map(renderSpan)}</em>;
    case 'strong':
      return <strong>{span.spans.map(renderSpan)}</strong>;
    case 'link':
      return (
        <a href={span.href} title={span.host} target="_blank" rel="noopener noreferrer">
          {span.text}
        </a>
      );
    // A link's text can be misleading, so the real host is shown beside it.
    case 'named_link':
      return (
        <a href={span.href} title={span.href} target="_blank" rel="noopener noreferrer">
          {span.text}{' '}
          <bdi class="link-host" dir="ltr">
            ({span.host})
          </bdi>
        </a>
      );
  }
}

function renderBlock(block: Block): ComponentChild {
  switch (block.kind) {
    case 'text':
      return block.spans.map(renderSpan);
    case 'quote':
      return <blockquote dir="auto">{block.spans.map(renderSpan)}</blockquote>;
    case 'code':
      return <pre dir="ltr">{block.text}</pre>;
    case 'list': {
      const List = block.items[0]?.number === undefined ? 'ul' : 'ol';
      // Show the numbers as they were typed.
      return (
        <List dir="auto">
          {block.items.map(({ number, indent, spans }) => (
            <li
              style={{
                listStyleType: number === undefined ? 'disc' : `"${number} "`,
                marginInlineStart: `${indent + (number?.length ?? 2)}ch`,
              }}
            >
              {spans.map(renderSpan)}
            </li>
          ))}
        </List>
      );
    }
  }
}

// `mentioned` lists the names whose mentions are highlighted.
export function MarkdownRenderer({
  text,
  mentioned,
}: {
  readonly text: string;
  readonly mentioned: readonly string[];
}) {
  const blocks = useMemo(() => blocksOf(text), [text]);
  return <Mentioned.Provider value={mentioned}>{blocks.map(renderBlock)}</Mentioned.Provider>;
}
