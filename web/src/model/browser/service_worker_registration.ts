// Registers the service worker (src/sw.ts), which caches the web app so that the user can reload the page
// while the node that served it is down. Browsers allow service workers only on HTTPS and localhost. On other
// origins, and on the development server, the web app runs without a service worker.
export function registerServiceWorker(): void {
  if (!import.meta.env.PROD || !('serviceWorker' in navigator)) return;
  navigator.serviceWorker.register('sw.js').catch(() => undefined);
  // The service worker sends a URL fragment when the user clicks a notification.
  navigator.serviceWorker.onmessage = (event: MessageEvent<string>) => {
    location.hash = event.data;
  };
}
