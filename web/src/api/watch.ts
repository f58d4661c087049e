// Watches the account's events at any node that can serve them. If the stream ends or goes silent, it is
// resumed at another node from the last position, so that no event is lost or delivered twice.
import { create } from '@bufbuild/protobuf';
import { Code, createContextValues } from '@connectrpc/connect';

import { MessageService, WatchRequestSchema, type WatchResponse } from '../gen/parley/v1/api_pb';
import { pause, type FailoverCaller } from './failover_caller';
import { isSessionEnd, isRetryable, toAttemptError, type AttemptError } from './errors';

// A stream that is silent for this long counts as failed. Nodes send a heartbeat every 2 s.
const kSilenceTimeout_ms = 6_000;
const kFirstPause_ms = 100;
const kMaxPause_ms = 2_000;
// If a stream has not ended this long after it was aborted, assume that the transport has ignored the abort
// signal.
const kAbortTimeout_ms = 100;
const kOfflinePause_ms = 8_000; // Can be long, because the browser's `online` event ends the pause.

export interface WatchStart {
  position?: bigint; // If absent, the watch starts at the current position.
  clusterId: string;
}

export interface TypingNotice {
  readonly conversationId: bigint;
  readonly threadId: bigint; // Zero outside a thread.
  readonly accountId: bigint;
}

export interface WatchHandler {
  // Called when a stream has started at `node`. onResponse then receives the stream's first heartbeat.
  onConnected(node: string): void;
  // Receives heartbeats, and each event once, in position order. `after` is the position reached before this
  // response.
  onResponse(response: WatchResponse, after: bigint): void;
  onTyping?(notice: TypingNotice): void; // Typing is not in the log, so it has no position.
  // Called when the watch cannot resume from its last position: either the events since then can no longer be
  // replayed, or the node belongs to a different cluster than before. The handler must reload all its data. A
  // new stream has already started at `position`, so there is no gap between the reloaded data and that
  // stream.
  onResync(position: bigint, clusterId: string): void;
  onStreamFailed(node: string, error: AttemptError): void;
  // Called when the watch fails with an error that retrying cannot fix, such as an ended session.
  onEnd(error: AttemptError): void;
}

export class Watch {
  private readonly stopped = new AbortController();
  private stream: AbortController | undefined;
  private backoff: AbortController | undefined;
  private resyncIsDue = false;
  private failures = 0; // How many streams have failed in a row. It determines the pause in #backOff().
  readonly ended: Promise<void>;

  constructor(
    private readonly caller: FailoverCaller,
    private readonly start: WatchStart,
    private readonly handler: WatchHandler,
    private readonly silence_ms = kSilenceTimeout_ms,
  ) {
    this.ended = this.#run();
  }

  get position(): bigint | undefined {
    return this.start.position;
  }

  stop(): void {
    this.stopped.abort();
    this.switchNode();
  }

  // Drops the current stream, or ends the current pause, so that the watch resumes at the next node.
  switchNode(): void {
    this.stream?.abort();
    this.backoff?.abort();
  }

