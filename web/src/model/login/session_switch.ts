// Switches the browser to the session that a login has opened.
import { FailoverCaller, pause } from '../../api/failover_caller';
import { AccountService } from '../../gen/parley/v1/api_pb';
import type { NewSession } from '../../gen/parley/v1/on_demand_pb';
import { kLogOutTimeout_ms, type SessionManager } from '../accounts/login_session';
import type { Platform } from '../browser/platform';
import { toFailure } from '../common/outcomes';

// The delay between storing a new token in localStorage and ending the old session. It gives the other tabs
// time to see the new token. The delay is fixed, because browsers do not report when a write has reached the
// other tabs. accounts/login_session.ts describes what happens if a tab sees the new token too late.
const kStorageDelay_ms = 500;

export interface LoginContext {
  readonly caller: FailoverCaller;
  readonly sessions: SessionManager;
  readonly platform: Pick<Platform, 'origin' | 'keyValue'>;
}

// Returns a caller that is independent of the browser's session, and sends `token` instead, or no token.
export function separateCaller({ caller }: LoginContext, token?: string): FailoverCaller {
  const separate = new FailoverCaller(
    caller.nodes,
    (origin) => caller.transportOf(origin),
    caller.requestIds,
  );
  separate.isOnline = caller.isOnline;
  separate.token = token;
  return separate;
}

export function currentAccount({ sessions }: LoginContext) {
  const session = sessions.session.peek();
  return session.kind === 'signed_in' ? session : undefined;
}

// Ends a session whose token the browser does not keep. If the call fails, that session expires unused.
export async function discardSession(context: LoginContext, token: string): Promise<void> {
  await separateCaller(context, token)
    .write(AccountService.method.logOut, (requestId) => ({ requestId }), { timeout_ms: kLogOutTimeout_ms })
    .catch(toFailure);
}

// Switches all tabs to `session`, and then logs out of the previous session.
export async function switchSession(
  context: LoginContext,
  session: Pick<NewSession, 'account' | 'token'> | undefined,
): Promise<void> {
  if (!session) return;
  const previous = context.caller.token;
  context.sessions.begin(session.account, session.token);
  if (previous === undefined || previous === session.token) return;
  await pause(kStorageDelay_ms);
  await discardSession(context, previous);
}
