// Renders a message's Markdown as elements and text nodes, never as raw HTML.
import type { ComponentChild } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Person } from '../../model/contract/common';
import type { ShownMessage } from '../../model/contract/messages';
import { TextLink } from '../controls/linked_text';
import { LoadFailure } from '../loading/load_failure';
import { useProfiles } from '../state/team_context';
import { useView, type View } from '../state/view_state';
import { markdownOf, markdownParser, needsParser } from '../text/markdown';
import { mentionsIn, type Link, type MarkdownElement, type MarkdownNode } from '../text/markdown_tree';
import { namesMeantBy } from '../text/references';
import { CodeBlock } from './code_block';
import { describableMessageId, DescribedLink } from './described_link';
import './markdown.css';
import { WithRoomLinks } from './room_links';

type Mentions = ShownMessage['mentions'];

// A "described" link shows the room, sender and first words of the message that it leads to. The number of
// such links in one message is limited, because each can cost a call to the cluster.
const kMostDescribedLinks = 3;

interface RenderContext {
  readonly described?: Link[]; // Collects the links that are described in this message.
  readonly mentions?: Mentions;
  readonly people?: readonly Person[];
  readonly view?: View;
  readonly isLiteral?: boolean; // True inside code or a link, where a room name must not become a link.
}

// Highlights a mention only if the message records it as one, in `mentions` or `people`. Any other @word
// stays plain text.
function renderMention(typed: string, { mentions, people, view }: RenderContext): ComponentChild {
  for (const name of namesMeantBy(typed.slice(1))) {
    const [shown, rest] = [typed.slice(0, name.length + 1), typed.slice(name.length + 1)];
    if ((name === 'all' && mentions?.all) || (name === 'here' && mentions?.here))
      return [<bdi class="mention">{shown}</bdi>, rest];
    const person = people?.find((each) => each.name === name);
    if (!person) continue;
    return [
      <button
        type="button"
        class="mention"
        dir="ltr"
        onClick={({ currentTarget }) => view?.showProfile(person, currentTarget)}
      >
        {shown}
      </button>,
      rest,
    ];
  }
  return typed;
}

function renderElement({ tag: Tag, detail }: MarkdownElement, children: ComponentChild): ComponentChild {
  switch (Tag) {
    case 'hr':
      return <hr />;
    // Every heading in a message gets the ARIA level 3, so that it ranks below the title of the conversation
    // or thread, which has level 2.
    case 'heading':
      return (
        <div class={`heading heading-${detail ?? ''}`} role="heading" aria-level={3} dir="auto">
          {children}
        </div>
      );
    case 'table':
      return (
        <div class="table-scroller" tabIndex={0} dir="auto">
          <table>{children}</table>
        </div>
      );
    // Render an empty header cell as <td>, so that screen readers do not treat it as a header.
    case 'th':
    case 'td':
      return Array.isArray(children) && children.length === 0 ? (
        <td />
      ) : (
        <Tag class={detail && `align-${detail}`}>{children}</Tag>
      );
    // Show each list item's number as it was typed, instead of letting the browser count the items.
    case 'li':
      return (
        <li style={detail && { listStyleType: `"${detail} "`, marginInlineStart: `${detail.length - 2}ch` }}>
          {children}
        </li>
      );
    case 'blockquote':
    case 'ul':
    case 'ol':
      return <Tag dir="auto">{children}</Tag>;
    default:
      return <Tag>{children}</Tag>;
  }
}

function renderLink(link: Link, { described }: RenderContext): ComponentChild {
  const messageId = describableMessageId(link);
  if (messageId === undefined || !described || described.length >= kMostDescribedLinks)
    return <TextLink link={link}>{renderNodes(link.children, { isLiteral: true })}</TextLink>;
  described.push(link);
  return <DescribedLink key={`${described.length} ${messageId}`} link={link} messageId={messageId} />;
}

function renderNodes(nodes: readonly MarkdownNode[], context: RenderContext): ComponentChild[] {
  return nodes.map((node) => {
    if (typeof node === 'string')
      return !context.isLiteral && node.includes('#') ? <WithRoomLinks text={node} /> : node;
    switch (node.kind) {
      case 'mention':
        return renderMention(node.text, context);
      case 'code_block':
        return <CodeBlock block={node} />;
      case 'link':
        return renderLink(node, context);
      case 'element':
        return renderElement(
          node,
          renderNodes(node.children, node.tag === 'code' ? { isLiteral: true } : context),
        );
    }
  });
}

function WithMentions({
  nodes,
  mentions,
}: {
  readonly nodes: readonly MarkdownNode[];
  readonly mentions: Mentions;
}) {
  const view = useView();
  // Load the mentioned users' profiles, unless the only mention is @here. @here may mention hundreds of
  // users, and a profile is needed only to render a mention of a user's name.
  const isOnlyHere =
    mentions?.here && mentionsIn(nodes).every((typed) => namesMeantBy(typed).includes('here'));
  const people = useProfiles(isOnlyHere ? [] : (mentions?.ids ?? []));
  const names = people.map(({ name }) => name).join();
  return useMemo(
    () => <>{renderNodes(nodes, { mentions, people, view, described: [] })}</>,
    [nodes, mentions, names],
  );
}

export function MarkdownRenderer({
  text,
  mentions,
}: {
  readonly text: string;
  readonly mentions?: Mentions;
}) {
  const nodes = markdownOf(text);
  if (!nodes) return <>{[text, markdownParser.hasFailed && <LoadFailure />]}</>;
  if (mentions && text.includes('@')) return <WithMentions nodes={nodes} mentions={mentions} />;
  return <>{renderNodes(nodes, { described: [] })}</>;
}

// Returns false while the Markdown parser is loading and one of the messages needs it. A list shows its
// messages only once this returns true, so that the messages do not change their size when the parser
// arrives.
export function useMarkdownReady(messages: readonly { readonly body: string }[]): boolean {
  if (markdownParser.peek() || !messages.some(({ body }) => needsParser(body))) return true;
  return markdownParser.value !== undefined || markdownParser.hasFailed;
}