  async #run(): Promise<void> {
    const tried = new Set<string>();
    while (!this.stopped.signal.aborted) {
      const { nodes, token } = this.caller;
      if (tried.size >= nodes.count) tried.clear();
      const node = nodes.pick(tried);
      tried.add(node);
      const failuresBefore = this.failures;
      const streamEnd = await this.#runStream(node);
      if (this.stopped.signal.aborted) return;
      if (streamEnd === 'resync') {
        tried.clear();
        continue;
      }
      if (streamEnd.info && (isSessionEnd(streamEnd) || !isRetryable(streamEnd))) {
        // `token` identifies the session in which this stream started. End the watch only if that session is
        // still the current one. Otherwise open a new stream in the new session. Compare the token again
        // after onEnd(), because the handler may switch to a session that another tab has stored.
        if (this.caller.token === token) this.handler.onEnd(streamEnd);
        if (this.caller.token === token) return;
        tried.clear();
        continue;
      }
      if (failuresBefore > 0 && this.failures === 0) tried.clear();
      this.failures += 1;
      nodes.failed(node);
      this.handler.onStreamFailed(node, streamEnd);
      await this.#backOff(nodes.count);
    }
  }

  // Does not pause until every node has been tried once. After that, the pause grows with each round.
  async #backOff(nodeCount: number): Promise<void> {
    const rounds = Math.floor(this.failures / nodeCount);
    if (rounds === 0) return;
    const maxPause_ms = this.caller.isOnline()
      ? Math.min(kFirstPause_ms * 2 ** (rounds - 1), kMaxPause_ms)
      : kOfflinePause_ms;
    this.backoff = new AbortController();
    await pause(maxPause_ms * (0.5 + Math.random() / 2), this.backoff.signal);
    this.backoff = undefined;
  }

  // Reads one stream until it ends, or until kAbortTimeout_ms after it was aborted. The timeout is needed
  // because some transports ignore the abort signal once the response has started. Without the timeout, a
  // cluster node that hangs would then block the watch forever.
  async #runStream(node: string): Promise<AttemptError | 'resync'> {
    const stream = new AbortController();
    this.stream = stream;
    const abortTimeout = new Promise<AttemptError>((resolve) => {
      stream.signal.addEventListener(
        'abort',
        () => {
          setTimeout(resolve, kAbortTimeout_ms, {
            code: Code.Unavailable,
            message: 'the node stopped sending heartbeats',
          });
        },
        { once: true },
      );
    });
    return Promise.race([this.#read(node, stream), abortTimeout]);
  }

  async #read(node: string, stream: AbortController): Promise<AttemptError | 'resync'> {
    const { nodes } = this.caller;
    let timer = setTimeout(() => stream.abort(), this.silence_ms);
    const request = create(WatchRequestSchema, {
      ...(this.start.position === undefined ? {} : { afterPosition: this.start.position }),
      clusterId: this.start.clusterId,
      allEvents: true,
      lateActivity: true,
      typing: true,
    });
    async function* requests() {
      yield await Promise.resolve(request);
    }
    try {
      const transport = this.caller.transportOf(node);
      const answer = await transport.stream(
        MessageService.method.watch,
        stream.signal,
        undefined,
        this.caller.headers(),
        requests(),
        createContextValues(),
      );
      let isFirst = true;
      for await (const response of answer.message) {
        clearTimeout(timer);
        if (stream.signal.aborted || this.stopped.signal.aborted) break;
        timer = setTimeout(() => stream.abort(), this.silence_ms);
        if (response.event.case === 'resync') {
          delete this.start.position;
          this.resyncIsDue = true;
          stream.abort();
          return 'resync';
        }
        if (response.event.case === 'typing') {
          this.handler.onTyping?.(response.event.value);
          continue;
        }
        if (isFirst) this.#onFirstResponse(node, response);
        isFirst = false;
        nodes.succeeded(node);
        this.#deliver(response);
      }
      return { code: Code.Unavailable, message: 'the stream ended' };
    } catch (error) {
      return toAttemptError(error);
    } finally {
      clearTimeout(timer);
      stream.abort();
    }
  }

  #onFirstResponse(node: string, first: WatchResponse): void {
    this.failures = 0;
    const clusterId = first.event.case === 'heartbeat' ? (first.event.value.asOf?.clusterId ?? '') : '';
    if (clusterId !== '') this.start.clusterId = clusterId;
    this.handler.onConnected(node);
    if (!this.resyncIsDue) return;
    this.resyncIsDue = false;
    this.start.position = first.position;
    this.handler.onResync(first.position, this.start.clusterId);
  }

  #deliver(response: WatchResponse): void {
    const after = this.start.position ?? response.position;
    const isNew = this.start.position === undefined || response.position > after;
    if (!isNew && response.event.case !== 'heartbeat') return;
    if (isNew) this.start.position = response.position;
    this.handler.onResponse(response, after);
  }
}
