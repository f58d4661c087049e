// Registers the service worker (src/sw.ts), which caches the web app so that it can be reloaded while its
// node is down. Browsers allow service workers only on HTTPS and localhost. The web app runs without one
// elsewhere, and on the development server.
export function registerServiceWorker(): void {
  if (!import.meta.env.PROD || !('serviceWorker' in navigator)) return;
  navigator.serviceWorker.register('sw.js').catch(() => undefined);
  // The service worker sends a URL fragment when the user clicks a notification.
  navigator.serviceWorker.onmessage = (event: MessageEvent<string>) => {
    location.hash = event.data;
  };
}
