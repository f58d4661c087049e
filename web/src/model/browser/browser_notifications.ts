// Shows browser notifications and plays the notification sound. Notifications go through the service worker,
// because Android supports no others.
import { signal } from '@preact/signals';

import { pathOf } from '../common/names';
import type { Notifications, Permission } from '../contract/app';

export interface MessageNotification {
  readonly conversationId: bigint;
  readonly peer: string;
  readonly title: string;
  readonly body: string;
  readonly silent: boolean;
}

export interface NotificationCenter extends Notifications {
  isInForeground(): boolean; // Whether this tab is visible and focused.
  show(notice: MessageNotification): void; // Replaces the conversation's previous notification.
  close(shouldClose: (conversationId: bigint) => boolean): void;
}

function currentPermission(): Permission {
  if (!isSecureContext) return 'insecure';
  return 'Notification' in window && 'serviceWorker' in navigator ? Notification.permission : 'unsupported';
}

function withWorker(act: (worker: ServiceWorkerRegistration) => Promise<void>): void {
  if (currentPermission() === 'granted') navigator.serviceWorker.ready.then(act).catch(() => undefined);
}

// Plays two soft notes. Browsers allow no sound until the user has clicked or typed in the tab.
function playSound(): boolean {
  if (!navigator.userActivation.hasBeenActive) return false;
  const audio = new AudioContext();
  const tone = new OscillatorNode(audio, { frequency: 660 });
  const volume = audio.createGain();
  tone.frequency.setValueAtTime(880, 0.12);
  volume.gain
    .setValueAtTime(0, 0)
    .linearRampToValueAtTime(0.2, 0.02)
    .exponentialRampToValueAtTime(0.001, 0.7);
  tone.connect(volume).connect(audio.destination);
  tone.start();
  tone.stop(0.7);
  setTimeout(() => {
    void audio.close();
  }, 2_000);
  return true;
}

export function browserNotifications(): NotificationCenter {
  const permission = signal(currentPermission());
  const refreshPermission = (): void => {
    permission.value = currentPermission();
  };
  // The user may have changed the permission in the browser's settings or in another tab.
  addEventListener('focus', refreshPermission);
  return {
    permission,
    playSound,
    requestPermission: () => Notification.requestPermission().then(refreshPermission),
    isInForeground: () => document.visibilityState === 'visible' && document.hasFocus(),
    show({ conversationId, peer, title, body, silent }) {
      withWorker((worker) => {
        // The tag is the conversation's URL, which sw.ts opens when the notification is clicked.
        const data = conversationId.toString();
        const options = {
          tag: `${worker.scope}#/${pathOf(peer)}/${data}`,
          data,
          body,
          silent,
          renotify: true,
          icon: 'icon.svg',
        };
        return worker.showNotification(title, options);
      });
    },
    close(shouldClose) {
      withWorker(async (worker) => {
        for (const shown of await worker.getNotifications())
          if (shouldClose(BigInt(shown.data as string))) shown.close();
      });
    },
  };
}
