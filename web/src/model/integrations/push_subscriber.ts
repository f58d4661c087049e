// Keeps this browser's push subscription, and the cluster's record of it, in line with the user's settings and the
// session. Every tab runs a subscriber, and a lock lets only one of them change the subscription at a time.
import { computed, effect, signal, untracked } from '@preact/signals';

import { CallError } from '../../api/errors';
import type { FailoverCaller } from '../../api/failover_caller';
import { PushService } from '../../gen/parley/v1/on_demand_pb';
import type { Platform } from '../browser/platform';
import { done, errorMessage, toFailure, toOutcome } from '../common/outcomes';
import type { App } from '../contract/app';
import type { Outcome } from '../contract/common';
import type { Push, PushState } from '../contract/integrations';
import { BrowserPushError, BrowserSubscription } from './browser_subscription';

// A browser can replace its subscription without notice, and an installed app can stay open for weeks.
// Registering the subscription only at startup could thus leave the cluster with an outdated one. So when a
// tab reconnects, it registers the subscription with the cluster again if the last registration is older than
// this.
const kRegistrationLifetime_ms = 3_600_000;
// The timeout of the call that sends a test push. It exceeds the 10 seconds for which a node waits for the push
// service. The default timeout of an attempt is much shorter, and could cause a retry and a second test push.
const kTestTimeout_ms = 15_000;
const kTurnedOff = 'An admin has turned off push notifications for this chat.';

const methods = PushService.method;

export interface PushContext {
  readonly app: Pick<App, 'session' | 'connection' | 'settings' | 'notifications'>;
  readonly platform: Pick<Platform, 'origin' | 'pushManager' | 'withLock'>;
  readonly caller: FailoverCaller;
  readonly lifetime: AbortSignal;
}

// The push subscription that this browser should have, according to the session and the user's settings.
// 'unknown' means that the subscription must be left as it is.
type Wanted = 'unknown' | 'no_pushes' | 'pushes' | 'pushes_without_text';

function wantedBy({ session, settings, notifications }: PushContext['app']): Wanted {
  const [current, permission] = [session.value, notifications.permission.value];
  if (current.kind === 'loading' || permission === 'insecure' || permission === 'unsupported')
    return 'unknown';
  const isChosen = current.kind === 'signed_in' && settings.pushAccount.value === String(current.id);
  if (!isChosen || !settings.notify.value) return 'no_pushes';
  // Do not unsubscribe just because the permission seems to be missing. It may have been granted in another
  // tab, which this tab detects only when it gets the focus. If the permission really has been revoked, the
  // browser ends the subscription by itself.
  if (permission !== 'granted') return 'unknown';
  return settings.hideText.value ? 'pushes_without_text' : 'pushes';
}

export class PushSubscriber implements Push {
  readonly state = signal<PushState>({ kind: 'off' });
  readonly #wanted = computed(() => wantedBy(this.#context.app));
  readonly #browser: BrowserSubscription;
  #updates = 0; // Counts the calls of #update, so that an outdated call can stop.
  #registeredAt_ms: number | undefined; // Undefined unless this tab has registered a subscription.
  readonly #context: PushContext;

  constructor(context: PushContext) {
    this.#context = context;
    this.#browser = new BrowserSubscription(context.platform);
    const isLive = computed(() => context.app.connection.value.kind === 'live');
    const stops = [
      effect(() => {
        // A subscription belongs to one session, so each new session must subscribe again. Reading
        // `session.value` here makes this effect run whenever the session changes.
        const wanted = context.app.session.value.kind === 'loading' ? 'unknown' : this.#wanted.value;
        untracked(() => void this.#update(wanted));
      }),
      effect(() => {
        if (isLive.value && this.#needsRenewal()) untracked(() => void this.#update());
      }),
    ];
    for (const stop of stops) context.lifetime.addEventListener('abort', stop);
  }

  retry(): void {
    void this.#update();
  }

  devices(): ReturnType<Push['devices']> {
    return toOutcome(this.#context.caller.read(methods.listPushDevices, {}), ({ devices, pushEnabled }) => ({
      items: devices,
      ...(!pushEnabled && { warning: kTurnedOff }),
    }));
  }

