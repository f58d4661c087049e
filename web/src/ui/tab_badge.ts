// Shows the number of unread messages that need the user's attention, such as direct messages and mentions.
// The number appears in the tab's title and icon, and on the installed app's icon.
import { tabTitle } from './text/labels';

const iconLink = (): HTMLLinkElement | null => document.querySelector('link[rel=icon]');

// The shapes of public/icon.svg.
const kLogo =
  '<rect width="64" height="64" rx="14" fill="#24447f"/>' +
  '<path d="M15 34 27.5 46.5 49 18" fill="none" stroke="#fff" stroke-width="5" stroke-linejoin="round"/>' +
  '<circle cx="15" cy="34" r="6.5" fill="#fff"/><circle cx="27.5" cy="46.5" r="6.5" fill="#fff"/>' +
  '<circle cx="49" cy="18" r="6.5" fill="#e3b765"/>';

function iconWith(count: number): string {
  const badge =
    '<circle cx="42" cy="22" r="22" fill="#d92d20"/>' +
    '<text x="42" y="34" fill="#fff" font-family="sans-serif" font-size="33" font-weight="700" ' +
    `text-anchor="middle">${count > 9 ? '9+' : count}</text>`;
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 64 64">${kLogo}${count > 0 ? badge : ''}</svg>`;
  return `data:image/svg+xml,${encodeURIComponent(svg)}`;
}

export function showInTab(count: number, chatName: string): void {
  document.title = tabTitle(count, chatName || 'Parley');
  const link = iconLink();
  // Once the icon is a data URL, keep using one. Switching back to icon.svg would make the browser fetch that
  // file from a node that may be down.
  if (link && (count > 0 || link.href.startsWith('data:'))) link.href = iconWith(count);
  (navigator as Partial<Navigator>).setAppBadge?.(count).catch(() => undefined);
}
