// The outbox holds the messages that the user has sent but the cluster has not yet confirmed.
//
// An entry is saved before its first attempt, and is removed when its message is committed or the user
// discards it. The leader tab sends the entries of all tabs, in order and one at a time. A retry uses the
// same request id, unless it is certain that no attempt with that id can take effect. So reloads, lost
// responses and a change of leader tab neither lose, duplicate nor reorder messages.
//
// The order has three exceptions:
// - Later messages do not wait for a message that has failed, although the user may retry it.
// - A message with files is sent once its files are uploaded, and later messages do not wait for it.
// - An entry that could not be saved stays in memory. The tab that holds the entry sends it, possibly before
//   older entries.
import { computed, effect, signal, type ReadonlySignal } from '@preact/signals';
import { toBinary } from '@bufbuild/protobuf';

import { pause, type FailoverCaller } from '../../api/failover_caller';
import { isFinal, isRefused, isSessionEnd, type AttemptError } from '../../api/errors';
import { WriteProgress } from '../../api/write_progress';
import { MessageSchema, MessageService, type Message } from '../../gen/parley/v1/api_pb';
import { withThread } from '../common/message_versions';
import { errorMessage } from '../common/outcomes';
import type { TextChanges } from '../common/text_changes';
import type { TabGroup } from '../connection/leader_tab_election';
import { deleteUnsentFile } from '../files/resumable_upload';
import { ignoreDatabaseError } from '../storage/database';
import {
  isInMemory,
  type Attachment,
  type Change,
  type OutboxEntry,
  type OutboxFile,
  type Store,
} from '../storage/store';
import { awaitsFiles, isStartedElsewhere, isSendable, isThreadOnly, applyStep } from './outbox_states';
import { UploadScheduler } from './upload_scheduler';

const kFirstAttemptTimeout_ms = 2_500;
const kMaxAttemptTimeout_ms = 10_000;
// How long an attempt in flight can still take effect. The value covers one attempt's timeout, the delay of a
// node's response, and the difference between two nodes' clocks.
//
// A request id contains a timestamp. If that timestamp is too far in the future, a node refuses the id and
// reports its own clock. The id becomes valid once the node's clock has caught up enough. If that happens
// within kInFlightWindow_ms, an attempt that is already in flight with the id could still succeed. The outbox
// then retries with the same id, because a new id could duplicate the message.
const kInFlightWindow_ms = 3 * kMaxAttemptTimeout_ms;
const kFirstPause_ms = 100;
const kMaxPause_ms = 2_000;
const kRetryStore_ms = 2_000;

export type EntryExtras = Pick<OutboxEntry, 'roomId' | 'replyTo' | 'threadId' | 'alsoToRoom'>;

export interface OutboxContext {
  readonly store: Store;
  readonly caller: FailoverCaller;
  readonly tabs: TabGroup;
  readonly account: string;
  readonly textChanges: TextChanges;
  // Whether sending is worth trying: the browser is online and the cluster accepts writes.
  readonly mayTry: ReadonlySignal<boolean>;
  // Called with the message when a response confirms that it is committed.
  readonly onCommitted: (message: Message) => void;
  readonly onNoLeader: () => void;
}

