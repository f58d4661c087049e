// The settings for Web Push: whether this browser receives pushes, and the list of the user's devices that do.
import { useState } from 'preact/hooks';
import type { Push, PushDevice } from '../../model/contract/integrations';
import { ErrorNotice, SmallButton, Switch } from '../controls/form_controls';
import { Entry, PagedList } from '../controls/paged_list';
import { useIntegrations } from '../state/use_integrations';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { setNotifications } from './notification_prompt';
import { useEndOwnSessions, type SessionChanges } from './session_list';

function PushProgress({ push }: { readonly push: Push }) {
  const state = push.state.value;
  if (state.kind === 'subscribing') return <p role="status">Setting up notifications…</p>;
  if (state.kind !== 'failed') return null;
  return (
    <>
      <ErrorNotice text={`Notifications for when Parley is closed couldn't be set up. ${state.problem}`} />
      <div class="dialog-actions">
        <SmallButton click={() => push.retry()}>Try again</SmallButton>
      </div>
    </>
  );
}

export function PushSwitch({ disabled }: { readonly disabled: boolean }) {
  const { app } = useView();
  const { me } = useTeam();
  const { notify, pushAccount } = app.settings;
  const integrations = useIntegrations();
  const isAllowed = notify.value && app.notifications.permission.value === 'granted';
  return (
    <>
      <Switch
        label="Notify me when Parley is closed"
        hint="Notifications pass through your browser's push service, which can't read them."
        on={isAllowed && pushAccount.value === String(me)}
        disabled={disabled}
        change={(on) => {
          if (on) void setNotifications(app, true);
          else pushAccount.value = '';
        }}
      />
      {integrations?.ok && <PushProgress push={integrations.value.push} />}
      {integrations?.ok === false && <ErrorNotice text={integrations.message} />}
    </>
  );
}

function DeviceList({ push, sessions }: { readonly push: Push; readonly sessions: SessionChanges }) {
  const { run, finishedCount, problem } = useAction();
  const { endOwnSessions, loginDialog } = useEndOwnSessions();
  const [status, setStatus] = useState('');
  const sendTest = ({ id }: PushDevice): void => {
    run(
      () => {
        setStatus('Sending a test…');
        return push.sendTest(id).finally(() => setStatus(''));
      },
      () => setStatus("Test sent. If it doesn't appear, check the device's notification settings."),
    );
  };
  const endSession = ({ sessionId }: PushDevice): void => {
    run(() => endOwnSessions(sessionId), sessions.changed, sessionId);
  };
  return (
    <>
      <h3>Devices that are notified when Parley is closed</h3>
      <PagedList
        loadPage={() => push.devices()}
        deps={[push.state.value, finishedCount, sessions.count]}
        emptyText="No devices yet."
        row={(each) => (
          <Entry
            key={each.id}
            title={each.device || 'Unknown device'}
            details={[
              each.current ? 'This device' : '',
              `Through ${each.pushService.replace('https://', '')}`,
              each.hideText ? 'Text hidden' : '',
            ]}
          >
            <span class="buttons entry-buttons">
              <SmallButton click={() => sendTest(each)}>Send test</SmallButton>
              {!each.current && <SmallButton click={() => endSession(each)}>End session</SmallButton>}
            </span>
          </Entry>
        )}
      />
      <p role="status">{status}</p>
      <ErrorNotice text={problem} />
      {loginDialog}
    </>
  );
}

export function PushDevices({ sessions }: { readonly sessions: SessionChanges }) {
  const integrations = useIntegrations();
  return integrations?.ok ? <DeviceList push={integrations.value.push} sessions={sessions} /> : null;
}
