// Implements the `Logins` interface. Most login calls have no request id but are safe to repeat, so they go
// through `caller.read()`, which retries a call at another node.
import type { MessageInitShape } from '@bufbuild/protobuf';

import { CallError } from '../../api/errors';
import type { FailoverCaller } from '../../api/failover_caller';
import { AccountService } from '../../gen/parley/v1/api_pb';
import {
  LoginService,
  type CompleteLoginRequestSchema,
  type PasskeyRegistrationSchema,
} from '../../gen/parley/v1/on_demand_pb';
import { dateOf } from '../common/cluster_reader';
import { toEmptyOutcome, toFailure, toOutcome } from '../common/outcomes';
import type { Outcome } from '../contract/common';
import type { Enrollment, Logins, PendingLogin } from '../contract/logins';
import { createPasskey, passkeyProblem, signWithPasskey } from './passkeys';
import { currentAccount, separateCaller, switchSession, type LoginContext } from './session_switch';
import { SingleSignOn } from './single_sign_on';

const methods = LoginService.method;

type FactorProof =
  { code: string } | { passkey: MessageInitShape<typeof PasskeyRegistrationSchema>; label: string };

// Each attempt of this call replaces the account's recovery codes with new ones, so the call is never
// retried. A delayed first attempt could commit after the retry, and invalidate the codes that the retry has
// returned.
export async function createRecoveryCodes(caller: FailoverCaller): Promise<Outcome<readonly string[]>> {
  try {
    const { recoveryCodes } = await caller.writeOnce(
      methods.createRecoveryCodes,
      {},
      methods.getLoginMethods,
    );
    return { ok: true, value: recoveryCodes };
  } catch (error) {
    if (!(error instanceof CallError) || error.kind !== 'unknown') return toFailure(error);
    const message =
      "The server didn't confirm this, so your old recovery codes may no longer work. Create new ones.";
    return { ok: false, unknown: true, reason: error.reason, message };
  }
}

function beginEnrollment(context: LoginContext, pending?: PendingLogin): Promise<Outcome<Enrollment>> {
  const caller = pending ? separateCaller(context) : context.caller;
  const ticket = pending?.ticket ?? '';
  const name = (pending ?? currentAccount(context))?.name ?? '';
  return toOutcome(caller.read(methods.beginEnrollment, { ticket }), (begun): Enrollment => {
    const add = (proof: FactorProof) =>
      toOutcome(
        caller.read(methods.addSecondFactor, { ...proof, ticket, enrollment: begun.enrollment }),
        ({ recoveryCodes, session }) => ({ recoveryCodes, finish: () => switchSession(context, session) }),
      );
    return {
      totpSecret: begun.totpSecret,
      totpUri: begun.totpUri,
      addApp: (code) => add({ code }),
      async addPasskey(label) {
        const created = await createPasskey(begun, name);
        return created.ok ? add({ passkey: created.value, label }) : created;
      },
    };
  });
}

async function logInAgain(context: LoginContext, password: string): Promise<PendingLogin | undefined> {
  const name = currentAccount(context)?.name ?? '';
  const response = await separateCaller(context).read(AccountService.method.logIn, {
    name,
    password,
    supportsSecondFactor: true,
  });
  if (response.pending) return { ...response.pending, name };
  await switchSession(context, response);
  return undefined;
}

export function createLogins(context: LoginContext): Logins {
  const { caller } = context;
  const sso = new SingleSignOn(context);
  const complete = (request: MessageInitShape<typeof CompleteLoginRequestSchema>) =>
    toEmptyOutcome(
      separateCaller(context)
        .read(methods.completeLogin, request)
        .then(({ session }) => switchSession(context, session)),
    );
  return {
    methods: () =>
      toOutcome(caller.read(methods.getLoginMethods, {}), (response) => ({
        ...response,
        factors: response.factors.map((factor) => ({ ...factor, createdAt: dateOf(factor.createdAt) })),
      })),
    passkeyProblem,
    logInAgain: (password) => toOutcome(logInAgain(context, password), (pending) => pending),
    completeWithCode: ({ ticket }, code) => complete({ ticket, code }),
    async completeWithPasskey(pending) {
      const signed = await signWithPasskey(pending);
      return signed.ok ? complete({ ticket: pending.ticket, passkey: signed.value }) : signed;
    },
    beginEnrollment: (pending) => beginEnrollment(context, pending),
    removeFactor: (factorId) =>
      toEmptyOutcome(caller.write(methods.removeSecondFactor, (requestId) => ({ factorId, requestId }))),
    createRecoveryCodes: () => createRecoveryCodes(caller),
    redirectUri: sso.redirectUri,
    beginSso: (request) => sso.begin(request),
    finishSso: (query) => sso.finish(query),
    unlinkSso: () => toEmptyOutcome(caller.write(methods.setSsoIdentity, (requestId) => ({ requestId }))),
    approveDevice: (userCode) =>
      toEmptyOutcome(caller.write(methods.approveDeviceLogin, (requestId) => ({ userCode, requestId }))),
  };
}
