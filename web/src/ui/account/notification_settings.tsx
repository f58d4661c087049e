// The notification settings: the browser's notifications, pushes, the sound, and quiet hours.
import { useState } from 'preact/hooks';
import type { QuietHours } from '../../model/contract/activity';
import type { Permission } from '../../model/contract/app';
import { ErrorNotice, SmallButton, Switch } from '../controls/form_controls';
import { useAction } from '../state/query_hooks';
import { useTeam } from '../state/team_context';
import { useView } from '../state/view_state';
import { isInstalled, needsInstallation } from './installation';
import { setNotifications } from './notification_prompt';
import { PushDevices, PushSwitch } from './push_settings';
import type { SessionChanges } from './session_list';

const kBlockedReasons: Partial<Record<Permission, string>> = {
  denied: 'Your browser is blocking notifications. Allow them in its settings for this site.',
  insecure: 'Notifications require HTTPS. Ask the person who runs this chat to set it up.',
  unsupported: "This browser doesn't support notifications.",
};

const kInstallFirst = 'On an iPhone or iPad, install Parley as an app first.';

const localTimeZone = (): string => Intl.DateTimeFormat().resolvedOptions().timeZone;

interface TimeFieldProps {
  readonly label: string;
  readonly minute: number; // Counted from midnight.
  readonly change: (minute: number) => void;
}

function TimeField({ label, minute, change }: TimeFieldProps) {
  return (
    <label>
      {label}
      <input
        type="time"
        required
        value={new Date(minute * 60_000).toISOString().slice(11, 16)}
        onChange={({ currentTarget: { valueAsNumber } }) => {
          if (!Number.isNaN(valueAsNumber)) change(Math.floor(valueAsNumber / 60_000));
        }}
      />
    </label>
  );
}

function QuietHoursSetting() {
  const { preferences } = useTeam();
  const { run, problem } = useAction();
  const [edited, setEdited] = useState<QuietHours>();
  // The state that the switch shows while the change is being saved.
  const [pending, setPending] = useState<boolean>();
  const hours = edited ?? preferences.quietHours.value;
  const store = (next: QuietHours | undefined): void => {
    run(
      () => {
        setPending(next !== undefined);
        return preferences.setQuietHours(next).finally(() => setPending(undefined));
      },
      // After saving, clear the edited value, unless the user has changed the quiet hours again meanwhile.
      () => setEdited((now) => (next && now !== next ? now : undefined)),
    );
  };
  const isEmpty = hours !== undefined && hours.startMinute === hours.endMinute;
  return (
    <>
      <Switch
        label="Quiet hours"
        hint="No notifications or sounds during these hours, on all your devices."
        on={pending ?? hours !== undefined}
        change={(on) =>
          store(on ? { startMinute: 22 * 60, endMinute: 8 * 60, timeZone: localTimeZone() } : undefined)
        }
      />
      {hours && (
        <>
          <div class="buttons inline-form">
            <TimeField
              label="From"
              minute={hours.startMinute}
              change={(startMinute) => setEdited({ ...hours, startMinute, timeZone: localTimeZone() })}
            />
            <TimeField
              label="Until"
              minute={hours.endMinute}
              change={(endMinute) => setEdited({ ...hours, endMinute, timeZone: localTimeZone() })}
            />
            <button
              type="button"
              class="button"
              disabled={!edited || isEmpty || pending !== undefined}
              onClick={() => store(hours)}
            >
              Save hours
            </button>
          </div>
          <p role="status">
            {isEmpty
              ? 'The start and the end must be different times.'
              : `Time zone: ${hours.timeZone || localTimeZone()}`}
          </p>
        </>
      )}
      <ErrorNotice text={problem} />
    </>
  );
}

export function NotificationSettings({ sessions }: { readonly sessions: SessionChanges }) {
  const { app, dialog } = useView();
  const { activity } = useTeam();
  const { notify, hideText, sound } = app.settings;
  const permission = app.notifications.permission.value;
  const blockedReason =
    permission === 'unsupported' && needsInstallation() ? kInstallFirst : kBlockedReasons[permission];
  return (
    <section class="section">
      <h3>Notifications</h3>
      <p>
        Get notified about new messages on this device. The bell above each conversation sets which of its
        messages notify you.
      </p>
      {!isInstalled() && permission !== 'insecure' && (
        <div class="buttons">
          <SmallButton
            click={() => {
              dialog.value = 'install';
            }}
          >
            Install as an app…
          </SmallButton>
        </div>
      )}
      <Switch
        label="Show notifications"
        hint={blockedReason ?? ''}
        on={notify.value && permission === 'granted'}
        disabled={blockedReason !== undefined}
        change={(on) => {
          void setNotifications(app, on);
        }}
      />
      <PushSwitch disabled={blockedReason !== undefined} />
      <Switch
        label="Hide message text"
        hint={'Notifications on this device say only "New message".'}
        on={hideText.value}
        change={(on) => {
          hideText.value = on;
        }}
      />
      <Switch
        label="Play a sound"
        on={sound.value}
        change={(on) => {
          sound.value = on;
          if (on) app.notifications.playSound();
        }}
      />
      {activity.isAvailable.value && <QuietHoursSetting />}
      <PushDevices sessions={sessions} />
    </section>
  );
}
