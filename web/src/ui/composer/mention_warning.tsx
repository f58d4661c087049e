// Warns that a mention will notify nobody. The warning is also shown after the message has been sent, because
// a fast typist sends the message before the warning appears.
import { useEffect, useState } from 'preact/hooks';
import type { Person } from '../../model/contract/common';
import type { Room } from '../../model/contract/team';
import { ErrorNotice } from '../controls/form_controls';
import { useAction } from '../state/query_hooks';
import { useMembers, useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { markdownOf } from '../text/markdown';
import { mentionsIn } from '../text/markdown_tree';
import { findUnreachedMentions, kMostMentions, type UnreachedMentions } from './unreached_mentions';

const kTypingPause_ms = 250;

interface MentionWarningProps {
  readonly text: string;
  readonly isSent: boolean;
  readonly room: Room | undefined;
  readonly peer: string;
}

const listed = (names: readonly string[], type: Intl.ListFormatType = 'conjunction'): string =>
  new Intl.ListFormat('en', { type }).format(names.map((name) => `@${name}`));

// Returns the text as it was at the last pause in typing, so that mentions are not parsed and looked up at
// every keystroke.
function usePausedText(text: string): string {
  const [paused, setPaused] = useState('');
  useEffect(() => {
    const timer = setTimeout(() => setPaused(text), text === '' ? 0 : kTypingPause_ms);
    return () => clearTimeout(timer);
  }, [text]);
  return text === '' ? '' : paused;
}

function useUnreachedMentions({ text, room, peer }: MentionWarningProps): UnreachedMentions | undefined {
  const { people } = useTeam();
  const session = useView().app.session.value;
  const paused = usePausedText(text.includes('@') ? text : '');
  const typedNames = mentionsIn(markdownOf(paused) ?? []);
  const members = useMembers(text.includes('@') ? room?.id : undefined);
  const [unreached, setUnreached] = useState<UnreachedMentions>();
  useEffect(() => {
    const inRoom = members?.ok ? members.value.map(({ name }) => name) : undefined;
    const names = room ? inRoom : [peer, session.kind === 'signed_in' ? session.name : ''];
    if (!names) return;
    let isCurrent = true;
    void findUnreachedMentions(typedNames, room, names, people).then((found) => {
      if (isCurrent) setUnreached(found);
    });
    return () => {
      isCurrent = false;
    };
  }, [typedNames.join(), members, room?.owner]);
  return typedNames.length > 0 ? unreached : undefined;
}

function Outsiders({ people, room, isSent }: { readonly people: readonly Person[] } & MentionWarningProps) {
  const { rooms } = useTeam();
  const view = useView();
  const adding = useAction();
  const names = listed(people.map(({ name }) => name));
  const [isOne, place] = [people.length === 1, room && !room.group ? 'room' : 'conversation'];
  const outcome = isSent ? `${isOne ? "wasn't" : "weren't"} notified` : "won't be notified";
  const add = ({ id }: Room): void =>
    adding.run(
      () =>
        rooms.changeMembers(
          id,
          'add',
          people.map((person) => person.id),
        ),
      () => {
        view.showToast(`Added ${names}.${isSent ? ' Mention them again to notify them.' : ''}`);
        view.composerFocus.value += 1;
      },
    );
  const hasBot = people.some(({ bot }) => bot);
  const mayAdd = room && !room.group && !hasBot && (room.owner || !room.byInvitation);
  return (
    <>
      <p>
        {`${names} ${isOne ? "isn't" : "aren't"} in this ${place} and ${outcome}. `}
        {mayAdd ? (
          <button type="button" class="text-button" onClick={() => add(room)}>
            Add them
          </button>
        ) : (
          place === 'room' && (hasBot ? 'Only an admin can add a bot.' : 'An owner can add them.')
        )}
      </p>
      <ErrorNotice text={adding.problem} />
    </>
  );
}

export function MentionWarning(props: MentionWarningProps) {
  const { outsiders = [], unknownNames = [], isAllRefused, isOverLimit } = useUnreachedMentions(props) ?? {};
  const nobody = props.isSent ? 'notified nobody' : "won't notify anyone";
  return (
    <div class="mention-warning" aria-live="polite">
      {outsiders.length > 0 && <Outsiders {...props} people={outsiders} />}
      {unknownNames.length > 0 && (
        <p>{`No account is named ${listed(unknownNames, 'disjunction')}, so the mention ${nobody}.`}</p>
      )}
      {isAllRefused && (
        <p>{`@all ${nobody}, because only this room's owners and admins can use it. Try @here instead.`}</p>
      )}
      {isOverLimit && <p>{`Only the first ${kMostMentions} names in a message count as mentions.`}</p>}
    </div>
  );
}