  async sendTest(deviceId: bigint): Promise<Outcome> {
    const options = { attempt_ms: kTestTimeout_ms, timeout_ms: kTestTimeout_ms };
    try {
      const { delivery } = await this.#context.caller.read(methods.sendTestPush, { deviceId }, options);
      if (delivery?.succeeded) return done;
      const message = `The test wasn't delivered: ${delivery?.problem ?? ''}`;
      return { ok: false, unknown: false, reason: 'PUSH_FAILED', message };
    } catch (error) {
      return toFailure(error);
    }
  }

  #needsRenewal(): boolean {
    const { kind } = this.state.peek();
    const age_ms = Date.now() - (this.#registeredAt_ms ?? 0);
    return kind === 'failed' || (kind === 'on' && age_ms > kRegistrationLifetime_ms);
  }

  async #update(wanted = this.#wanted.peek()): Promise<void> {
    const { platform, lifetime } = this.#context;
    const update = ++this.#updates;
    const isLatest = (): boolean => update === this.#updates && !lifetime.aborted;
    this.state.value = { kind: wanted === 'unknown' || wanted === 'no_pushes' ? 'off' : 'subscribing' };
    if (wanted === 'unknown') return;
    await platform.withLock(`parley.push ${platform.origin}`, async () => {
      if (!isLatest()) return;
      if (wanted === 'no_pushes') return this.#unsubscribe();
      const state = await this.#subscribe(wanted === 'pushes_without_text');
      if (isLatest()) this.state.value = state;
    });
  }

  async #subscribe(hideText: boolean): Promise<PushState> {
    const { caller, platform } = this.#context;
    // All calls use the same session, so that another account that logs in meanwhile is not subscribed.
    const options = { token: caller.token };
    try {
      const { devices, pushEnabled } = await caller.read(methods.listPushDevices, {}, options);
      if (!pushEnabled) return { kind: 'failed', problem: kTurnedOff };
      const { serverKey } = await caller.read(methods.getPushKey, {}, options);
      // The cluster deletes a subscription that the push service reports as gone, but the browser may still hold it.
      // So a subscription that the cluster does not list is replaced instead of being registered again.
      const isListed = devices.some(({ current }) => current);
      const request = {
        ...(await this.#browser.subscribe(serverKey, isListed)),
        serverKey,
        hideText,
        appUrl: `${platform.origin}/`,
        timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone,
      };
      await caller.write(methods.subscribePush, (requestId) => ({ ...request, requestId }), options);
      this.#registeredAt_ms = Date.now();
      return { kind: 'on' };
    } catch (error) {
      if (error instanceof CallError) return { kind: 'failed', problem: errorMessage(error) };
      if (error instanceof BrowserPushError) return { kind: 'failed', problem: error.message };
      throw error;
    }
  }

  // Unsubscribes in two steps: first in the browser, and then at the cluster. Either step alone stops the
  // pushes, so the failure of a step is ignored. The first step also works offline, and after a logout that
  // did not reach the cluster.
  async #unsubscribe(): Promise<void> {
    const { caller } = this.#context;
    const { token } = caller;
    const wasRegistered = this.#registeredAt_ms !== undefined;
    this.#registeredAt_ms = undefined;
    const wasSubscribed = await this.#browser.unsubscribe().catch(() => false);
    if (token === undefined || !(wasSubscribed || wasRegistered)) return;
    await caller.write(methods.unsubscribePush, (requestId) => ({ requestId }), { token }).catch(toFailure);
    // The state is 'off' already, but the cluster has only now removed this device. Assign a new object, so
    // that the views reload the list of devices.
    if (this.state.peek().kind === 'off') this.state.value = { kind: 'off' };
  }
}
