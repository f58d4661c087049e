// The line between messages that shows who joined a room.
import type { JoinNotice as Join } from '../../model/contract/messages';
import { useProfiles } from '../state/team_context';
import { useView } from '../state/view_state';
import { plural } from '../text/labels';

export function JoinNotice({ join }: { readonly join: Join }) {
  const view = useView();
  const people = useProfiles(join.accountIds).filter(({ gone }) => !gone);
  const others = join.count - people.length;
  const separator = (index: number): string =>
    index === 0 ? '' : index === people.length - 1 && others === 0 ? ' and ' : ', ';
  return (
    <p class="join-notice">
      <bdi dir="ltr">
        {people.map((person, index) => (
          <>
            {separator(index)}
            <button
              type="button"
              tabIndex={-1}
              onClick={(event) => view.showProfile(person, event.currentTarget)}
            >
              <bdi>{person.displayName || person.name}</bdi>
            </button>
          </>
        ))}
        {people.length === 0
          ? plural(others, 'person', 'people')
          : others > 0 && ` and ${plural(others, 'other', 'others')}`}{' '}
        joined
      </bdi>
    </p>
  );
}
