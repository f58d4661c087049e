// Lists an account's sessions: the user's own, or for an admin those of another account.
import type { Person } from '../../model/contract/common';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { Entry, PagedList } from '../controls/paged_list';
import { useAction } from '../state/query_hooks';
import { useView } from '../state/view_state';
import { dayNumber, dateTimeLabel } from '../text/time_format';

export function Sessions({ of }: { readonly of?: Person }) {
  const { access } = useView().app;
  const { run, finishedCount, problem } = useAction();
  const end = (id?: string): void => {
    run(() => access.endSessions(of, id));
  };
  return (
    <>
      <PagedList
        loadPage={() => access.sessions(of)}
        deps={[finishedCount]}
        emptyText="No active sessions."
        row={({ id, device, address, createdAt, usedAt, current }) => (
          <Entry
            key={id}
            title={device || 'Unknown device'}
            details={[
              createdAt && `Logged in ${dateTimeLabel(createdAt)}`,
              address,
              createdAt && usedAt && dayNumber(usedAt) > dayNumber(createdAt)
                ? `last active ${dateTimeLabel(usedAt)}`
                : '',
            ]}
          >
            {current ? (
              <span class="tag">This device</span>
            ) : (
              <SmallButton click={() => end(id)}>End session</SmallButton>
            )}
          </Entry>
        )}
        footer={(items) =>
          items.length > 1 && (
            <div class="dialog-actions">
              <SmallButton click={() => end()}>
                {of ? 'End all sessions' : 'End all other sessions'}
              </SmallButton>
            </div>
          )
        }
      />
      <ErrorNotice text={problem} />
    </>
  );
}
