// Logs in and out, and tracks the current session. All tabs of one browser share one session per web app
// address. The token is valid at every node. It is stored in localStorage and never appears in a URL.
import { signal, type ReadonlySignal } from '@preact/signals';

import { AccountService, type Account } from '../../gen/parley/v1/api_pb';
import type { Caller } from '../../api/caller';
import { CallError } from '../../api/errors';
import type { Session } from '../contract/accounts';
import type { Outcome } from '../contract/common';
import type { KeyValue } from '../browser/platform';
import { done, failure } from '../common/outcomes';

const kLogOut_ms = 4_000;
const kName = 'parley.session';

interface Kept {
  readonly token: string;
  readonly name: string;
  readonly id: string;
}

export class SessionKeeper {
  private readonly current = signal<Session>({ kind: 'loading' });
  private readonly stop: () => void;

  constructor(
    private readonly keyValue: KeyValue,
    private readonly caller: Caller,
    // Deletes an account's data from this browser. 'read' deletes the cached data and the unsent files.
    // 'everything' is for a deleted account, and also deletes the drafts and the whole outbox.
    private readonly forget: (account: string, what: 'read' | 'everything') => Promise<void>,
  ) {
    caller.onSessionEnd = (token) => {
      if (token !== undefined && token === caller.token) this.end('Your session has ended. Please log in again.');
    };
    this.stop = keyValue.onChange((name) => { if (name === kName) this.adopt(); });
  }

  get session(): ReadonlySignal<Session> {
    return this.current;
  }

  // Switches to the session in localStorage. Called at startup, and when another tab logs in or out.
  adopt(): void {
    const kept = this.kept();
    if (kept) this.signIn(kept);
    else if (this.current.peek().kind !== 'signed_out') this.signOut();
  }

  close(): void {
    this.stop();
  }

  // Ends the session of `token` in this browser. If another tab has logged in again meanwhile, switches to
  // that session.
  end(why: string | undefined, token = this.caller.token): void {
    const kept = this.kept();
    if (kept && kept.token !== token) {
      this.signIn(kept);
      return;
    }
    this.keyValue.set(kName, null);
    this.signOut(why);
  }

  async register(name: string, password: string, invitation: string): Promise<Outcome> {
    try {
      const answer = await this.caller.write(AccountService.method.createAccount, (requestId) => ({ name, password, invitation, requestId }));
      this.begin(answer.account, answer.token);
      return done;
    } catch (error) {
      return failure(error);
    }
  }

  // A login has no request id, so it is retried like a read. A retry may open an extra session, which is
  // harmless.
  async logIn(name: string, password: string): Promise<Outcome> {
    try {
      const answer = await this.caller.read(AccountService.method.logIn, { name, password });
      this.begin(answer.account, answer.token);
      return done;
    } catch (error) {
      return failure(error);
    }
  }

  // The browser forgets the session even if the call fails.
  async logOut(): Promise<Outcome> {
    let outcome: Outcome = done;
    const { token } = this.caller;
    const account = this.account();
    try {
      await this.caller.write(AccountService.method.logOut, (requestId) => ({ requestId }), { timeout_ms: kLogOut_ms });
    } catch (error) {
      if (!(error instanceof CallError) || error.reason !== 'SESSION_ENDED') outcome = failure(error);
    }
    const why = outcome.ok ? undefined : "You're logged out in this browser, but the server didn't confirm it. The session will expire within 30 days.";
    this.end(why, token);
    if (account !== undefined) await this.forget(account, 'read');
    return outcome;
  }

  async changePassword(password: string, newPassword: string): Promise<Outcome> {
    try {
      await this.caller.write(AccountService.method.changePassword, (requestId) => ({ password, newPassword, requestId }));
      return done;
    } catch (error) {
      return failure(error);
    }
  }

  async deleteAccount(password: string): Promise<Outcome> {
    const { token } = this.caller;
    const account = this.account();
    try {
      await this.caller.write(AccountService.method.deleteAccount, (requestId) => ({ password, requestId }));
    } catch (error) {
      return failure(error);
    }
    this.end('Your account has been deleted.', token);
    if (account !== undefined) await this.forget(account, 'everything');
    return done;
  }

  private begin(account: Account | undefined, token: string): void {
    if (!account) throw new Error('the response has no account');
    const kept: Kept = { token, name: account.name, id: account.id.toString() };
    this.keyValue.set(kName, JSON.stringify(kept));
    this.signIn(kept);
  }

  private signIn(kept: Kept): void {
    this.caller.token = kept.token;
    const now = this.current.peek();
    const id = BigInt(kept.id);
    if (now.kind !== 'signed_in' || now.id !== id) this.current.value = { kind: 'signed_in', name: kept.name, id };
  }

  private signOut(why?: string): void {
    this.caller.token = undefined;
    this.current.value = { kind: 'signed_out', ...(why === undefined ? {} : { why }) };
  }

  // Returns the id of the account that is logged in.
  private account(): string | undefined {
    const now = this.current.peek();
    return now.kind === 'signed_in' ? now.id.toString() : undefined;
  }

  private kept(): Kept | undefined {
    try {
      const kept = JSON.parse(this.keyValue.get(kName) ?? 'null') as Partial<Kept> | null;
      return kept?.token !== undefined && kept.name !== undefined && kept.id !== undefined ? { token: kept.token, name: kept.name, id: kept.id } : undefined;
    } catch {
      return undefined;
    }
  }
}
