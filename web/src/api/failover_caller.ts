// Calls a method of the API at whichever node responds. Each attempt has its own timeout. After a failure the
// next node is tried, with a growing pause once every node has been tried or a node has responded with an
// error. A read can be repeated at any node. A write that has a request id is repeated with the same id, with
// one exception. A request id contains a timestamp, so the cluster may refuse the id if this machine's clock
// is wrong. The write may then get a new id (see write_progress.ts). A write that is not safe to repeat gets
// a single attempt (see writeOnce()).
import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { create } from '@bufbuild/protobuf';
import { Code, type Transport } from '@connectrpc/connect';

import { ClusterService } from '../gen/parley/v1/api_pb';
import type { AttemptError, CallErrorKind } from './errors';
import {
  CallError,
  isLeaderless,
  isRefused,
  isSessionEnd,
  isRetryable,
  serverTime_ms,
  toAttemptError,
} from './errors';
import type { Nodes } from './nodes';
import type { RequestIds } from './request_ids';
import { WriteProgress } from './write_progress';

const kFirstAttemptTimeout_ms = 2_500; // Doubles with each attempt.
export const kCallTimeout_ms = 10_000;
const kProbeTimeout_ms = 2_000;
const kFirstPause_ms = 50;
const kMaxPause_ms = 1_000;

export interface CallOptions {
  readonly timeout_ms?: number;
  readonly attempt_ms?: number; // The timeout of the first attempt.
  readonly signal?: AbortSignal;
  // The token of the session that the call belongs to. The default is the session in which the call starts.
  readonly token?: string | undefined;
}

// The error of a call whose session has ended. Such a call fails instead of retrying, so that no attempt is
// sent with the token of a later session.
const kSessionEnded: AttemptError = { code: Code.Canceled, message: 'Your session has ended.' };
const sessionEndedError = (kind: CallErrorKind): CallError =>
  new CallError(kind, 'SIGNED_OUT', kSessionEnded.message, kSessionEnded);

const kNoNodeReachable: AttemptError = { code: Code.Unavailable, message: "Can't reach the server." };

export type Attempt<T> =
  | { readonly ok: true; readonly value: T; readonly node: string }
  | { readonly ok: false; readonly error: AttemptError; readonly node: string };

export function pause(duration_ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, duration_ms);
    if (signal?.aborted) done();
    else signal?.addEventListener('abort', done);
  });
}

// Tracks the attempts of one call, and chooses the next node and the pause before trying it. There is no
// pause until every node has been tried or a node has responded with an error.
class AttemptTracker {
  readonly tried = new Set<string>();
  attemptCount = 0;
  responseCount = 0;

  next(nodes: Nodes, found: string | undefined): string {
    if (this.tried.size >= nodes.count) this.tried.clear();
    const node = found ?? nodes.pick(this.tried);
    this.tried.add(node);
    this.attemptCount += 1;
    return node;
  }

  pause_ms(nodes: Nodes, error: AttemptError): number {
    const rounds = Math.floor(this.attemptCount / nodes.count);
    let pause = 0;
    if (this.responseCount > 0 || rounds > 0) {
      const doublings = Math.min(Math.max(this.responseCount - 1, rounds - 1, 0), 5);
      pause = Math.min(kFirstPause_ms * 2 ** doublings, kMaxPause_ms) * (0.75 + Math.random() / 2);
    }
    return Math.max(pause, error.info?.retryAfterMs ?? 0);
  }
}

export class FailoverCaller {
  // Called when a node reports that a session has ended. The user may have logged in again since the attempt
  // started. The callback therefore receives the rejected token, and can check whether that token is still in
  // use.
  onSessionEnd: (token: string | undefined) => void = () => undefined;
  // Whether the browser reports a network connection. A call tries the nodes even if this returns false,
  // because nodes on this machine are reachable without a network.
  isOnline: () => boolean = () => true;
  // Called when a node did not respond or is shutting down.
  onNodeFailed: (node: string) => void = () => undefined;
  // Called when a call has tried every node and none has responded.
  onNoResponse: () => void = () => undefined;
  token: string | undefined;

