// Renders the links in text that users wrote.
import type { ComponentChildren } from 'preact';
import { appUrl } from '../state/routes';
import { markdownParser } from '../text/markdown';
import { textOf, type Link } from '../text/markdown_tree';
import { kUrlStart } from '../text/references';

// Returns the URL fragment if the link leads to a message, a room or a person in this chat.
export function placeInThisChat(href: string): string | undefined {
  const fragment = href.startsWith(appUrl()) ? href.slice(appUrl().length) : '';
  return /^#\/(?:message|room|with)\//u.test(fragment) ? fragment : undefined;
}

export function TextLink({ link, children }: { readonly link: Link; readonly children: ComponentChildren }) {
  const place = placeInThisChat(link.href);
  if (place !== undefined) return <a href={place}>{children}</a>;
  // A label can be misleading, so the real host is shown beside it. A label that equals the host is shown only
  // once. <bdi> keeps a right-to-left override in the preceding text from reversing the host's letters.
  const isLabelTheHost = textOf(link.children) === link.host;
  return (
    <a
      href={link.href}
      title={link.isNamed ? link.href : link.host}
      target="_blank"
      rel="noopener noreferrer"
    >
      {isLabelTheHost ? <bdi dir="ltr">{children}</bdi> : children}
      {link.isNamed && !isLabelTheHost && (
        <>
          {' '}
          <bdi class="link-host" dir="ltr">
            ({link.host})
          </bdi>
        </>
      )}
    </a>
  );
}

// Shows a text without Markdown, such as a topic, and makes its URLs links.
export function LinkedText({ text }: { readonly text: string }) {
  const pieces = (kUrlStart.test(text) ? markdownParser.value?.splitAtLinks(text) : undefined) ?? [text];
  return (
    <>
      {pieces.map((piece) =>
        typeof piece === 'string' ? piece : <TextLink link={piece}>{textOf(piece.children)}</TextLink>,
      )}
    </>
  );
}
