// The browser's subscription at its vendor's push service.
import type { Platform } from '../browser/platform';

// The time limit for a call of the browser's PushManager. If the browser cannot reach its push service, the
// promise of `subscribe()` may never settle.
const kTimeout_ms = 15_000;

const kUnsupported = "This browser doesn't support push notifications.";
const kNoResponse =
  "The browser's push service didn't respond. A firewall or a privacy setting may be blocking it.";
const kNoServiceWorker =
  "The browser didn't start the part of this app that shows notifications. Check that this device trusts the chat's certificate.";
const kRefused =
  "The browser couldn't subscribe at its push service. Private windows and some privacy settings prevent that.";

// A failure of the browser's PushManager. The error's message is a sentence that can be shown to the user.
export class BrowserPushError extends Error {}

// What the cluster needs to send pushes to a subscription. The keys are in base64url.
export interface SubscriptionKeys {
  readonly endpoint: string;
  readonly p256dh: string;
  readonly auth: string;
}

type Manager = NonNullable<Awaited<ReturnType<Platform['pushManager']>>>;

const fromBase64Url = (text: string): Uint8Array<ArrayBuffer> =>
  Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (char) => char.charCodeAt(0));

function isBoundTo({ options }: PushSubscription, serverKey: Uint8Array): boolean {
  return new Uint8Array(options.applicationServerKey ?? new ArrayBuffer(0)).join() === serverKey.join();
}

export class BrowserSubscription {
  readonly #platform: Pick<Platform, 'pushManager'>;

  constructor(platform: Pick<Platform, 'pushManager'>) {
    this.#platform = platform;
  }

  // Returns a subscription that is bound to the cluster's VAPID key `serverKey`. If `mayReuse` is false, an existing
  // subscription is replaced even if it is bound to that key.
  subscribe(serverKey: string, mayReuse: boolean): Promise<SubscriptionKeys> {
    return this.#withManager(async (manager) => {
      const applicationServerKey = fromBase64Url(serverKey);
      const existing = await manager.getSubscription();
      const isUsable = existing !== null && mayReuse && isBoundTo(existing, applicationServerKey);
      if (!isUsable) await existing?.unsubscribe();
      const subscription = isUsable
        ? existing
        : await manager.subscribe({ userVisibleOnly: true, applicationServerKey });
      const { endpoint = '', keys = {} } = subscription.toJSON();
      return { endpoint, p256dh: keys['p256dh'] ?? '', auth: keys['auth'] ?? '' };
    });
  }

  // Ends the browser's subscription. Returns whether there was one.
  unsubscribe(): Promise<boolean> {
    return this.#withManager(async (manager) => {
      const existing = await manager.getSubscription();
      await existing?.unsubscribe();
      return existing !== null;
    });
  }

  // Runs `act` within the timeout, and converts every failure into a BrowserPushError.
  async #withManager<T>(act: (manager: Manager) => Promise<T>): Promise<T> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    // The PushManager belongs to the service worker, so it never arrives if the browser has refused that worker.
    let timeoutMessage = kNoServiceWorker;
    const timeout = new Promise<never>((_resolve, reject) => {
      timer = setTimeout(() => reject(new BrowserPushError(timeoutMessage)), kTimeout_ms);
    });
    const run = async (): Promise<T> => {
      const manager = await this.#platform.pushManager();
      if (!manager) throw new BrowserPushError(kUnsupported);
      timeoutMessage = kNoResponse;
      return act(manager);
    };
    try {
      return await Promise.race([run(), timeout]);
    } catch (cause) {
      throw cause instanceof BrowserPushError ? cause : new BrowserPushError(kRefused, { cause });
    } finally {
      clearTimeout(timer);
    }
  }
}
