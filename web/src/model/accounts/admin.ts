// Implements the `Admin` interface. Nothing is cached: each view loads its data when it opens.
import type { Signal } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import * as api from '../../gen/parley/v1/api_pb';
import {
  AdminService,
  OperationsService,
  type CreateInvitationResponse,
  type CreateResetLinkResponse,
} from '../../gen/parley/v1/on_demand_pb';
import { dateOf } from '../common/cluster_reader';
import { inLatinLetters, isGlob } from '../common/names';
import { toOutcome, toEmptyOutcome } from '../common/outcomes';
import type { Admin, NewLink } from '../contract/accounts';
import { accountRef, keyOf, kRegistrations, linkOf } from './access';
import { describeAuditEntry } from './audit_log_text';
import { clusterHealthOf } from './cluster_health';
import { erasureAdminMethods } from './erasure_admin';
import { loginAdminMethods } from './login_admin';

const kPageSize = 50;
const kMaxGlobChars = 64;
const kAccountStatuses = {
  member: api.Standing.MEMBER,
  admin: api.Standing.ADMIN,
  disabled: api.Standing.DISABLED,
};
const accounts = api.AccountService.method;
const admins = AdminService.method;

const newLinkOf = ({ link, code }: CreateInvitationResponse | CreateResetLinkResponse): NewLink => ({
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

// The methods that read and change the settings of the whole chat.
function settingsMethods(caller: FailoverCaller, chatName: Signal<string>) {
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
    setFileLimits: (limits) =>
      toEmptyOutcome(caller.write(admins.setFileLimits, (requestId) => ({ ...limits, requestId }))),
  } satisfies Partial<Admin>;
}

export function createAdmin(caller: FailoverCaller, chatName: Signal<string>): Admin {
  return {
    ...settingsMethods(caller, chatName),
    ...loginAdminMethods(caller),
    ...erasureAdminMethods(caller),
    // Creating a link is a write, but like a login it has no request id. It therefore goes through
    // `caller.read`, which retries without one. A retry can create an extra link. That link is harmless,
    // because nobody has seen the secret code that is needed to use it.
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
          items: response.people.flatMap(({ account, standing, bot, hasSecondFactor, ssoSubject }) =>
            account
              ? {
                  name: account.name,
                  id: account.id,
                  bot,
                  hasSecondFactor,
                  ssoSubject,
                  status: keyOf(kAccountStatuses, standing) ?? 'member',
                }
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
    // The node waits up to 2 seconds for a silent peer, so the first attempt gets more time than usual.
    health: () =>
      toOutcome(caller.read(OperationsService.method.getHealth, {}, { attempt_ms: 5_000 }), clusterHealthOf),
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
