// Lists an account's sessions: the user's own, or for an admin those of another account.
import type { Person } from '../../model/contract/common';
import { ErrorNotice, SmallButton } from '../controls/form_controls';
import { Entry, PagedList } from '../controls/paged_list';
import { useRecentLogin, useResumed } from '../login_methods/recent_login';
import { useAction } from '../state/query_hooks';
import { useView } from '../state/view_state';
import { dayNumber, dateTimeLabel } from '../text/time_format';

// Keeps several lists of sessions in sync. After a list has ended a session, it calls `changed`, which
// increments `count`. Every list reloads when `count` has a new value.
export interface SessionChanges {
  readonly count: number;
  readonly changed: () => void;
}

// Returns `endOwnSessions`, which ends one of the user's sessions, or all other sessions if `id` is empty. The user
// may have to log in again first, so the caller must render `loginDialog`. A login through single sign-on reloads
// the page, after which the `Sessions` component repeats the request.
export function useEndOwnSessions() {
  const { access } = useView().app;
  const { guard, loginDialog } = useRecentLogin();
  const endOwnSessions = (id: string) =>
    guard(() => access.endSessions(undefined, id), { name: 'end_sessions', argument: id });
  return { endOwnSessions, loginDialog };
}

export function Sessions({ of, changes }: { readonly of?: Person; readonly changes?: SessionChanges }) {
  const { access, session } = useView().app;
  const { run, finishedCount, problem } = useAction();
  const { endOwnSessions, loginDialog } = useEndOwnSessions();
  const end = (id = ''): void => {
    run(() => (of ? access.endSessions(of, id) : endOwnSessions(id)), changes?.changed, id);
  };
  useResumed('end_sessions', (id) => {
    if (!of) end(id);
  });
  return (
    <>
      <PagedList
        loadPage={() => access.sessions(of)}
        deps={[finishedCount, changes?.count, session.value]}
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
      {loginDialog}
    </>
  );
}
