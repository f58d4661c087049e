// Users' profiles and online status. The profiles that are on screen are fetched together in one call.
import { batch, signal, type Signal } from '@preact/signals';

import * as api from '../../gen/parley/v1/api_pb';
import type { Caller } from '../../api/caller';
import type { Outcome } from '../contract/common';
import { Kept } from '../storage/cached_list';
import { positionAsOf, type Reading } from '../common/cluster_reader';
import { finished } from '../common/outcomes';
import type { Store } from '../storage/store';
import type { People, Profile } from '../contract/team';

const kGather_ms = 20;
const kFresh_ms = 10_000;
const kMostIds = 1_000;

interface Known {
  readonly profile: Signal<api.Profile | undefined>;
  asOf: bigint;
  views: number;
  asked_ms: number;
}

export const profileOf = (profile: api.Profile): Profile => ({ ...profile, id: profile.accountId });

export class Profiles implements People {
  private readonly known = new Map<bigint, Known>();
  private readonly kept;
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly caller: Caller,
    private readonly reading: Reading,
    store: Store,
    private readonly account: bigint,
  ) {
    const profiles = () => [...this.known.values()].sort((a, b) => b.asked_ms - a.asked_ms).slice(0, kMostIds).flatMap(({ profile }) => profile.peek() ?? []);
    this.kept = new Kept(store, `${account.toString()}.profiles`, api.GetProfilesResponseSchema, () => ({ profiles: profiles() }));
    void this.kept.recall().then((kept) => { for (const each of kept?.profiles ?? []) this.take(each, 0n); });
  }

  close(): void {
    clearTimeout(this.timer);
    this.kept.close();
  }

  profile(id: bigint): Profile | undefined {
    const profile = this.entry(id).profile.value;
    return profile && profileOf(profile);
  }

  show(ids: readonly bigint[]): () => void {
    const entries = ids.map((id) => this.entry(id));
    if (entries.some(({ views }) => views === 0)) this.refresh();
    for (const entry of entries) entry.views += 1;
    return () => { for (const entry of entries) entry.views -= 1; };
  }

  refresh(): void {
    this.timer ??= setTimeout(() => { void this.ask(); }, kGather_ms);
  }

  describe(change: Parameters<People['describe']>[0]): Promise<Outcome> {
    return finished(this.caller.write(api.AccountService.method.setProfile, (requestId) => ({ ...change, requestId })));
  }

  apply({ event, position }: api.WatchResponse): void {
    if (event.case === 'profileChanged' && this.known.has(event.value.accountId)) this.take(event.value, position);
    // A user who has just sent a message is probably online now.
    if (event.case === 'message' && this.known.get(event.value.senderId)?.profile.peek()?.online === false) this.refresh();
  }

  // Records the profiles that came with any response.
  learn(profiles: readonly api.Profile[], asOf: api.AsOf | undefined): void {
    batch(() => { for (const each of profiles) this.take(each, positionAsOf(asOf), each.online || each.accountId === this.account); });
  }

  // `online` is given only for profiles from a response, because events do not carry it.
  private take(profile: api.Profile, asOf: bigint, online?: boolean): void {
    const entry = this.entry(profile.accountId);
    const held = entry.profile.peek();
    entry.profile.value = { ...(held && asOf < entry.asOf ? held : profile), online: online ?? held?.online ?? false };
    if (asOf > entry.asOf) entry.asOf = asOf;
    this.kept.changed();
  }

  private entry(id: bigint): Known {
    const entry = this.known.get(id) ?? { profile: signal(undefined), asOf: 0n, views: 0, asked_ms: 0 };
    this.known.set(id, entry);
    return entry;
  }

  private async ask(): Promise<void> {
    this.timer = undefined;
    const due = [...this.known].filter(([, { views, asked_ms }]) => views > 0 && Math.abs(Date.now() - asked_ms) > kFresh_ms).slice(0, kMostIds);
    if (due.length === 0) return;
    if (due.length === kMostIds) this.refresh();
    for (const [, entry] of due) entry.asked_ms = Date.now();
    // If the call fails, the views show account names until the next refresh.
    const answer = await this.reading.read(api.AccountService.method.getProfiles, (stale) => ({ accountIds: due.map(([id]) => id), stale })).catch(() => undefined);
    if (answer) this.learn(answer.profiles, answer.asOf);
  }
}