export class Outbox {
  readonly entries = signal<readonly OutboxEntry[]>([]);
  // Maps the request id of each send to the key of its outbox entry, so that the message keeps the same key in the
  // message list once it is committed. The sending tab broadcasts each pair to the other tabs before it sends the
  // message. So every tab has the pair before the message arrives, however late that tab reads the stored outbox.
  readonly keys = new Map<string, string>();
  // Maps request ids to files, because the response to a send does not list the message's files.
  readonly files = new Map<string, readonly OutboxFile[]>();
  readonly uploads: UploadScheduler;
  readonly waiting = computed(() => this.entries.value.filter((entry) => entry.state !== 'failed').length);
  // A warning for the user if the browser's storage is failing, or null.
  readonly storageProblem = computed(() => {
    if (this.#unsent.value.some(isInMemory))
      return 'This browser could not save your message. Keep this tab open until the message has been sent.';
    if (this.#unsent.value.length > 0 && this.#context.store.isFailing.value)
      return "Some messages can't be sent because this browser's storage isn't working. Parley keeps trying. Reloading the page may help.";
    return null;
  });
  // The keys of the entries whose messages are committed. Such an entry cannot be deleted while the browser's
  // database is failing. This set keeps it from counting as unsent in the meantime.
  readonly #committedKeys = signal<ReadonlySet<string>>(new Set());
  readonly #unsent = computed(() =>
    this.entries.value.filter(({ key, state }) => state !== 'failed' && !this.#committedKeys.value.has(key)),
  );
  readonly #lifetime = new AbortController();
  #isSending = false;
  readonly #stops: readonly (() => void)[];
  #adding = 0;
  #loads = 0;
  #shownLoad = 0;
  readonly #context: OutboxContext;

  constructor(context: OutboxContext) {
    this.#context = context;
    this.uploads = new UploadScheduler(context, () => this.#changed());
    context.tabs.listen((message) => {
      if (message.kind !== 'outbox') return;
      if (message.begun) this.keys.set(message.begun.requestId, message.begun.key);
      void this.#reload();
    });
    context.tabs.onWake(() => {
      void this.#reload();
    });
    this.#stops = [
      // Reload the stored entries when this tab becomes the leader tab. The previous leader tab may have changed them,
      // and been suspended before it announced the change.
      effect(() => {
        if (context.tabs.isLeader.value) void this.#reload();
      }),
      effect(() => {
        if (this.entries.value.some((entry) => this.#maySend(entry))) void this.#sendAll();
      }),
      effect(() => {
        this.uploads.schedule(this.entries.value.filter((entry) => this.#maySend(entry)));
      }),
      // While the store is failing, reload periodically. Each reload triggers the effects above. A failed
      // update of a quote is retried too.
      effect(() => {
        const timer = context.store.isFailing.value
          ? setInterval(() => {
              void this.#reload().then(() => this.updateQuotes());
            }, kRetryStore_ms)
          : undefined;
        return () => {
          clearInterval(timer);
        };
      }),
    ];
  }

  async start(): Promise<void> {
    await this.#reload();
  }

  close(): void {
    this.#lifetime.abort();
    for (const stop of this.#stops) stop();
    this.uploads.schedule([]);
  }

  async add(
    recipient: string,
    recipientId: bigint | undefined,
    body: string,
    extras: EntryExtras = {},
    attachments?: readonly Attachment[],
  ): Promise<void> {
    const key = `o${crypto.getRandomValues(new Uint32Array(3)).join('-')}`;
    const { account, store } = this.#context;
    const id = recipientId === undefined ? {} : { recipientId: recipientId.toString() };
    const files = attachments && { files: attachments.map(({ facts }) => facts) };
    this.#adding += 1;
    await store.add(
      { key, account, recipient, ...id, ...extras, ...files, body, state: 'queued' },
      attachments,
    );
    await this.#changed();
    this.#adding -= 1;
    // The quoted message may have changed while the files were being prepared or the entry was being saved.
    await this.updateQuotes();
  }

  // Applies the edits and deletions of quoted messages to the stored entries, so that a reload of the web app cannot
  // bring back an earlier text. A send includes only the quoted message's id, so this does not change any request.
  async updateQuotes(): Promise<void> {
    if (!this.entries.peek().some(({ replyTo }) => replyTo)) return;
    const { store, account } = this.#context;
    const outdated = (await store.list(account)).filter((entry) => this.#withCurrentQuote(entry) !== entry);
    for (const { sequence } of outdated)
      await store.update(sequence, (stored) => this.#withCurrentQuote(stored)).catch(ignoreDatabaseError);
    if (outdated.length > 0) await this.#changed();
  }

  #withCurrentQuote(entry: OutboxEntry): OutboxEntry {
    const replyTo = entry.replyTo && this.#context.textChanges.quote(entry.replyTo);
    return replyTo && replyTo !== entry.replyTo ? { ...entry, replyTo } : entry;
  }

  hasUnsaved(): boolean {
    return this.#adding > 0 || this.entries.peek().some(isInMemory);
  }

  async retry(key: string): Promise<void> {
    await this.#change(key, (entry) => applyStep('retry', entry));
  }

  async discard(key: string): Promise<void> {
    const { before, after } = (await this.#change(key, (entry) => applyStep('discard', entry))) ?? {};
    // Keep the uploaded files if the entry is still in the outbox. Also keep them if `canRetry` is false.
    // That value can mean that the outcome of the send is unknown, so the message may have been sent after
    // all.
    if (after || before?.canRetry === false) return;
    for (const { id } of before?.files ?? [])
      if (id !== undefined) deleteUnsentFile(this.#context.caller, id);
  }

  // Removes the entry whose message has arrived as an event. The event proves that the message is committed,
  // even if the response was lost.
  async settle(requestId: string): Promise<void> {
    const entry = this.entries.value.find((each) => each.requestId === requestId);
    if (!entry) return;
    this.#markCommitted(entry);
    await this.#change(entry.key, () => undefined);
  }

  #markCommitted(entry: OutboxEntry): void {
    const stillListed = this.entries
      .peek()
      .map(({ key }) => key)
      .filter((key) => this.#committedKeys.peek().has(key));
    this.#committedKeys.value = new Set([...stillListed, entry.key]);
  }

  async #change(
    key: string,
    change: (entry: OutboxEntry) => OutboxEntry | undefined,
  ): Promise<Change | undefined> {
    const entry = this.entries.value.find((each) => each.key === key);
    if (!entry) return undefined;
    const result = await this.#context.store.update(entry.sequence, change).catch(ignoreDatabaseError);
    await this.#changed();
    return result;
  }

  async #changed(sent?: Message): Promise<void> {
    this.#context.tabs.post({ kind: 'outbox', ...(sent ? { sent: toBinary(MessageSchema, sent) } : {}) });
    await this.#reload();
  }

  async #announceAttempt({ key, requestId }: OutboxEntry): Promise<void> {
    if (requestId !== undefined) {
      this.keys.set(requestId, key);
      this.#context.tabs.post({ kind: 'outbox', begun: { key, requestId } });
    }
    await this.#reload();
  }

  async #reload(): Promise<void> {
    const load = ++this.#loads;
    const entries = await this.#context.store.list(this.#context.account);
    if (load < this.#shownLoad || this.#lifetime.signal.aborted) return;
    this.#shownLoad = load;
    for (const { requestId, key, files } of entries) {
      if (requestId === undefined) continue;
      this.keys.set(requestId, key);
      if (files) this.files.set(requestId, files);
    }
    // The stored quotes can be outdated, for example while the browser's database is failing.
    this.entries.value = entries.map((entry) => this.#withCurrentQuote(entry));
  }

  #maySend(entry: OutboxEntry): boolean {
    return (
      !this.#lifetime.signal.aborted &&
      this.#context.mayTry.value &&
      (this.#context.tabs.isLeader.value || isInMemory(entry))
    );
  }

  async #sendAll(): Promise<void> {
    if (this.#isSending) return;
    this.#isSending = true;
    // While the browser's database is failing, an entry that is stored there cannot be sent, because its request id
    // must be stored first. Entries that exist only in memory can still be sent, and may overtake it.
    let isDatabaseUsable = true;
    const isNext = (entry: OutboxEntry): boolean =>
      this.#maySend(entry) && isSendable(entry) && (isDatabaseUsable || isInMemory(entry));
    try {
      for (;;) {
        // Read the store again, because another tab may have added or discarded entries.
        const entries = await this.#context.store.list(this.#context.account);
        const next = entries.find(isNext);
        const isSettled = next ? await this.#send(next).catch(ignoreDatabaseError) : false;
        if (isSettled === false) break;
        if (isSettled === undefined) isDatabaseUsable = false;
      }
    } finally {
      this.#isSending = false;
    }
    // More entries may have become sendable while the loop was finishing.
    if (this.entries.peek().some(isNext)) {
      await pause(kFirstPause_ms, this.#lifetime.signal);
      void this.#sendAll();
    }
  }

  // Sends one entry, with retries. Returns false if sending must stop for now, and true if the caller should pick an
  // entry again. Usually this entry is then committed, has failed, is gone or is waiting for its files.
  async #send(entry: OutboxEntry): Promise<boolean> {
    const progress = new WriteProgress();
    const tried = new Set<string>();
    // The request ids that this run of #send has put on the entry. Any other id on the entry comes from
    // another tab or from an earlier run.
    const ownIds = new Set<string>();
    let current: OutboxEntry | undefined;
    for (let attemptCount = 0; ; ++attemptCount) {
      current = await this.#claim(entry, ownIds, progress);
      if (!current) return true;
      if (!this.#maySend(current)) break;
      const attempt = await this.#attempt(current, attemptCount, tried);
      if (attempt === 'committed') return true;
      if (this.#lifetime.signal.aborted) return false;
      const next = progress.onError(attempt, this.#isAcceptedSoon(current, attempt));
      if (attempt.info?.reason === 'NO_LEADER') this.#context.onNoLeader();
      if (isSessionEnd(attempt)) break;
      if (next === 'stop') {
        if (attempt.info?.reason === 'FILE_NOT_FOUND' && isFinal(attempt)) await this.#uploadAgain(current);
        else await this.#fail(current, attempt, progress.isUnknown);
        return true;
      }
      if (next === 'again_with_new_id') {
        if (await this.#changeId(current, ownIds, attempt)) continue;
        progress.onIdKept();
      }
      if (progress.isUnknown && current.state !== 'asking') await this.#saveStep(current, 'lose');
      await this.#backOff(attemptCount, attempt, current);
    }
    // No attempt is possible now. If no earlier attempt can have taken effect, put the entry back in the queue.
    if (!progress.isUnknown) await this.#saveStep(current, 'give_back');
    return false;
  }

  // Marks the entry as being sent, and returns its stored version. This runs right before each attempt,
  // because another tab may have started sending the entry or changed its request id. Returns undefined if
  // the entry is gone or no longer sendable.
  async #claim(
    entry: OutboxEntry,
    ownIds: Set<string>,
    progress: WriteProgress,
  ): Promise<OutboxEntry | undefined> {
    for (;;) {
      const newId = this.#context.caller.requestIds.make();
      const ownStep = progress.isUnknown ? 'ask' : 'try';
      const { before, after } = await this.#context.store.update(entry.sequence, (stored) => {
        if (awaitsFiles(stored)) return stored;
        const begun = applyStep(isStartedElsewhere(stored, ownIds) ? 'join' : ownStep, stored);
        return begun && begun.state !== 'failed' && begun.requestId === undefined
          ? { ...begun, requestId: newId }
          : begun;
      });
      if (before && isStartedElsewhere(before, ownIds)) progress.isUnknown = true;
      if (after && after === before && isSendable(after)) return after;
      if (!after || !isSendable(after)) {
        await this.#changed();
        return undefined;
      }
      ownIds.add(after.requestId ?? '');
      await this.#announceAttempt(after);
    }
  }

  // Whether the node refused the request id as too far in the future, and the id will become valid within
  // kInFlightWindow_ms. That is soon enough for the cluster to accept an earlier attempt that is still in flight:
  // another tab's attempt, or an attempt that got no response. If such an attempt may exist, the entry must keep its
  // id, because a retry with a new id could duplicate the message.
  #isAcceptedSoon(entry: OutboxEntry, error: AttemptError): boolean {
    return (
      error.info?.reason === 'REQUEST_ID_AHEAD' && this.#timeUntilAccepted_ms(entry) < kInFlightWindow_ms
    );
  }

  #timeUntilAccepted_ms(entry: OutboxEntry): number {
    return this.#context.caller.requestIds.timeUntilAccepted_ms(entry.requestId ?? '');
  }

  // Replaces a request id that a node has refused because the timestamp in the id is too old or too far in
  // the future. Returns false if the entry must keep its id. If another tab has already replaced the id, that
  // tab's id is used.
  async #changeId(entry: OutboxEntry, ownIds: Set<string>, error: AttemptError): Promise<boolean> {
    const requestId = this.#context.caller.requestIds.make();
    ownIds.add(requestId);
    const { after } = await this.#context.store.update(entry.sequence, (stored) => {
      if (stored.requestId !== entry.requestId) return stored;
      // Unless the stored state is 'sending', another attempt with the old id may be in flight, for example from
      // another tab. Keep the id if it will become valid in time for that attempt to succeed. The time is checked
      // again here, because this tab may have been frozen since #send checked it.
      if (stored.state !== 'sending' && this.#isAcceptedSoon(entry, error)) return stored;
      const renewed = applyStep('renew', stored);
      return renewed && { ...renewed, requestId };
    });
    if (after) await this.#announceAttempt(after);
    else await this.#changed();
    return after?.requestId !== entry.requestId;
  }

  // Moves the stored entry to its next state according to `step`. Does nothing if another tab has replaced the request
  // id, because that tab has newer information.
  async #saveStep(entry: OutboxEntry, step: 'lose' | 'give_back'): Promise<void> {
    await this.#context.store.update(entry.sequence, (stored) =>
      stored.requestId === entry.requestId ? applyStep(step, stored) : stored,
    );
    await this.#changed();
  }

  async #attempt(
    entry: OutboxEntry,
    attemptCount: number,
    tried: Set<string>,
  ): Promise<AttemptError | 'committed'> {
    const { caller } = this.#context;
    if (tried.size >= caller.nodes.count) tried.clear();
    const node = caller.nodes.pick(tried);
    const timeout_ms = Math.min(kFirstAttemptTimeout_ms * 2 ** attemptCount, kMaxAttemptTimeout_ms);
    const request = {
      ...(entry.roomId === undefined ? { recipient: entry.recipient } : { roomId: BigInt(entry.roomId) }),
      replyTo: entry.replyTo?.messageId ?? 0n,
      threadId: BigInt(entry.threadId ?? 0),
      alsoToRoom: entry.alsoToRoom ?? false,
      body: entry.body,
      fileIds: entry.files?.map(({ id = 0n }) => id) ?? [],
      requestId: entry.requestId ?? '',
      recipientId: BigInt(entry.recipientId ?? 0),
    };
    const attempt = await caller.callOnce(
      MessageService.method.sendMessage,
      request,
      node,
      timeout_ms,
      this.#lifetime.signal,
    );
    if (!attempt.ok) {
      tried.add(node);
      return attempt.error;
    }
    const sent = attempt.value.message;
    const message = sent && request.threadId ? withThread(sent, request.threadId, isThreadOnly(entry)) : sent;
    if (message) this.#context.onCommitted(message);
    this.#markCommitted(entry);
    await this.#context.store.update(entry.sequence, () => undefined);
    await this.#changed(message);
    return 'committed';
  }

  // Queues the entry again, so that its files are uploaded again and the message is sent with a new request id. Called
  // when the send was refused because a file had expired or was deleted. That refusal is final for the old request id,
  // so the new id cannot duplicate the message.
  async #uploadAgain(entry: OutboxEntry): Promise<void> {
    await this.#context.store.update(entry.sequence, (stored) => {
      const { requestId, files = [], ...rest } = stored;
      return requestId === entry.requestId
        ? { ...rest, state: 'queued', files: files.map((file) => ({ ...file, isWritten: false })) }
        : stored;
    });
    await this.#changed();
  }

  async #fail(entry: OutboxEntry, error: AttemptError, isUnknown: boolean): Promise<void> {
    const reasonText = errorMessage({ reason: error.info?.reason ?? 'UNAVAILABLE', message: error.message });
    const failure = isUnknown ? "Couldn't confirm whether this message was sent." : `Not sent. ${reasonText}`;
    // Offer the user a retry only if the send is known to have had no effect and the refusal is not final.
    // Retrying after a final refusal is useless: the retry would use the same request id, and the cluster
    // would respond to that id with the same refusal.
    const canRetry = !isUnknown && isRefused(error) && !isFinal(error);
    await this.#context.store.update(entry.sequence, (stored) => {
      const failed = stored.requestId === entry.requestId ? applyStep('fail', stored) : undefined;
      return failed ? { ...failed, failure, canRetry } : stored;
    });
    await this.#changed();
  }

  async #backOff(attemptCount: number, error: AttemptError, entry: OutboxEntry): Promise<void> {
    const rounds = Math.floor((attemptCount + 1) / this.#context.caller.nodes.count);
    const maxPause_ms =
      error.info || rounds > 0 ? Math.min(kFirstPause_ms * 2 ** Math.min(attemptCount, 8), kMaxPause_ms) : 0;
    const timeUntilAccepted_ms = this.#isAcceptedSoon(entry, error) ? this.#timeUntilAccepted_ms(entry) : 0;
    const pause_ms = Math.max(
      maxPause_ms * (0.5 + Math.random() / 2),
      error.info?.retryAfterMs ?? 0,
      timeUntilAccepted_ms,
    );
    if (pause_ms > 0) await pause(pause_ms, this.#lifetime.signal);
  }
}
