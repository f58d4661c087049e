// Shows browser notifications and plays the notification sound. Notifications go through the service worker,
// because browsers on Android do not let a page show them directly.
import { signal } from '@preact/signals';

import { pathOf } from '../common/names';
import type { Notifications, Permission } from '../contract/app';

export interface NotifiedMessage {
  readonly conversationId: bigint;
  readonly messageId: bigint;
}

export interface MessageNotification extends NotifiedMessage {
  readonly isActivity: boolean; // If true, a click opens the message itself instead of its conversation.
  readonly peer: string;
  readonly title: string;
  readonly body: string;
  readonly silent: boolean;
}

export interface NotificationCenter extends Notifications {
  isInForeground(): boolean; // Whether this tab is visible and focused.
  show(notice: MessageNotification): void; // Replaces the conversation's previous notification.
  // Changes the text of the message's notification, if that notification is still shown.
  updateBody(messageId: bigint, body: () => Promise<string>): void;
  close(shouldClose: (shown: NotifiedMessage) => boolean): void;
}

const kPictures = { icon: 'icon-192.png', badge: 'badge-96.png' };

function currentPermission(): Permission {
  if (!isSecureContext) return 'insecure';
  return 'Notification' in window && 'serviceWorker' in navigator ? Notification.permission : 'unsupported';
}

// Returns a function that runs actions on the service worker one after another. Otherwise an action that
// closes a notification could overtake the action that shows it. The close would then find nothing, and the
// notification would stay on screen.
function workerQueue(): (act: (worker: ServiceWorkerRegistration) => Promise<void>) => void {
  let queue = Promise.resolve();
  return (act) => {
    if (currentPermission() !== 'granted') return;
    queue = queue.then(async () => act(await navigator.serviceWorker.ready)).catch(() => undefined);
  };
}

// The `data` property of a notification. push_notification.ts writes the same fields for the notifications
// that the service worker shows. In a notification from an older release, `data` is instead just the
// conversation's id, as a string.
interface NotificationData {
  readonly conversationId: string;
  readonly messageId: string;
  readonly url: string; // sw.ts opens this URL when the notification is clicked.
}

function messageOf(shown: Notification): NotifiedMessage {
  // Safari shows a push without the service worker, and so without `data`. The tag then names the conversation.
  const data = (shown.data ?? /^c(\d+)$/u.exec(shown.tag)?.[1] ?? '0') as NotificationData | string;
  return typeof data === 'string'
    ? { conversationId: BigInt(data), messageId: 0n }
    : { conversationId: BigInt(data.conversationId), messageId: BigInt(data.messageId) };
}

// Plays two soft notes. Returns false instead if the user has not yet clicked or typed in the tab, because
// browsers allow no sound until then.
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
  const withWorker = workerQueue();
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
    show({ conversationId, messageId, isActivity, peer, title, body, silent }) {
      withWorker(async (worker) => {
        const ids = { conversationId: conversationId.toString(), messageId: messageId.toString() };
        const tag = `${worker.scope}#/${pathOf(peer)}/${ids.conversationId}`;
        const url = isActivity ? `${worker.scope}#/message/${ids.messageId}/activity` : tag;
        const data: NotificationData = { ...ids, url };
        // Close any notification that a push has shown for this conversation. It has a different tag, so the
        // new notification would not replace it.
        for (const shown of await worker.getNotifications())
          if (shown.tag !== tag && messageOf(shown).conversationId === conversationId) shown.close();
        const options = { tag, data, body, silent, renotify: true, ...kPictures };
        await worker.showNotification(title, options);
      });
    },
    updateBody(messageId, body) {
      withWorker(async (worker) => {
        const shown = (await worker.getNotifications()).find(
          (each) => messageOf(each).messageId === messageId,
        );
        if (!shown) return;
        const { title, tag } = shown;
        const data: unknown = shown.data;
        await worker.showNotification(title, { tag, data, body: await body(), silent: true, ...kPictures });
      });
    },
    close(shouldClose) {
      withWorker(async (worker) => {
        for (const shown of await worker.getNotifications()) if (shouldClose(messageOf(shown))) shown.close();
      });
    },
  };
}
