// Removes the Markdown syntax from a message, for previews, quotes, search results and notifications.
import { hasMarkup, markdownOf, markdownParser } from './markdown';
import { textOf } from './markdown_tree';

// Returns the text without its Markdown syntax. While the parser is loading, returns the text as it was
// typed, and a component that calls this function renders again once the parser has loaded.
export function plainText(body: string): string {
  const nodes = hasMarkup(body) ? markdownOf(body) : undefined;
  return nodes ? textOf(nodes) : body;
}

export async function loadPlainText(body: string): Promise<string> {
  if (hasMarkup(body)) await markdownParser.load();
  return plainText(body);
}
