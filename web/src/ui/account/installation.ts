// Whether and how the web app can be installed on this device's home screen.
import { signal } from '@preact/signals';

interface InstallPrompt extends Event {
  prompt(): Promise<unknown>;
}

// Holds a value while the web app is allowed to open the browser's installation dialog. Only browsers based
// on Chromium allow that.
export const installPrompt = signal<InstallPrompt | undefined>(undefined);

// Call this at startup, because the browser fires `beforeinstallprompt` soon after the page loads.
export function watchInstallPrompt(): void {
  addEventListener('beforeinstallprompt', (event) => {
    installPrompt.value = event as InstallPrompt;
  });
}

export const isInstalled = (): boolean => matchMedia('(display-mode: standalone)').matches;

// An iPad identifies itself as a Mac, but no Mac has a touch screen.
export const isIos = (): boolean =>
  /iPhone|iPad|Macintosh/u.test(navigator.userAgent) && navigator.maxTouchPoints > 0;

// On an iPhone or iPad, only an app on the Home Screen can show notifications.
export const needsInstallation = (): boolean => isIos() && !isInstalled();
