// Logs in and out, and tracks the current session. All tabs of one browser share one session per web app
// address. The session's token is valid at every node. It is stored in localStorage. A URL contains the token
// only in encrypted form, as a download ticket.
//
// A write to localStorage reaches the other tabs after a delay, which allows this race:
// 1. Tab B logs in again, stores the new token, and ends the old session.
// 2. A node rejects the old token in tab A, before A sees the new token.
// 3. A logs out, and overwrites the new token with a `RejectedSession` that identifies the old token.
// 4. B sees that the rejected token is its previous one, and stores the new token again.
// A then switches to the new token, so A is logged out only for a moment. To make the race rare,
// switchSession() waits before it ends the old session.
import { signal, type ReadonlySignal } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import { CallError } from '../../api/errors';
import { AccountService, type Account } from '../../gen/parley/v1/api_pb';
import { readJson, type KeyValueStore } from '../browser/platform';
import { done, toFailure } from '../common/outcomes';
import type { Session } from '../contract/accounts';
import type { Outcome } from '../contract/common';
import type { PendingLogin } from '../contract/logins';

export const kLogOutTimeout_ms = 4_000;
const kSessionKey = 'parley.session';

interface StoredSession {
  readonly token: string;
  readonly name: string;
  readonly id: string;
}

// What localStorage holds instead of a `StoredSession` after a node has rejected the session.
interface RejectedSession {
  readonly rejectedTokenSuffix: string;
}

// A token consists of a secret followed by an authentication tag. The suffix is part of the tag, so it identifies
// the token without revealing the secret.
const tokenSuffix = (token: string): string => token.slice(-8);

export const accountIdOf = (session: Session): bigint | undefined =>
  session.kind === 'signed_in' ? session.id : undefined;

export class SessionManager {
  readonly #current = signal<Session>({ kind: 'loading' });
  readonly #stop: () => void;
  readonly #keyValue: KeyValueStore;
  readonly #caller: FailoverCaller;
  readonly #forget: (account: string, scope: 'read' | 'everything') => Promise<void>;
  #previousToken: string | undefined; // The token that this tab used before the current one.
  #rejectedToken: string | undefined; // The most recent token that a node has rejected.

