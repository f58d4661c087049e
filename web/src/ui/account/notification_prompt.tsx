// The sidebar's prompt to enable notifications. The browser's permission is requested only after a click.
import type { App } from '../../model/contract/app';
import { SmallButton } from '../controls/form_controls';
import { useView } from '../state/view_state';

export async function setNotifications({ notifications, settings }: App, on: boolean): Promise<void> {
  settings.notify.value = on;
  if (!on) return;
  await notifications.requestPermission();
  // If the user dismisses the browser's prompt, do not ask again.
  if (notifications.permission.peek() === 'default') settings.notify.value = false;
}

// The prompt appears only once the user has a conversation.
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
