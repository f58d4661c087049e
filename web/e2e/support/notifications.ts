// Reads the notifications that the browser shows.

// Chromium stores a notification before it displays it. A call of getNotifications() between those two steps deletes
// the stored notification. This script therefore defines readNotifications(), which waits until showNotification() has
// finished.
const kInstallReader = `{
  const { prototype } = ServiceWorkerRegistration;
  const { showNotification } = prototype;
  const pending = new Set();
  prototype.showNotification = function (...args) {
    const call = showNotification.apply(this, args).finally(() => pending.delete(call));
    pending.add(call);
    return call;
  };
  self.readNotifications = async () => {
    const registration = self.registration ?? (await navigator.serviceWorker.ready);
    while (pending.size > 0) await Promise.allSettled(pending);
    return (await registration.getNotifications()).map(({ title, body }) => title + ': ' + body);
  };
  undefined;
}`;

// Returns a function that lists the notifications as "title: body", and that is safe to poll. `scope` is the page or
// the service worker that will show them.
export async function watchNotifications(scope: {
  evaluate: (script: string) => Promise<unknown>;
}): Promise<() => Promise<unknown>> {
  await scope.evaluate(kInstallReader);
  return () => scope.evaluate('readNotifications()');
}
