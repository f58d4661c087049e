// Shows a pasted link to a message of this chat as "#room › sender: first words".
import { useComputed } from '@preact/signals';
import { useRef } from 'preact/hooks';
import type { ListedMessage } from '../../model/contract/activity';
import { useRoomTitle } from '../controls/avatar';
import { placeInThisChat } from '../controls/linked_text';
import { useIsNear } from '../state/picture_hooks';
import { parseRoute } from '../state/routes';
import { useProfile, useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { textOf, type Link } from '../text/markdown_tree';
import { plainText } from '../text/plain_text';

const kMostCharacters = 60;

// Returns the id of the message that the link leads to, unless the link's author chose a label for it.
export function describableMessageId(link: Link): bigint | undefined {
  const place = link.isNamed ? undefined : placeInThisChat(link.href);
  return (place !== undefined && parseRoute(place).messageId) || undefined;
}

function firstWords(body: string): string {
  const characters = Array.from(plainText(body).trim().replace(/\s+/gu, ' '));
  if (characters.length <= kMostCharacters) return characters.join('');
  const beginning = characters.slice(0, kMostCharacters).join('');
  return `${beginning.replace(/ \S{0,20}$/u, '')}…`;
}

function Description({ of: { message, peer } }: { readonly of: ListedMessage }) {
  const { conversations } = useView().app;
  const room = useComputed(() => conversations.value.find(({ id }) => id === peer.conversationId)?.room);
  const roomTitle = useRoomTitle(room.value);
  const sender = useProfile(message.senderId)?.displayName || message.sender;
  return (
    <>
      {roomTitle !== '' && [<bdi>{roomTitle}</bdi>, ' › ']}
      <bdi>{sender}</bdi>: <bdi>{firstWords(message.body)}</bdi>
    </>
  );
}

// Shows the plain URL until the linked message has loaded. The plain URL stays if the user cannot see that
// message.
export function DescribedLink({ link, messageId }: { readonly link: Link; readonly messageId: bigint }) {
  const { messages } = useTeam();
  const element = useRef<HTMLAnchorElement>(null);
  // A link that is scrolled far away keeps its description, so that the message's height does not change.
  const shown = useRef<ListedMessage>(undefined);
  if (useIsNear(element)) shown.current = messages.linked(messageId);
  const linked = shown.current;
  return (
    <a ref={element} class={linked && 'described-link'} href={placeInThisChat(link.href) ?? link.href}>
      {linked ? <Description of={linked} /> : textOf(link.children)}
    </a>
  );
}
