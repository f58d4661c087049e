// Implements the `Access` interface: registration policy, links and sessions. Only the chat's information and
// the user's admin status are kept in memory. Each view loads any other data when it opens.
import { create } from '@bufbuild/protobuf';
import { computed, signal, type ReadonlySignal, type Signal } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import * as api from '../../gen/parley/v1/api_pb';
import { ClusterReader, dateOf } from '../common/cluster_reader';
import { toOutcome, toEmptyOutcome } from '../common/outcomes';
import type { Access, Admin, ChatInfo, Link, Session } from '../contract/accounts';
import type { Person } from '../contract/common';
import { accountIdOf } from './login_session';

export const kRegistrations = {
  open: api.Registration.OPEN,
  invitation: api.Registration.INVITATION,
  closed: api.Registration.CLOSED,
};
const accounts = api.AccountService.method;

export const keyOf = <K extends string, V>(table: Record<K, V>, value: V | undefined): K | undefined =>
  (Object.keys(table) as K[]).find((key) => table[key] === value);

// Identifies an account in a request. The id is sent along with the name, because another account may have
// taken the name since the app loaded `person`.
export const accountRef = (person: Person | undefined) =>
  person && { name: person.name, accountId: person.id };
export const linkOf = (link = create(api.LinkSchema)): Link => ({
  ...link,
  resetsAccount: link.resets,
  expiresAt: dateOf(link.expiresAt),
});
export function createAccess(
  caller: FailoverCaller,
  session: ReadonlySignal<Session>,
  createAdmin: (chatName: Signal<string>) => Admin,
): Access {
  const chatName = signal('');
  const chat = signal<ChatInfo>();
  const admin = createAdmin(chatName);
  // Until a GetRegistration call has succeeded, this function assumes that registration is open. The call
  // always fails on nodes of older releases, which lack that method, and those nodes let anyone register.
  const chatInfo = async (): Promise<ChatInfo> => {
    const response = await caller.read(accounts.getRegistration, { stale: true }).catch(() => undefined);
    if (response) {
      chatName.value = response.chatName;
      chat.value = {
        ...response,
        registration: keyOf(kRegistrations, response.registration) ?? 'open',
        hasNoAccounts: response.noAccounts,
        name: response.chatName,
      };
    }
    return chat.peek() ?? { registration: 'open', hasNoAccounts: false, name: '' };
  };
  const adminId = signal<bigint | null>(null); // The account that is known to be an admin.
  // The reader falls back to a stale read, because an admin needs the Health tab most when there is no majority.
  const reader = new ClusterReader(caller, () => false);
  return {
    chatInfo,
    chatName,
    chat,
    registration: () => chatInfo().then(({ registration }) => registration),
    link: (code) => toOutcome(caller.read(accounts.getLink, { code }), ({ link }) => linkOf(link)),
    resetPassword: (code, newPassword) =>
      toEmptyOutcome(caller.write(accounts.resetPassword, (requestId) => ({ code, newPassword, requestId }))),
    sessions: (of) =>
      toOutcome(caller.read(accounts.listSessions, { name: of?.name ?? '' }), ({ sessions }) => ({
        items: sessions
          .map((each) => ({ ...each, createdAt: dateOf(each.createdAt), usedAt: dateOf(each.usedAt) }))
          .sort((a, b) => Number(b.current) - Number(a.current)),
      })),
    endSessions: (of, sessionId = '') =>
      toEmptyOutcome(
        caller.write(accounts.endSessions, (requestId) => ({ ...accountRef(of), sessionId, requestId })),
      ),
    admin: computed(() => (adminId.value === accountIdOf(session.value) ? admin : undefined)),
    async refreshAdminStatus() {
      const checkedSession = session.peek();
      if (checkedSession.kind !== 'signed_in') return;
      const isAdmin = await toOutcome(
        reader.read(accounts.getAccount, (stale) => ({ name: checkedSession.name, stale })),
        ({ standing }) => standing === api.Standing.ADMIN,
      );
      if (isAdmin.ok && checkedSession.id === accountIdOf(session.peek()))
        adminId.value = isAdmin.value ? checkedSession.id : null;
    },
  };
}
