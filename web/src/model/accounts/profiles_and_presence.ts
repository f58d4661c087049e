// Users' profiles and online status. The profiles that are on screen are fetched together in one call.
import { create } from '@bufbuild/protobuf';
import { batch, signal, type Signal } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import * as api from '../../gen/parley/v1/api_pb';
import { positionAsOf, type ClusterReader } from '../common/cluster_reader';
import { toEmptyOutcome, toOutcome } from '../common/outcomes';
import { isSameData } from '../common/stable_list';
import type { Outcome } from '../contract/common';
import type { People, Profile } from '../contract/team';
import { CachedList } from '../storage/cached_list';
import type { Store } from '../storage/store';

const kBatchDelay_ms = 20;
const kFresh_ms = 10_000;
const kMaxIds = 1_000;

interface ProfileEntry {
  readonly profile: Signal<api.Profile | undefined>;
  asOf: bigint;
  views: number;
  fetched_ms: number;
}

export const profileOf = (profile: api.Profile): Profile => ({ ...profile, id: profile.accountId });

export class Profiles implements People {
  readonly #known = new Map<bigint, ProfileEntry>();
  #clusterId: string | undefined; // The cluster whose log the entries' positions refer to.
  readonly #cached;
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #caller: FailoverCaller;
  readonly #reader: ClusterReader;
  readonly #account: bigint;
  readonly #onName: (profile: api.Profile, oldName: string | undefined) => void;

  constructor(
    caller: FailoverCaller,
    reader: ClusterReader,
    store: Store,
    account: bigint,
    // Called when a node reports a name that differs from the known one. `oldName` is undefined if no name
    // was known.
    onName: (profile: api.Profile, oldName: string | undefined) => void,
  ) {
    this.#caller = caller;
    this.#reader = reader;
    this.#account = account;
    this.#onName = onName;
    const profiles = () =>
      [...this.#known.values()]
        .sort((a, b) => b.fetched_ms - a.fetched_ms)
        .slice(0, kMaxIds)
        .flatMap(({ profile }) => profile.peek() ?? []);
    this.#cached = new CachedList(
      store,
      `${account.toString()}.profiles`,
      api.GetProfilesResponseSchema,
      () => ({ profiles: profiles() }),
    );
    void this.#cached.loadCached().then((cached) => {
      for (const each of cached?.profiles ?? []) this.#record(each, 0n);
    });
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#cached.close();
  }

  profile(id: bigint): Profile | undefined {
    const profile = this.#entry(id).profile.value;
    return profile && profileOf(profile);
  }

  show(ids: readonly bigint[]): () => void {
    const entries = ids.map((id) => this.#entry(id));
    if (entries.some(({ views }) => views === 0)) this.refresh();
    for (const entry of entries) entry.views += 1;
    return () => {
      for (const entry of entries) entry.views -= 1;
    };
  }

  refresh(): void {
    this.#timer ??= setTimeout(() => {
      void this.#fetchDue();
    }, kBatchDelay_ms);
  }

  find(name: string): Promise<Outcome<Profile>> {
    const finding = async (): Promise<Profile> => {
      const { getAccount, getProfiles } = api.AccountService.method;
      const { account } = await this.#reader.read(getAccount, (stale) => ({ name, stale }));
      const accountId = account?.id ?? 0n;
      const response = await this.#reader
        .read(getProfiles, (stale) => ({ accountIds: [accountId], stale }))
        .catch(() => undefined);
      if (response) this.recordAll(response.profiles, response.asOf);
      return this.profile(accountId) ?? profileOf(create(api.ProfileSchema, { accountId, name }));
    };
    return toOutcome(finding(), (profile) => profile);
  }

  updateProfile(change: Parameters<People['updateProfile']>[0]): Promise<Outcome> {
    return toEmptyOutcome(
      this.#caller.write(api.AccountService.method.setProfile, (requestId) => ({ ...change, requestId })),
    );
  }

  apply({ event, position }: api.WatchResponse): void {
    if (event.case === 'profileChanged' && this.#known.has(event.value.accountId))
      this.#record(event.value, position);
    // A user who has just sent a message is probably online now.
    if (event.case === 'message' && this.#known.get(event.value.senderId)?.profile.peek()?.online === false)
      this.refresh();
  }

  // Records the profiles that a response has included, whichever method returned it.
  recordAll(profiles: readonly api.Profile[], asOf: api.AsOf | undefined): void {
    // A cluster that was restored from a backup has a new id, and may have lower positions.
    if (asOf && asOf.clusterId !== this.#clusterId) {
      if (this.#clusterId !== undefined) for (const entry of this.#known.values()) entry.asOf = 0n;
      this.#clusterId = asOf.clusterId;
    }
    batch(() => {
      for (const each of profiles)
        this.#record(each, positionAsOf(asOf), each.online || each.accountId === this.#account);
    });
  }

  // Stores `profile`, which was current at the log position `asOf`, unless a version from a later position is
  // already known. If `online` is undefined, the known online status is kept. Only responses carry that
  // status; events do not.
  #record(profile: api.Profile, asOf: bigint, online?: boolean): void {
    const entry = this.#entry(profile.accountId);
    const current = entry.profile.peek();
    const next = {
      ...(current && asOf < entry.asOf ? current : profile),
      online: online ?? current?.online ?? false,
    };
    if (asOf > entry.asOf) entry.asOf = asOf;
    // Skip an unchanged profile, because setting the signal would render every avatar of this account again.
    if (isSameData(current, next)) return;
    entry.profile.value = next;
    this.#cached.changed();
    if (asOf > 0n && next.name !== current?.name) this.#onName(next, current?.name);
  }

  #entry(id: bigint): ProfileEntry {
    const entry = this.#known.get(id) ?? { profile: signal(undefined), asOf: 0n, views: 0, fetched_ms: 0 };
    this.#known.set(id, entry);
    return entry;
  }

  async #fetchDue(): Promise<void> {
    this.#timer = undefined;
    const due = [...this.#known]
      .filter(([, { views, fetched_ms }]) => views > 0 && Math.abs(Date.now() - fetched_ms) > kFresh_ms)
      .slice(0, kMaxIds);
    if (due.length === 0) return;
    if (due.length === kMaxIds) this.refresh();
    for (const [, entry] of due) entry.fetched_ms = Date.now();
    // If the call fails, these profiles stay as they are. A refresh fetches them again once kFresh_ms has
    // passed.
    const response = await this.#reader
      .read(api.AccountService.method.getProfiles, (stale) => ({ accountIds: due.map(([id]) => id), stale }))
      .catch(() => undefined);
    if (response) this.recordAll(response.profiles, response.asOf);
  }
}
