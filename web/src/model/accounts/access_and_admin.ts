// Implements registration policy, links, sessions and admin actions. Nothing is cached: each view loads its
// data when it opens.
import { create } from '@bufbuild/protobuf';
import { computed, signal, type ReadonlySignal, type Signal } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import * as api from '../../gen/parley/v1/api_pb';
import { dateOf } from '../common/cluster_reader';
import { inLatinLetters, isGlob } from '../common/names';
import { toOutcome, toEmptyOutcome } from '../common/outcomes';
import type { Access, Admin, ChatInfo, Link, NewLink, Session } from '../contract/accounts';
import type { Person } from '../contract/common';
import { describeAuditEntry } from './audit_log_text';

const kPageSize = 50;
const kMaxGlobChars = 64;
const kRegistrations = {
  open: api.Registration.OPEN,
  invitation: api.Registration.INVITATION,
  closed: api.Registration.CLOSED,
};
const kAccountStatuses = {
  member: api.Standing.MEMBER,
  admin: api.Standing.ADMIN,
  disabled: api.Standing.DISABLED,
};
const accounts = api.AccountService.method;
const admins = api.AdminService.method;

const keyOf = <K extends string, V>(table: Record<K, V>, value: V | undefined): K | undefined =>
  (Object.keys(table) as K[]).find((key) => table[key] === value);

// Sends the id too, because another account may have taken the name since the list was loaded.
const accountRef = (person: Person | undefined) => person && { name: person.name, accountId: person.id };
const linkOf = (link = create(api.LinkSchema)): Link => ({
  ...link,
  resetsAccount: link.resets,
  expiresAt: dateOf(link.expiresAt),
});
const newLinkOf = ({ link, code }: api.CreateInvitationResponse | api.CreateResetLinkResponse): NewLink => ({
  ...linkOf(link),
  code,
});

// Turns typed text into a glob, so that "Li Wei" finds li.wei.
function patternOf(typed: string): string {
  return (
    isGlob(typed) ? typed.trim().toLowerCase() : inLatinLetters(` ${typed} `).replace(/[^\p{L}\d]+/gu, '*')
  ).slice(0, kMaxGlobChars);
}

function readRegistration(caller: FailoverCaller) {
  return toOutcome(
    caller.read(accounts.getRegistration, {}),
    ({ registration }) => keyOf(kRegistrations, registration) ?? 'open',
  );
}

function createAdmin(caller: FailoverCaller, chatName: Signal<string>): Admin {
  return {
    setChatName: (name) =>
      toEmptyOutcome(
        caller
          .write(admins.setChatName, (requestId) => ({ name, requestId }))
          .then(() => (chatName.value = name.trim())),
      ),
    setDefaultRoom: (roomId, isDefault) =>
      toEmptyOutcome(
        caller.write(admins.setDefaultRoom, (requestId) => ({ roomId, remove: !isDefault, requestId })),
      ),
    registration: () => readRegistration(caller),
    setRegistration: (to) =>
      toEmptyOutcome(
        caller.write(admins.setRegistration, (requestId) => ({
          registration: kRegistrations[to],
          requestId,
        })),
      ),
    // Like a login, this write has no request id and is retried like a read. A retry can leave an extra link
    // behind, which is harmless because its code was never shown.
    invite: (uses, days, roomIds = []) =>
      toOutcome(caller.read(admins.createInvitation, { uses, days, roomIds: [...roomIds] }), newLinkOf),
    resetLink: (person) =>
      toOutcome(caller.read(admins.createResetLink, { ...accountRef(person) }), newLinkOf),
    links: () => toOutcome(caller.read(admins.listLinks, {}), ({ links }) => ({ items: links.map(linkOf) })),
    revoke: (linkId) =>
      toEmptyOutcome(caller.write(admins.revokeLink, (requestId) => ({ linkId, requestId }))),
    people: (typed, pageToken) =>
      toOutcome(
        caller.read(admins.listPeople, { pattern: patternOf(typed), pageSize: kPageSize, pageToken }),
        (response) => ({
          items: response.people.flatMap(({ account, standing }) =>
            account
              ? { name: account.name, id: account.id, status: keyOf(kAccountStatuses, standing) ?? 'member' }
              : [],
          ),
          next: response.nextPageToken,
        }),
      ),
    setStatus: (person, to) =>
      toEmptyOutcome(
        caller.write(admins.setStanding, (requestId) => ({
          ...accountRef(person),
          standing: kAccountStatuses[to],
          requestId,
        })),
      ),
    auditLog: (adminsOnly, pageToken) =>
      toOutcome(
        caller.read(admins.listAuditLog, { adminsOnly, pageSize: kPageSize, pageToken }),
        (response) => ({
          items: response.entries.map((entry) => ({
            description: describeAuditEntry(entry),
            at: dateOf(entry.at),
            device: entry.device,
            address: entry.address,
          })),
          next: response.nextPageToken,
        }),
      ),
  };
}

export function createAccess(caller: FailoverCaller, session: ReadonlySignal<Session>): Access {
  const chatName = signal('');
  const admin = createAdmin(caller, chatName);
  // Nodes of older releases lack this method, and let anyone register.
  const chatInfo = async (): Promise<ChatInfo> => {
    const response = await caller.read(accounts.getRegistration, { stale: true }).catch(() => undefined);
    if (response) chatName.value = response.chatName;
    return {
      registration: keyOf(kRegistrations, response?.registration) ?? 'open',
      hasNoAccounts: response?.noAccounts ?? false,
      name: chatName.peek(),
    };
  };
  const adminSession = signal<Session | undefined>(undefined);
  return {
    chatInfo,
    chatName,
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
    admin: computed(() => (adminSession.value === session.value ? admin : undefined)),
    async refreshAdminStatus() {
      const checkedSession = session.peek();
      if (checkedSession.kind !== 'signed_in') return;
      const isAdmin = await toOutcome(
        caller.read(accounts.getAccount, { name: checkedSession.name }),
        ({ standing }) => standing === api.Standing.ADMIN,
      );
      if (isAdmin.ok && checkedSession === session.peek())
        adminSession.value = isAdmin.value ? checkedSession : undefined;
    },
  };
}
