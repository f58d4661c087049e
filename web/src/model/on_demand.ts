// Stand-ins for the admin's calls, the user search and the cluster status. The real implementations are in
// rarely_used.ts, which the browser downloads separately, so that it does not enlarge the first view. Each
// stand-in is available at once, and forwards its calls to the real implementation once that file has loaded.
import { computed, signal } from '@preact/signals';

import type { Admin, PeopleSearch } from './contract/accounts';
import type { App } from './contract/app';
import type { Outcome } from './contract/common';

type ClusterFeed = ReturnType<App['cluster']>;
// Returns undefined if the download fails.
type Load<T> = () => Promise<T | undefined>;

export type RarelyUsed = typeof import('./rarely_used');

export const kNotLoaded: Outcome<never> = {
  ok: false,
  unknown: false,
  reason: 'UNAVAILABLE',
  message: "This part of Parley couldn't be loaded. Check your connection, or reload the page.",
};

// Returns an `Admin` that forwards each call to the result of `load`. Every method of `Admin` is asynchronous
// and returns an Outcome, so one function can forward them all.
export function adminOnDemand(load: Load<Admin>): Admin {
  const forward =
    <K extends keyof Admin>(name: K) =>
    async (...parameters: Parameters<Admin[K]>) => {
      const admin = await load();
      return (admin ? Reflect.apply(admin[name], admin, parameters) : kNotLoaded) as never;
    };
  return {
    registration: forward('registration'),
    setRegistration: forward('setRegistration'),
    setChatName: forward('setChatName'),
    setDefaultRoom: forward('setDefaultRoom'),
    setFileLimits: forward('setFileLimits'),
    invite: forward('invite'),
    resetLink: forward('resetLink'),
    links: forward('links'),
    revoke: forward('revoke'),
    people: forward('people'),
    setStatus: forward('setStatus'),
    loginSettings: forward('loginSettings'),
    setLoginPolicy: forward('setLoginPolicy'),
    setSsoProvider: forward('setSsoProvider'),
    setSsoIdentity: forward('setSsoIdentity'),
    resetSecondFactors: forward('resetSecondFactors'),
    rename: forward('rename'),
    erase: forward('erase'),
    deletedAccounts: forward('deletedAccounts'),
    deleteRoom: forward('deleteRoom'),
    retention: forward('retention'),
    setRetention: forward('setRetention'),
    auditLog: forward('auditLog'),
    health: forward('health'),
  };
}

export function searchOnDemand(load: Load<PeopleSearch>): PeopleSearch {
  let search: PeopleSearch | undefined;
  let isStopped = false;
  return {
    get hasMore() {
      return search?.hasMore ?? true;
    },
    async loadMore() {
      const loaded = search ?? (await load());
      search ??= loaded;
      if (isStopped) search?.stop();
      return search ? search.loadMore() : kNotLoaded;
    },
    stop() {
      isStopped = true;
      search?.stop();
    },
  };
}

export function clusterOnDemand(load: Load<ClusterFeed>): ClusterFeed {
  const feed = signal<ClusterFeed | undefined>(undefined);
  const loading = load().then((loaded) => (feed.value = loaded));
  return {
    view: computed(() => feed.value?.view.value ?? null),
    stop: () => void loading.then((loaded) => loaded?.stop()),
  };
}
