// Tests of registration and admin calls, for cases that are hard to produce with real nodes.
import { create } from '@bufbuild/protobuf';
import { Code, createRouterTransport, type ConnectRouter } from '@connectrpc/connect';
import { signal } from '@preact/signals';
import { expect, test } from 'vitest';

import { FailoverCaller } from '../src/api/failover_caller';
import { Nodes } from '../src/api/nodes';
import { RequestIds } from '../src/api/request_ids';
import { AccountService, Standing } from '../src/gen/parley/v1/api_pb';
import { Action, AuditEntrySchema, LoginService } from '../src/gen/parley/v1/on_demand_pb';
import { createAccess } from '../src/model/accounts/access';
import { describeAuditEntry } from '../src/model/accounts/audit_log_text';
import type { Session } from '../src/model/contract/accounts';
import { createRecoveryCodes } from '../src/model/login/logins';
import { adminOnDemand } from '../src/model/on_demand';
import { parseAccountLink } from '../src/ui/state/routes';
import { refusal } from './fake_cluster';

const unloadedAdmin = () => adminOnDemand(() => Promise.resolve(undefined));
const callerOf = (routes: (router: ConnectRouter) => unknown): FailoverCaller =>
  new FailoverCaller(
    new Nodes('http://127.0.0.1:8081'),
    () => createRouterTransport(routes),
    new RequestIds(),
  );

test('registration is open at a node of an older release', async () => {
  const caller = callerOf((router) =>
    router.rpc(AccountService.method.getRegistration, () => {
      throw refusal(Code.Unimplemented, 'NO_SUCH_METHOD');
    }),
  );
  expect(
    await createAccess(caller, signal<Session>({ kind: 'signed_out' }), unloadedAdmin).registration(),
  ).toBe('open');
});

test('admin rights do not carry over to the next user who logs in', async () => {
  const session = signal<Session>({ kind: 'signed_in', name: 'ann', id: 1n });
  const access = createAccess(
    callerOf((router) => router.rpc(AccountService.method.getAccount, () => ({ standing: Standing.ADMIN }))),
    session,
    unloadedAdmin,
  );
  await access.refreshAdminStatus();
  expect(await access.admin.value?.links()).toMatchObject({ ok: false, reason: 'UNAVAILABLE' });
  session.value = { kind: 'signed_in', name: 'ben', id: 2n };
  expect(access.admin.value).toBeUndefined();
});

test.each([
  { code: Code.ResourceExhausted, reason: 'TOO_MANY_GUESSES' },
  { code: Code.Unauthenticated, reason: 'WRONG_PASSWORD' },
])('a write with an unknown outcome is not retried after $reason', async ({ code, reason }) => {
  let calls = 0;
  const caller = callerOf((router) =>
    router.rpc(AccountService.method.changePassword, () => {
      throw ++calls === 1 ? new TypeError('fetch failed') : refusal(code, reason, { field: 'password' });
    }),
  );
  await expect(
    caller.write(AccountService.method.changePassword, (requestId) => ({ requestId })),
  ).rejects.toMatchObject({ reason });
  expect(calls).toBe(2);
});

test('an unconfirmed replacement of the recovery codes is not retried, and the user is warned', async () => {
  let calls = 0;
  const caller = callerOf((router) => {
    router.rpc(LoginService.method.getLoginMethods, () => ({}));
    router.rpc(LoginService.method.createRecoveryCodes, () => {
      if (++calls === 1) throw new TypeError('fetch failed');
      return { recoveryCodes: ['the first attempt could still replace this code'] };
    });
  });
  const outcome = await createRecoveryCodes(caller);
  expect(outcome.ok ? '' : outcome.message).toContain('old recovery codes may no longer work');
  expect(calls).toBe(1);
});

test('the recovery codes are left alone if no node has a leader, or if another user has logged in', async () => {
  let calls = 0;
  const replaceAfter = (onRead: (caller: FailoverCaller) => void) => {
    const caller: FailoverCaller = callerOf((router) => {
      router.rpc(LoginService.method.getLoginMethods, () => {
        onRead(caller);
        return {};
      });
      router.rpc(LoginService.method.createRecoveryCodes, () => {
        calls += 1;
        return {};
      });
    });
    return createRecoveryCodes(caller);
  };
  const withoutLeader = await replaceAfter(() => {
    throw refusal(Code.Unavailable, 'NO_LEADER');
  });
  const afterLogin = await replaceAfter((caller) => (caller.token = 'another session'));
  expect(withoutLeader).toMatchObject({ ok: false, unknown: false, reason: 'NO_LEADER' });
  expect(afterLogin).toMatchObject({ ok: false, unknown: false, reason: 'SIGNED_OUT' });
  expect(calls).toBe(0);
});

test('every audit log action has a distinct description', () => {
  const actions = Object.values(Action).filter((value) => typeof value !== 'string');
  const sentences = actions.map((action) =>
    describeAuditEntry(create(AuditEntrySchema, { action, subject: 'ben' })),
  );
  expect(new Set(sentences).size).toBe(sentences.length);
  expect(sentences).toContain('The operator made ben an admin.');
});

test("the audit log distinguishes deleting a bot from deleting one's own account", () => {
  const deletion = (actor: string, subject: string): string =>
    describeAuditEntry(create(AuditEntrySchema, { action: Action.DELETED_ACCOUNT, actor, subject }));
  expect([deletion('ann', 'ann'), deletion('ann', 'ci-bot'), deletion('', 'ci-bot')]).toEqual([
    'ann deleted their account.',
    'ann deleted the bot ci-bot.',
    'The operator deleted the bot ci-bot.',
  ]);
});

test("a link's code is parsed without the trailing characters that an email program adds", () => {
  expect(['#/invite/a-B_1).', '#/reset/x%20', '#/invite/', '#/with/invite/1'].map(parseAccountLink)).toEqual([
    { kind: 'invite', code: 'a-B_1' },
    { kind: 'reset', code: 'x' },
    null,
    null,
  ]);
});
