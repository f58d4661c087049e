// Autocompletes @mentions in a room's composer.
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Signal } from '@preact/signals';
import type { Room } from '../../model/contract/team';
import { Avatar, Name } from '../controls/avatar';
import { typedMention } from '../text/highlighting';
import { patternTest } from '../text/name_matching';
import { useMembers, useTeam } from '../state/team_context';

const kMostOffered = 6;

interface Offer { readonly name: string; readonly id?: bigint } // The suggestion for @all has no id.

function useOffers(room: Room | undefined, typed: string | undefined): Offer[] {
  const { me } = useTeam();
  const members = useMembers(typed === undefined ? undefined : room?.id);
  if (!room || typed === undefined || !members?.ok) return [];
  const fits = patternTest(typed);
  const lower = typed.toLowerCase();
  // Trailing punctuation, as in "Ask @ann.", ends the mention unless a name continues with that character.
  const isEnded = /[._-]$/u.test(typed);
  const rank = ({ name }: Offer): number => Number(name !== lower) + Number(!name.startsWith(lower));
  const people = members.value.filter(({ id, name, displayName }) => id !== me && (isEnded ? name.startsWith(lower) : fits(name) || fits(displayName)));
  const all: Offer[] = room.owner && 'all'.startsWith(lower) ? [{ name: 'all' }] : [];
  const byRank = (a: Offer, b: Offer): number => rank(a) - rank(b);
  return [...people.sort(byRank).slice(0, kMostOffered), ...all].sort(byRank);
}

export function useMentioning(room: Room | undefined, text: Signal<string>, input: { readonly current: HTMLTextAreaElement | null }) {
  const id = useId();
  // The cursor position after the last input. Zero closes the suggestions.
  const [cursor, setCursor] = useState(0);
  const [at, setAt] = useState(0);
  const chosen = useRef<HTMLDivElement>(null);
  const typed = typedMention(text.value.slice(0, cursor));
  const offers = useOffers(room, typed);
  useLayoutEffect(() => { chosen.current?.scrollIntoView({ block: 'nearest' }); }, [at]);
  const close = (): void => { setCursor(0); };
  const pick = (offer: Offer | undefined): void => {
    const box = input.current;
    if (!box || !offer || typed === undefined) return;
    box.setRangeText(`${offer.name} `, cursor - typed.length, cursor, 'end');
    text.value = box.value;
    close();
  };
  return {
    close,
    typedAt: (position: number): void => { setCursor(position); setAt(0); },
    attributes: offers.length > 0 && { 'aria-controls': id, 'aria-activedescendant': `${id}-${at}` },
    takes: ({ key, shiftKey, ctrlKey, metaKey }: KeyboardEvent): boolean => {
      if (['ArrowLeft', 'ArrowRight', 'Home', 'End'].includes(key)) close();
      if (offers.length === 0 || shiftKey || ctrlKey || metaKey) return false;
      if (key === 'ArrowDown' || key === 'ArrowUp') setAt((at + (key === 'ArrowUp' ? offers.length - 1 : 1)) % offers.length);
      else if (key === 'Enter' || key === 'Tab') pick(offers[at]);
      else if (key === 'Escape') close();
      else return false;
      return true;
    },
    // Preventing the mousedown keeps the focus in the composer, and a phone's keyboard open.
    list: offers.length > 0 && (
      <div class="mention-list" id={id} role="listbox" aria-label="People to mention" onMouseDown={(event) => { event.preventDefault(); }}>
        {offers.map((offer, index) => (
          <div key={offer.id} ref={index === at ? chosen : null} id={`${id}-${index}`} class="option" role="option" aria-selected={index === at} onClick={() => { pick(offer); }}>
            <Avatar name={offer.id ? offer.name : '#'} id={offer.id} size={28} />
            <span class="option-name"><Name {...offer} /></span>
            {!offer.id && <span class="option-note">Everyone in this room</span>}
          </div>
        ))}
      </div>
    ),
  };
}
