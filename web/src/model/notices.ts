// The browser's ways to get attention: notifications and a sound. Android shows only those of a service worker.
import { signal } from '@preact/signals';

import type { Notifications, Permission } from './contract';
import { pathOf } from './names';

export interface Notice {
  readonly conversationId: bigint;
  readonly peer: string;
  readonly title: string;
  readonly body: string;
  readonly silent: boolean;
}

export interface Notices extends Notifications {
  isInFront(): boolean; // this tab
  show(notice: Notice): void; // in place of the conversation's last one
  close(isOver: (conversationId: bigint) => boolean): void;
}

function permissionNow(): Permission {
  if (!isSecureContext) return 'insecure';
  return 'Notification' in window && 'serviceWorker' in navigator ? Notification.permission : 'unsupported';
}

function withWorker(act: (worker: ServiceWorkerRegistration) => Promise<void>): void {
  if (permissionNow() === 'granted') navigator.serviceWorker.ready.then(act).catch(() => undefined);
}

// Two soft notes. Browsers keep a tab silent until somebody has clicked or typed in it.
function chime(): boolean {
  if (!navigator.userActivation.hasBeenActive) return false;
  const audio = new AudioContext();
  const tone = new OscillatorNode(audio, { frequency: 660 });
  const volume = audio.createGain();
  tone.frequency.setValueAtTime(880, 0.12);
  volume.gain.setValueAtTime(0, 0).linearRampToValueAtTime(0.2, 0.02).exponentialRampToValueAtTime(0.001, 0.7);
  tone.connect(volume).connect(audio.destination);
  tone.start();
  tone.stop(0.7);
  setTimeout(() => { void audio.close(); }, 2_000);
  return true;
}

export function browserNotices(): Notices {
  const permission = signal(permissionNow());
  const look = (): void => { permission.value = permissionNow(); };
  addEventListener('focus', look); // back from the browser's settings, or from another tab
  return {
    permission,
    chime,
    ask: () => Notification.requestPermission().then(look),
    isInFront: () => document.visibilityState === 'visible' && document.hasFocus(),
    show({ conversationId, peer, title, body, silent }) {
      withWorker((worker) => {
        // The tag is the conversation's address, which sw.ts opens on a click.
        const data = conversationId.toString();
        const options = { tag: `${worker.scope}#/${pathOf(peer)}/${data}`, data, body, silent, renotify: true, icon: 'icon.svg' };
        return worker.showNotification(title, options);
      });
    },
    close(isOver) {
      withWorker(async (worker) => {
        for (const shown of await worker.getNotifications()) if (isOver(BigInt(shown.data as string))) shown.close();
      });
    },
  };
}