  constructor(
    readonly nodes: Nodes,
    private readonly transport: (origin: string) => Transport,
    readonly requestIds: RequestIds,
  ) {}

  transportOf(origin: string): Transport {
    return this.transport(origin);
  }

  headers(): Headers {
    const headers = new Headers();
    if (this.token !== undefined) headers.set('authorization', `Bearer ${this.token}`);
    return headers;
  }

  async read<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: CallOptions = {},
  ): Promise<MessageShape<O>> {
    const deadline = Date.now() + (options.timeout_ms ?? kCallTimeout_ms);
    const tracker = new AttemptTracker();
    const token = this.#tokenOf(options);
    let leaderless: AttemptError | undefined;
    for (;;) {
      if (this.token !== token) throw sessionEndedError('unavailable');
      const attempt = await this.#attempt(method, request, tracker, deadline, options);
      if (attempt.ok) return attempt.value;
      const { error } = attempt;
      if (!isRetryable(error)) throw new CallError('refused', error.info?.reason ?? '', error.message, error);
      // Give up once a node has reported NO_LEADER and there have been as many attempts as nodes. A node
      // waits for a leader before it reports that error, so further retries would not help.
      if (isLeaderless(error)) leaderless = error;
      if (leaderless && tracker.attemptCount >= this.nodes.count)
        throw new CallError('unavailable', 'NO_LEADER', leaderless.message, leaderless);
      if (!(await this.#waitBeforeRetry(tracker, error, deadline, options.signal))) {
        throw new CallError(
          'unavailable',
          error.info?.reason ?? 'UNAVAILABLE',
          error.info ? error.message : kNoNodeReachable.message,
          error,
        );
      }
    }
  }

  // Makes a write, and retries it after failures. The callback `request` receives a request id, and returns
  // the message to send.
  //
  // If the node that would get the first attempt has not responded recently, the method first looks for a
  // live node, because the outcome of a write sent to a dead node would be unknown.
  //
  // If a node reports NO_LEADER and no attempt can have taken effect, the method looks for another node that
  // accepts writes. If there is none, the method reports the write as refused at once.
  async write<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: (requestId: string) => MessageInitShape<I>,
    options: CallOptions = {},
  ): Promise<MessageShape<O>> {
    const deadline = Date.now() + (options.timeout_ms ?? kCallTimeout_ms);
    const tracker = new AttemptTracker();
    const progress = new WriteProgress();
    const token = this.#tokenOf(options);
    const leaderless = new Set<string>();
    let requestId = this.requestIds.make();
    // Do not probe for a live node while nobody is logged in. The probe needs a session, so it would be
    // rejected, and browsers log the rejection to the console.
    const mayBeDead = token !== undefined && token === this.token && !this.nodes.hasRespondedRecently;
    let found = mayBeDead ? await this.#findLiveNode(leaderless) : undefined;
    if (found === null)
      throw new CallError('refused', 'UNAVAILABLE', kNoNodeReachable.message, kNoNodeReachable);
    for (;;) {
      if (this.token !== token) throw sessionEndedError(progress.isUnknown ? 'unknown' : 'refused');
      const attempt = await this.#attempt(method, request(requestId), tracker, deadline, options, found);
      if (attempt.ok) return attempt.value;
      found = undefined;
      const { error, node } = attempt;
      const next = progress.onError(error);
      if (next === 'again_with_new_id') requestId = this.requestIds.make();
      if (isLeaderless(error) && !progress.isUnknown) {
        found = await this.#findLiveNode(leaderless.add(node));
        if (found !== null) continue;
      }
      if (
        found === null ||
        next === 'stop' ||
        !(await this.#waitBeforeRetry(tracker, error, deadline, options.signal))
      ) {
        const kind = progress.isUnknown ? 'unknown' : 'refused';
        throw new CallError(
          kind,
          error.info?.reason ?? 'UNAVAILABLE',
          error.info ? error.message : kNoNodeReachable.message,
          error,
        );
      }
    }
  }

  // Makes a single attempt at a write that has no request id, and so is not safe to retry. To find a working
  // node for that attempt, the method first calls `probe`, which must be a read that needs a leader and takes
  // an empty request.
  async writeOnce<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    probe: DescMethodUnary,
  ): Promise<MessageShape<O>> {
    const { token } = this;
    await this.read(probe, {});
    if (this.token !== token) throw sessionEndedError('refused');
    const attempt = await this.callOnce(method, request, this.nodes.pick(), kCallTimeout_ms);
    if (attempt.ok) return attempt.value;
    const { error } = attempt;
    const kind = isRefused(error) ? 'refused' : 'unknown';
    throw new CallError(kind, error.info?.reason ?? 'UNAVAILABLE', error.message, error);
  }

  // Probes the nodes in parallel, and returns the first that responds, or null. Skips the nodes in
  // `leaderless`, which have reported NO_LEADER. If that set is not empty, the caller needs a node that has a
  // leader, so the method also skips any node that reports that it cannot accept writes.
  async #findLiveNode(leaderless: ReadonlySet<string>): Promise<string | null> {
    const found = new AbortController();
    const probes = this.nodes
      .origins()
      .filter((node) => !leaderless.has(node))
      .map(async (node) => {
        const result = await this.callOnce(
          ClusterService.method.getStatus,
          {},
          node,
          kProbeTimeout_ms,
          found.signal,
        );
        // An error, such as an ended session, still proves that the node is up.
        const isUsable = result.ok
          ? leaderless.size === 0 || result.value.writable
          : result.error.info !== undefined && !isShuttingDown(result.error);
        if (!isUsable) throw new Error('the node is not usable');
        return node;
      });
    const node = await Promise.any(probes).catch(() => null);
    found.abort();
    return node;
  }

  // Makes a single attempt at `node`, without retrying. A success, or a sign that the node is down, is
  // recorded in `nodes`.
  async callOnce<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    node: string,
    attemptTimeout_ms: number,
    signal?: AbortSignal,
  ): Promise<Attempt<MessageShape<O>>> {
    const { token } = this;
    try {
      const message = create(method.input, request);
      const response = await this.transport(node).unary(
        method,
        signal,
        attemptTimeout_ms,
        this.headers(),
        message,
      );
      this.nodes.succeeded(node);
      return { ok: true, value: response.message, node };
    } catch (cause) {
      const error = toAttemptError(cause);
      const time = serverTime_ms(error);
      if (time !== undefined) this.requestIds.setServerTime(time);
      if (error.info ? isShuttingDown(error) : !signal?.aborted) {
        this.nodes.failed(node);
        this.onNodeFailed(node);
      }
      if (isSessionEnd(error)) this.onSessionEnd(token);
      return { ok: false, error, node };
    }
  }

  #tokenOf(options: CallOptions): string | undefined {
    return 'token' in options ? options.token : this.token;
  }

  async #attempt<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    tracker: AttemptTracker,
    deadline: number,
    { signal, attempt_ms = kFirstAttemptTimeout_ms }: CallOptions,
    found?: string,
  ): Promise<Attempt<MessageShape<O>>> {
    const attemptTimeout_ms = attempt_ms * 2 ** Math.min(tracker.attemptCount, 5);
    const node = tracker.next(this.nodes, found);
    const attempt = await this.callOnce(
      method,
      request,
      node,
      Math.max(1, Math.min(attemptTimeout_ms, deadline - Date.now())),
      signal,
    );
    if (!attempt.ok && attempt.error.info) tracker.responseCount += 1;
    return attempt;
  }

  async #waitBeforeRetry(
    tracker: AttemptTracker,
    error: AttemptError,
    deadline: number,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const pause_ms = tracker.pause_ms(this.nodes, error);
    if (tracker.responseCount === 0 && tracker.attemptCount >= this.nodes.count) this.onNoResponse();
    if (!this.isOnline() && tracker.attemptCount >= this.nodes.count) return false;
    if (signal?.aborted || Date.now() + pause_ms >= deadline) return false;
    await pause(pause_ms, signal);
    return !signal?.aborted;
  }
}

// Whether the node responded only to report that it is shutting down.
function isShuttingDown(error: AttemptError): boolean {
  return error.code === Code.Unavailable && error.info?.reason === 'SHUTTING_DOWN';
}
