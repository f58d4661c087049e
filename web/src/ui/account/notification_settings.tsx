// The prompt to enable notifications, and the notification settings. The browser's permission is requested
// only after a click on one of these.
import type { App, Permission } from '../../model/contract/app';
import { SmallButton, Switch } from '../controls/form_controls';
import { useView } from '../state/view_state';

const kBlockedReasons: Partial<Record<Permission, string>> = {
  denied: 'Your browser is blocking notifications. Allow them in its settings for this site.',
  insecure: 'Notifications require HTTPS. Ask the person who runs this chat to set it up.',
  unsupported: "This browser doesn't support notifications.",
};

async function setNotifications({ notifications, settings }: App, on: boolean): Promise<void> {
  settings.notify.value = on;
  if (!on) return;
  await notifications.requestPermission();
  // If the user dismisses the browser's prompt, do not ask again.
  if (notifications.permission.peek() === 'default') settings.notify.value = false;
}

// Appears once the user has a conversation.
export function NotificationPrompt() {
  const { app } = useView();
  if (
    app.notifications.permission.value !== 'default' ||
    !app.settings.notify.value ||
    app.conversations.value.length === 0
  )
    return null;
  return (
    <div class="sidebar-prompt">
      <p>Get notified about new messages?</p>
      <SmallButton
        click={() => {
          void setNotifications(app, true);
        }}
      >
        Notify me
      </SmallButton>
      <SmallButton
        click={() => {
          void setNotifications(app, false);
        }}
      >
        No thanks
      </SmallButton>
    </div>
  );
}

export function NotificationSettings() {
  const { app } = useView();
  const { notify, sound } = app.settings;
  const permission = app.notifications.permission.value;
  const blockedReason = kBlockedReasons[permission];
  return (
    <section class="section">
      <h3>Notifications</h3>
      <p>Get notified about new messages while Parley is open in the background.</p>
      <Switch
        label="Show notifications"
        hint={blockedReason ?? ''}
        on={notify.value && permission === 'granted'}
        disabled={blockedReason !== undefined}
        change={(on) => {
          void setNotifications(app, on);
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
    </section>
  );
}
