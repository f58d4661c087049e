// The sidebar's prompt to enable notifications. The browser's permission is requested only after a click.
import type { App } from '../../model/contract/app';
import { SmallButton } from '../controls/form_controls';
import { useView } from '../state/view_state';
import { needsInstallation } from './installation';

// Turns notifications on or off. If the browser grants the permission, this also sets `pushAccount`, which
// makes the model create a push subscription for the account.
export async function setNotifications(
  { notifications, settings, session }: App,
  on: boolean,
): Promise<void> {
  settings.notify.value = on;
  if (!on) return;
  await notifications.requestPermission();
  // If the user dismisses the browser's prompt, do not ask again.
  if (notifications.permission.peek() === 'default') settings.notify.value = false;
  const user = session.peek();
  if (notifications.permission.peek() === 'granted' && user.kind === 'signed_in')
    settings.pushAccount.value = String(user.id);
}

// The prompt appears only once the user has a conversation.
export function NotificationPrompt() {
  const { app, dialog } = useView();
  const permission = app.notifications.permission.value;
  const mustInstall = permission === 'unsupported' && needsInstallation();
  if (
    (permission !== 'default' && !mustInstall) ||
    !app.settings.notify.value ||
    app.conversations.value.length === 0
  )
    return null;
  return (
    <div class="sidebar-prompt">
      <p>Get notified about new messages?</p>
      <SmallButton
        click={() => {
          if (mustInstall) dialog.value = 'install';
          else void setNotifications(app, true);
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
