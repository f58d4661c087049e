// Gives the views access to second factors and single sign-on. The JavaScript for these features is
// downloaded on demand.
import type { ComponentChildren } from 'preact';
import type { Outcome } from '../../model/contract/common';
import type { LoginMethods, Logins } from '../../model/contract/logins';
import { Loaded } from '../controls/loaded';
import { useQuery } from '../state/query_hooks';
import { useView } from '../state/view_state';

export function WithLogins({ children }: { readonly children: (logins: Logins) => ComponentChildren }) {
  const { app } = useView();
  return <Loaded from={useQuery(() => app.logins(), [app])}>{children}</Loaded>;
}

export interface OwnLogins {
  readonly logins: Logins;
  readonly methods: LoginMethods;
}

// Loads the ways in which the user can log in, and loads them again when `version` changes. It also refreshes the
// chat's login policy, because no event reports a change of that policy.
export function useOwnLogins(version = 0): Outcome<OwnLogins> | undefined {
  const { app } = useView();
  return useQuery(async (): Promise<Outcome<OwnLogins>> => {
    const logins = await app.logins();
    if (!logins.ok) return logins;
    const [methods] = await Promise.all([logins.value.methods(), app.access.chatInfo()]);
    return methods.ok ? { ok: true, value: { logins: logins.value, methods: methods.value } } : methods;
  }, [app, version]);
}
