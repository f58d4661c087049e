// A browser's PushManager that contacts no push service.
export class FakePushManager {
  subscription: PushSubscription | null = null;
  behavior: 'work' | 'refuse' | 'hang' = 'work';
  private subscriptionCount = 0;

  getSubscription(): Promise<PushSubscription | null> {
    return Promise.resolve(this.subscription);
  }

  // Each new subscription gets a different endpoint, which ends in a sequence number.
  subscribe(options?: PushSubscriptionOptionsInit): Promise<PushSubscription> {
    if (this.behavior === 'hang') return new Promise(() => undefined);
    if (this.behavior === 'refuse' || this.subscription) return Promise.reject(new Error('refused'));
    const endpoint = `https://push.test/${++this.subscriptionCount}`;
    const applicationServerKey = (options?.applicationServerKey as Uint8Array<ArrayBuffer>).buffer;
    this.subscription = {
      endpoint,
      expirationTime: null,
      options: { userVisibleOnly: true, applicationServerKey },
      getKey: () => null,
      toJSON: () => ({ endpoint, keys: { p256dh: 'key', auth: 'secret' } }),
      unsubscribe: () => {
        this.subscription = null;
        return Promise.resolve(true);
      },
    };
    return Promise.resolve(this.subscription);
  }
}
