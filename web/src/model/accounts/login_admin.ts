// The methods of `Admin` for the login policy, single sign-on and other people's second factors.
import type { CallOptions, FailoverCaller } from '../../api/failover_caller';
import { LoginService } from '../../gen/parley/v1/on_demand_pb';
import { toEmptyOutcome, toOutcome } from '../common/outcomes';
import type { Admin } from '../contract/accounts';
import { accountRef } from './access';

// The timeouts of a call for which the node contacts the single sign-on provider. To finish a login, the node
// sends the provider an OAuth authorization code, which the provider accepts only once. A retry would be
// refused if the first attempt had already used that code, so the first attempt gets most of the time.
export const kProviderTimeouts: CallOptions = { attempt_ms: 25_000, timeout_ms: 30_000 };

const methods = LoginService.method;

export function loginAdminMethods(caller: FailoverCaller) {
  return {
    loginSettings: () => toOutcome(caller.read(methods.getLoginSettings, {}), (settings) => settings),
    setLoginPolicy: (change) =>
      toEmptyOutcome(caller.write(methods.setLoginPolicy, (requestId) => ({ ...change, requestId }))),
    setSsoProvider: (provider, clientSecret) =>
      toEmptyOutcome(
        caller.write(
          methods.setSsoProvider,
          (requestId) => ({ provider, clientSecret, requestId }),
          kProviderTimeouts,
        ),
      ),
    setSsoIdentity: (person, subject) =>
      toEmptyOutcome(
        caller.write(methods.setSsoIdentity, (requestId) => ({ ...accountRef(person), subject, requestId })),
      ),
    resetSecondFactors: (person) =>
      toEmptyOutcome(
        caller.write(methods.resetSecondFactors, (requestId) => ({ ...accountRef(person), requestId })),
      ),
  } satisfies Partial<Admin>;
}
