// The service worker. It caches the web app's own files, so that a reload works while the node is down or the
// machine is offline. It serves the files under assets/ from the cache. For the other files, it tries the
// network first and falls back to the cache. It never intercepts API calls. It also shows pushes as
// notifications, and handles clicks on notifications.
/// <reference lib="webworker" />
import { showPush } from './push_notification';

declare const self: ServiceWorkerGlobalScope;
// The relative paths of the files to cache, which the build fills in. The files are the HTML document (whose
// path is ''), all files under assets/, the icons and the manifest.
declare const __PAGE_FILES__: readonly string[];

const kCacheName = 'parley-page';
const kNetworkTimeout_ms = 3_000;

// The web app's path, such as '/', or '/chat/' behind a proxy. Paths that do not start with it may belong to
// other applications.
const kRoot = new URL('./', self.location.href).pathname;

// An asset's name contains a hash of its content, so a cached asset never goes stale. Old assets are deleted
// when a new worker takes over while only one tab is open.
const kAssets = `${kRoot}assets/`;
const kFiles = new Set(__PAGE_FILES__.map((name) => kRoot + name));

// The install event with addRoutes(), which not every browser has.
interface RoutingInstallEvent extends ExtendableEvent {
  addRoutes?(rule: { condition: { requestMethod: string }; source: 'network' }): Promise<void>;
}

self.addEventListener('install', (event: RoutingInstallEvent) => {
  // Route API calls, which are POST requests, directly to the network. Chromium would otherwise pass each
  // call to this worker first, and would drop the call if the page unloaded before the worker responded. That
  // would lose the read marks that the web app sends while its page unloads.
  event.addRoutes?.({ condition: { requestMethod: 'POST' }, source: 'network' }).catch(() => undefined);
  event.waitUntil(
    (async () => {
      const cache = await caches.open(kCacheName);
      await cache.addAll([...kFiles].map((name) => new Request(name, { cache: 'no-cache' })));
      await self.skipWaiting();
    })(),
  );
});

self.addEventListener('activate', (event) => {
  event.waitUntil(
    (async () => {
      const cache = await caches.open(kCacheName);
      // Delete the previous release's assets only if at most one tab is open. Other tabs may still run that
      // release and load its code on demand, and the nodes no longer serve that code.
      const tabs = await self.clients.matchAll({ type: 'window', includeUncontrolled: true });
      for (const request of tabs.length > 1 ? [] : await cache.keys()) {
        const { pathname } = new URL(request.url);
        if (pathname.startsWith(kAssets) && !kFiles.has(pathname)) await cache.delete(request);
      }
      await self.clients.claim();
    })(),
  );
});

async function fromNetwork(request: Request): Promise<Response> {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), kNetworkTimeout_ms);
  try {
    return await fetch(request, { signal: abort.signal });
  } finally {
    clearTimeout(timer);
  }
}

// Serves the web app's single HTML document from the network, or else from the cache, where it is stored
// under kRoot.
async function serveDocument(request: Request): Promise<Response> {
  const cache = await caches.open(kCacheName);
  try {
    const response = await fromNetwork(request);
    if (response.ok) await cache.put(kRoot, response.clone());
    if (response.status < 500) return response;
  } catch {
    // The node is unreachable, so fall back to the cache.
  }
  return (await cache.match(kRoot)) ?? Response.error();
}

async function serveAsset(request: Request): Promise<Response> {
  const cache = await caches.open(kCacheName);
  const cached = await cache.match(request, { ignoreVary: true });
  if (cached && new URL(request.url).pathname.startsWith(kAssets)) return cached;
  try {
    const response = await fromNetwork(request);
    if (response.ok) await cache.put(request, response.clone());
    return response;
  } catch {
    return cached ?? Response.error();
  }
}

self.addEventListener('fetch', (event) => {
  const { request } = event;
  const url = new URL(request.url);
  if (request.method !== 'GET' || url.origin !== self.location.origin) return;
  if (request.mode === 'navigate' && url.pathname === kRoot) event.respondWith(serveDocument(request));
  else if (url.pathname.startsWith(kAssets) || kFiles.has(url.pathname))
    event.respondWith(serveAsset(request));
});

self.addEventListener('push', (event) => {
  event.waitUntil(showPush(self, event.data));
});

// Opens the address in the most recently focused tab, or in a new tab if there is none.
async function openInTab(address: string): Promise<void> {
  const tabs = await self.clients.matchAll({ type: 'window', includeUncontrolled: true });
  const tab = tabs.find(({ url }) => new URL(url).pathname === kRoot);
  tab?.postMessage(new URL(address).hash);
  await (tab ? tab.focus() : self.clients.openWindow(address));
}

self.addEventListener('notificationclick', (event) => {
  event.notification.close();
  // A notification from an older release has its URL only in the tag.
  const { url = event.notification.tag } = (event.notification.data ?? {}) as { url?: string };
  event.waitUntil(openInTab(url));
});