  constructor(
    keyValue: KeyValueStore,
    caller: FailoverCaller,
    // Deletes an account's data from this browser. `scope` selects the data:
    // - 'read', after a logout: the cached data, the reply targets, the edits in progress and the unsent
    //   messages that have files.
    // - 'everything', after the account was deleted: all of the above, the drafts and the whole outbox.
    forget: (account: string, scope: 'read' | 'everything') => Promise<void>,
  ) {
    this.#keyValue = keyValue;
    this.#caller = caller;
    this.#forget = forget;
    caller.onSessionEnd = (token) => {
      if (token === caller.token) this.endRejectedSession();
    };
    this.#stop = keyValue.onChange((name) => {
      if (name === kSessionKey) this.loadStoredSession();
    });
  }

  get session(): ReadonlySignal<Session> {
    return this.#current;
  }

  // Switches to the session in localStorage. Called at startup, and when another tab logs in or out.
  loadStoredSession(): void {
    const stored = this.#stored();
    const now = this.#current.peek();
    const { token } = this.#caller;
    if (stored) this.#signIn(stored);
    else if (now.kind === 'signed_in' && token !== undefined && this.#isPreviousTokenRejected())
      this.begin(now, token);
    else if (now.kind !== 'signed_out') this.#signOut();
  }

  // Records the current name of the account that is logged in. An admin can change that name.
  setName(name: string): void {
    const stored = this.#stored();
    if (stored && stored.token === this.#caller.token)
      this.begin({ name, id: BigInt(stored.id) }, stored.token);
  }

  close(): void {
    this.#stop();
  }

  // Ends the current session in this browser, because a node has rejected its token.
  endRejectedSession(): void {
    const { token } = this.#caller;
    if (token === undefined) return;
    this.#rejectedToken = token;
    this.#end('Your session has ended. Please log in again.', token, {
      rejectedTokenSuffix: tokenSuffix(token),
    });
  }

  async register(name: string, password: string, invitation: string): Promise<Outcome> {
    try {
      const response = await this.#caller.write(AccountService.method.createAccount, (requestId) => ({
        name,
        password,
        invitation,
        requestId,
      }));
      this.begin(response.account, response.token);
      return done;
    } catch (error) {
      return toFailure(error);
    }
  }

  // Logs in with a password, or returns a pending login if a second factor is needed. A login has no request
  // id, so it is retried like a read. A retry may open an extra session, which is harmless.
  async logIn(name: string, password: string): Promise<Outcome<PendingLogin | undefined>> {
    try {
      const response = await this.#caller.read(AccountService.method.logIn, {
        name,
        password,
        supportsSecondFactor: true,
      });
      if (response.pending) return { ok: true, value: { ...response.pending, name } };
      this.begin(response.account, response.token);
      return done;
    } catch (error) {
      return toFailure(error);
    }
  }

  // Ends the session at the cluster. The browser forgets the session even if the call fails.
  async logOut(): Promise<Outcome> {
    let outcome = done;
    const { token } = this.#caller;
    const account = this.#account();
    try {
      await this.#caller.write(AccountService.method.logOut, (requestId) => ({ requestId }), {
        timeout_ms: kLogOutTimeout_ms,
      });
    } catch (error) {
      // The logout has reached its goal if a node has reported that the session has ended. That report may have come
      // in response to an earlier attempt or to another call, in which case `error` has a different reason.
      const hasEnded =
        error instanceof CallError &&
        (error.reason === 'SESSION_ENDED' || (token !== undefined && token === this.#rejectedToken));
      if (!hasEnded) outcome = toFailure(error);
    }
    const notice = outcome.ok
      ? undefined
      : "You're logged out in this browser, but the server didn't confirm it. The session will expire within 30 days.";
    this.#end(notice, token);
    if (account !== undefined) await this.#forget(account, 'read');
    return outcome;
  }

  async changePassword(password: string, newPassword: string): Promise<Outcome> {
    try {
      await this.#caller.write(AccountService.method.changePassword, (requestId) => ({
        password,
        newPassword,
        requestId,
      }));
      return done;
    } catch (error) {
      return toFailure(error);
    }
  }

  async deleteAccount(password: string): Promise<Outcome> {
    const { token } = this.#caller;
    const account = this.#account();
    try {
      await this.#caller.write(AccountService.method.deleteAccount, (requestId) => ({ password, requestId }));
    } catch (error) {
      return toFailure(error);
    }
    this.#end('Your account has been deleted.', token);
    if (account !== undefined) await this.#forget(account, 'everything');
    return done;
  }

  // Switches all tabs to a session that a login has opened.
  begin(account: Pick<Account, 'name' | 'id'> | undefined, token: string): void {
    if (!account) throw new Error('the response has no account');
    const stored: StoredSession = { token, name: account.name, id: account.id.toString() };
    this.#keyValue.set(kSessionKey, JSON.stringify(stored));
    this.#signIn(stored);
  }

  // Ends the session of `token` in this browser. If another tab has logged in again meanwhile, switches to
  // that session.
  #end(notice: string | undefined, token: string | undefined, rejected?: RejectedSession): void {
    const stored = this.#stored();
    if (stored && stored.token !== token) {
      this.#signIn(stored);
      return;
    }
    this.#keyValue.set(kSessionKey, rejected ? JSON.stringify(rejected) : null);
    this.#signOut(notice);
  }

  // Whether localStorage holds a `RejectedSession` for this tab's previous token.
  #isPreviousTokenRejected(): boolean {
    const { rejectedTokenSuffix } = readJson<Partial<RejectedSession>>(this.#keyValue, kSessionKey, {});
    return this.#previousToken !== undefined && rejectedTokenSuffix === tokenSuffix(this.#previousToken);
  }

  #signIn({ token, name, id }: StoredSession): void {
    const now = this.#current.peek();
    const isUnchanged = now.kind === 'signed_in' && now.name === name && this.#caller.token === token;
    if (token !== this.#caller.token) this.#previousToken = this.#caller.token;
    this.#caller.token = token;
    if (!isUnchanged) this.#current.value = { kind: 'signed_in', name, id: BigInt(id) };
  }

  #signOut(notice?: string): void {
    this.#caller.token = undefined;
    this.#current.value = { kind: 'signed_out', ...(notice === undefined ? {} : { notice }) };
  }

  // Returns the id of the account that is logged in.
  #account(): string | undefined {
    return accountIdOf(this.#current.peek())?.toString();
  }

  #stored(): StoredSession | undefined {
    const { token, name, id } = readJson<Partial<StoredSession>>(this.#keyValue, kSessionKey, {});
    return token !== undefined && name !== undefined && id !== undefined ? { token, name, id } : undefined;
  }
}
