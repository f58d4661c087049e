// The part of the service worker that turns a push into a notification. Only sw.ts may import this file. The build
// would otherwise move it into a shared module, which the service worker cannot load.

// The `notification` member of a push. Pushes use the JSON format of declarative Web Push, which newer releases of
// Safari show without running the service worker.
interface PushedNotification {
  readonly title?: string;
  readonly body?: string;
  readonly tag?: string; // "c" followed by the conversation's id, or "test".
  readonly navigate?: string; // The web app's URL. For a message, its fragment is the link to that message.
  readonly app_badge?: number;
}

// The `data` property of a notification. model/browser/browser_notifications.ts writes and reads the same
// fields.
interface NotificationData {
  readonly conversationId: string;
  readonly messageId: string;
  readonly url: string;
}

export interface NotificationHost {
  readonly registration: Pick<ServiceWorkerRegistration, 'scope' | 'getNotifications' | 'showNotification'>;
  readonly navigator: { setAppBadge?(count: number): Promise<void> };
  readonly caches: Pick<CacheStorage, 'match'>;
}

function parse(push: Pick<PushMessageData, 'json'> | null): PushedNotification {
  try {
    return (push?.json() as { notification?: PushedNotification }).notification ?? {};
  } catch {
    return {};
  }
}

// Returns a cached PNG file as a data URL, or an empty string if it is not cached. With an ordinary URL, the browser
// would download the picture before it shows the notification, and the node that served the app may be unreachable.
async function cachedPicture({ caches }: NotificationHost, name: string): Promise<string> {
  try {
    const bytes = await (await caches.match(name, { ignoreVary: true }))?.arrayBuffer();
    return bytes ? `data:image/png;base64,${btoa(String.fromCharCode(...new Uint8Array(bytes)))}` : '';
  } catch {
    return '';
  }
}

const dataOf = (shown: Notification | undefined): Partial<NotificationData> =>
  (shown?.data ?? {}) as Partial<NotificationData>;

// Shows a notification for every push, even for a repeated or unreadable one, because iOS ends a subscription after
// three pushes that showed nothing.
export async function showPush(
  host: NotificationHost,
  push: Pick<PushMessageData, 'json'> | null,
): Promise<void> {
  const { registration } = host;
  const { title = 'Parley', body = 'New message', tag = '', navigate = '', app_badge } = parse(push);
  const data: NotificationData = {
    conversationId: /^c(\d+)$/u.exec(tag)?.[1] ?? '0',
    messageId: /#\/message\/(\d+)/u.exec(navigate)?.[1] ?? '0',
    url: registration.scope + (/#.*/u.exec(navigate)?.[0] ?? ''),
  };
  // An open tab or an earlier push may already have shown a notification for this conversation.
  const shown = (await registration.getNotifications().catch(() => [])).find(
    (each) => data.conversationId !== '0' && dataOf(each).conversationId === data.conversationId,
  );
  const [shownId, pushedId] = [BigInt(dataOf(shown).messageId ?? -1), BigInt(data.messageId)];
  const newest = shown && shownId > pushedId ? shown : { title, body, data };
  const options = {
    // Prefix the tag with the scope, because tags are shared by a whole origin, which may serve several
    // chats.
    tag: shown?.tag ?? registration.scope + tag,
    body: newest.body,
    data: newest.data as unknown,
    silent: shownId >= pushedId,
    renotify: shownId < pushedId,
    icon: await cachedPicture(host, 'icon-192.png'),
    badge: await cachedPicture(host, 'badge-96.png'),
  };
  await registration.showNotification(newest.title, options);
  if (app_badge !== undefined) await host.navigator.setAppBadge?.(app_badge).catch(() => undefined);
}
