// The outbox holds the messages that the user has sent but the cluster has not yet confirmed.
//
// An entry is saved before its first attempt, and is removed only when its outcome is known. The leader tab
// sends the entries of all tabs, in order and one at a time. Every retry uses the request id of the first
// attempt. So each message arrives exactly once and in order, despite reloads, lost responses and a change of
// leader tab.
//
// A message with files is sent once its files are uploaded. An entry that could not be saved stays in memory,
// and the tab that holds it sends it.
import { computed, effect, signal, type ReadonlySignal } from '@preact/signals';
import { toBinary } from '@bufbuild/protobuf';

import { MessageSchema, MessageService, type Message } from '../../gen/parley/v1/api_pb';
import { pause, type Caller } from '../../api/caller';
import { isFinal, isRefused, isSessionEnd, type AttemptError } from '../../api/errors';
import { WriteProgress } from '../../api/write_progress';
import { ignoreDatabaseError } from '../storage/database';
import { abandon } from '../files/resumable_upload';
import { Uploads } from './upload_scheduler';
import { awaitsFiles, isBegunElsewhere, isSendable, take } from './outbox_states';
import { plainWords } from '../common/outcomes';
import { isInMemory, type Attachment, type Change, type OutboxEntry, type OutboxFile, type Store } from '../storage/store';
import type { Tabs } from '../connection/leader_tab_election';

const kFirstAttempt_ms = 2_500;
const kLongestAttempt_ms = 10_000;
// How long an earlier attempt could still take effect. This allows for the attempt itself, for the delay of a
// response, and for the difference between two nodes' clocks.
const kSoon_ms = 3 * kLongestAttempt_ms;
const kFirstPause_ms = 100;
const kLongestPause_ms = 2_000;
const kRetryStore_ms = 2_000;

export interface OutboxWorld {
  readonly store: Store;
  readonly caller: Caller;
  readonly tabs: Tabs;
  readonly account: string;
  // Whether sending is worth trying: the browser is online and the cluster accepts writes.
  readonly mayTry: ReadonlySignal<boolean>;
  // Called with the message when a response confirms that it is committed.
  readonly onCommitted: (message: Message) => void;
  readonly onNoLeader: () => void;
}

export class Outbox {
  readonly entries = signal<readonly OutboxEntry[]>([]);
  // Maps request ids to entry keys, so that a committed message keeps the key of its outbox entry. The
  // sending tab broadcasts each pair before the attempt. So every tab has the pair before the message
  // arrives, however late it reads the store.
  readonly keys = new Map<string, string>();
  // Maps request ids to files, because the response to a send does not list the message's files.
  readonly files = new Map<string, readonly OutboxFile[]>();
  readonly uploads: Uploads;
  readonly waiting = computed(() => this.entries.value.filter((entry) => entry.state !== 'failed').length);
  // A warning for the user if the browser's storage is failing, or null.
  readonly storageProblem = computed(() => {
    const waiting = this.entries.value.filter((entry) => entry.state !== 'failed');
    if (waiting.some(isInMemory)) return 'This browser could not save your message. Keep this tab open until the message has been sent.';
    if (waiting.length > 0 && this.world.store.isFailing.value) return "Some messages can't be sent because this browser's storage isn't working. Parley keeps trying. Reloading the page may help.";
    return null;
  });
  private readonly over = new AbortController();
  private isPumping = false;
  private readonly stops: readonly (() => void)[];
  private adding = 0;
  private loads = 0;
  private shownLoad = 0;

  constructor(private readonly world: OutboxWorld) {
    this.uploads = new Uploads(world, () => this.changed());
    world.tabs.listen((message) => {
      if (message.kind !== 'outbox') return;
      if (message.begun) this.keys.set(message.begun.requestId, message.begun.key);
      void this.reload();
    });
    world.tabs.onWake(() => { void this.reload(); });
    this.stops = [
      // Reload on becoming the leader. The previous leader may have been suspended before it announced a
      // change.
      effect(() => { if (world.tabs.isLeader.value) void this.reload(); }),
      effect(() => {
        if (this.entries.value.some((entry) => this.maySend(entry))) void this.pump();
      }),
      effect(() => { this.uploads.workOn(this.entries.value.filter((entry) => this.maySend(entry))); }),
      // While the store is failing, reload periodically. Each reload triggers the effects above.
      effect(() => {
        const timer = world.store.isFailing.value ? setInterval(() => { void this.reload(); }, kRetryStore_ms) : undefined;
        return () => { clearInterval(timer); };
      }),
    ];
  }

  async start(): Promise<void> {
    await this.reload();
  }

  close(): void {
    this.over.abort();
    for (const stop of this.stops) stop();
    this.uploads.workOn([]);
  }

  async add(recipient: string, recipientId: bigint | undefined, body: string, more: Pick<OutboxEntry, 'roomId' | 'replyTo'> = {}, attachments?: readonly Attachment[]): Promise<void> {
    const key = `o${crypto.getRandomValues(new Uint32Array(3)).join('-')}`;
    const { account, store } = this.world;
    const id = recipientId === undefined ? {} : { recipientId: recipientId.toString() };
    const files = attachments && { files: attachments.map(({ facts }) => facts) };
    this.adding += 1;
    await store.add({ key, account, recipient, ...id, ...more, ...files, body, state: 'queued' }, attachments);
    await this.changed();
    this.adding -= 1;
  }

  hasUnsaved(): boolean {
    return this.adding > 0 || this.entries.peek().some(isInMemory);
  }

  async retry(key: string): Promise<void> {
    await this.change(key, (entry) => take('retry', entry));
  }

  async discard(key: string): Promise<void> {
    const { before, after } = await this.change(key, (entry) => take('discard', entry)) ?? {};
    // An entry that cannot be retried may have been sent after all, and its message would then need the
    // files.
    if (after || before?.canRetry === false) return;
    for (const { id } of before?.files ?? []) if (id !== undefined) abandon(this.world.caller, id);
  }

  // Removes the entry whose message has arrived as an event. It is committed even if the response was lost.
  async settle(requestId: string): Promise<void> {
    const entry = this.entries.value.find((each) => each.requestId === requestId);
    if (entry) await this.change(entry.key, () => undefined);
  }

  private async change(key: string, change: (entry: OutboxEntry) => OutboxEntry | undefined): Promise<Change | undefined> {
    const entry = this.entries.value.find((each) => each.key === key);
    if (!entry) return undefined;
    const result = await this.world.store.update(entry.sequence, change).catch(ignoreDatabaseError);
    await this.changed();
    return result;
  }

  private async changed(sent?: Message): Promise<void> {
    this.world.tabs.post({ kind: 'outbox', ...(sent ? { sent: toBinary(MessageSchema, sent) } : {}) });
    await this.reload();
  }

  private async begins({ key, requestId }: OutboxEntry): Promise<void> {
    if (requestId !== undefined) {
      this.keys.set(requestId, key);
      this.world.tabs.post({ kind: 'outbox', begun: { key, requestId } });
    }
    await this.reload();
  }

  private async reload(): Promise<void> {
    const load = ++this.loads;
    const entries = await this.world.store.list(this.world.account);
    if (load < this.shownLoad || this.over.signal.aborted) return;
    this.shownLoad = load;
    for (const { requestId, key, files } of entries) {
      if (requestId === undefined) continue;
      this.keys.set(requestId, key);
      if (files) this.files.set(requestId, files);
    }
    this.entries.value = entries;
  }

  private maySend(entry: OutboxEntry): boolean {
    return !this.over.signal.aborted && this.world.mayTry.value && (this.world.tabs.isLeader.value || isInMemory(entry));
  }

  private async pump(): Promise<void> {
    if (this.isPumping) return;
    this.isPumping = true;
    // A saved entry cannot be sent while the database fails, because its request id must be saved first.
    // Entries in memory may then overtake it.
    let isDatabaseUsable = true;
    const isNext = (entry: OutboxEntry): boolean => this.maySend(entry) && isSendable(entry) && (isDatabaseUsable || isInMemory(entry));
    try {
      for (;;) {
        // Read the store again, because another tab may have added or discarded entries.
        const entries = await this.world.store.list(this.world.account);
        const next = entries.find(isNext);
        const isSettled = next ? await this.send(next).catch(ignoreDatabaseError) : false;
        if (isSettled === false) break;
        if (isSettled === undefined) isDatabaseUsable = false;
      }
    } finally {
      this.isPumping = false;
    }
    // More entries may have become sendable while the loop was finishing.
    if (this.entries.peek().some(isNext)) {
      await pause(kFirstPause_ms, this.over.signal);
      void this.pump();
    }
  }

  // Sends one entry, and retries until its outcome is known. Returns false if sending must stop for now.
  private async send(entry: OutboxEntry): Promise<boolean> {
    const progress = new WriteProgress();
    const tried = new Set<string>();
    const own = new Set<string>(); // The request ids with which this call has started sending.
    let current: OutboxEntry | undefined;
    for (let made = 0; ; ++made) {
      current = await this.claim(entry, own, progress);
      if (!current) return true;
      if (!this.maySend(current)) break;
      const attempt = await this.attempt(current, made, tried);
      if (attempt === 'committed') return true;
      if (this.over.signal.aborted) return false;
      const next = progress.onError(attempt, this.isSoonTaken(current, attempt));
      if (attempt.info?.reason === 'NO_LEADER') this.world.onNoLeader();
      if (isSessionEnd(attempt)) break;
      if (next === 'stop') {
        if (attempt.info?.reason === 'FILE_NOT_FOUND' && isFinal(attempt)) await this.uploadAgain(current);
        else await this.fail(current, attempt, progress.isUnknown);
        return true;
      }
      if (next === 'again_with_new_id') {
        if (await this.changeId(current, own, attempt)) continue;
        progress.keepsId();
      }
      if (progress.isUnknown && current.state !== 'asking') await this.become(current, 'lose');
      await this.rest(made, attempt, current);
    }
    // No attempt can have taken effect, and none is possible now, so put the entry back in the queue.
    if (!progress.isUnknown) await this.become(current, 'give_back');
    return false;
  }

  // Marks the entry as being sent, and returns its stored version. This runs right before each attempt,
  // because another tab may have started sending the entry or changed its request id. Returns undefined if
  // the entry is gone or no longer sendable.
  private async claim(entry: OutboxEntry, own: Set<string>, progress: WriteProgress): Promise<OutboxEntry | undefined> {
    for (;;) {
      const madeId = this.world.caller.requestIds.make();
      const alone = progress.isUnknown ? 'ask' : 'try';
      const { before, after } = await this.world.store.update(entry.sequence, (stored) => {
        if (awaitsFiles(stored)) return stored;
        const begun = take(isBegunElsewhere(stored, own) ? 'join' : alone, stored);
        return begun && begun.state !== 'failed' && begun.requestId === undefined ? { ...begun, requestId: madeId } : begun;
      });
      if (before && isBegunElsewhere(before, own)) progress.isUnknown = true;
      if (after && after === before && isSendable(after)) return after;
      if (!after || !isSendable(after)) {
        await this.changed();
        return undefined;
      }
      own.add(after.requestId ?? '');
      await this.begins(after);
    }
  }

  // Whether the request id was refused as too far ahead, but will be valid soon. Another tab's attempt, or an
  // attempt whose response was lost, could then still be accepted with that id.
  private isSoonTaken(entry: OutboxEntry, error: AttemptError): boolean {
    return error.info?.reason === 'REQUEST_ID_AHEAD' && this.untilTaken_ms(entry) < kSoon_ms;
  }

  private untilTaken_ms(entry: OutboxEntry): number {
    return this.world.caller.requestIds.untilTaken_ms(entry.requestId ?? '');
  }

  // Replaces a request id that was created with a wrong clock. Returns false if the entry must keep its id.
  // If another tab has already replaced the id, that tab's id is used.
  private async changeId(entry: OutboxEntry, own: Set<string>, error: AttemptError): Promise<boolean> {
    const requestId = this.world.caller.requestIds.make();
    own.add(requestId);
    const { after } = await this.world.store.update(entry.sequence, (stored) => {
      if (stored.requestId !== entry.requestId) return stored;
      // Check again with the current time, because this tab may have been frozen since the response.
      if (stored.state !== 'sending' && this.isSoonTaken(entry, error)) return stored;
      const renewed = take('renew', stored);
      return renewed && { ...renewed, requestId };
    });
    if (after) await this.begins(after);
    else await this.changed();
    return after?.requestId !== entry.requestId;
  }

  // Applies `step`, unless another tab has replaced the request id and so has newer information.
  private async become(entry: OutboxEntry, step: 'lose' | 'give_back'): Promise<void> {
    await this.world.store.update(entry.sequence, (stored) => (stored.requestId === entry.requestId ? take(step, stored) : stored));
    await this.changed();
  }

  private async attempt(entry: OutboxEntry, made: number, tried: Set<string>): Promise<AttemptError | 'committed'> {
    const { caller } = this.world;
    if (tried.size >= caller.nodes.count) tried.clear();
    const node = caller.nodes.pick(tried);
    const longest_ms = Math.min(kFirstAttempt_ms * 2 ** made, kLongestAttempt_ms);
    const request = {
      ...(entry.roomId === undefined ? { recipient: entry.recipient } : { roomId: BigInt(entry.roomId) }),
      replyTo: entry.replyTo?.messageId ?? 0n,
      body: entry.body,
      fileIds: entry.files?.map(({ id = 0n }) => id) ?? [],
      requestId: entry.requestId ?? '',
      recipientId: BigInt(entry.recipientId ?? 0),
    };
    const attempt = await caller.once(MessageService.method.sendMessage, request, node, longest_ms, this.over.signal);
    if (!attempt.ok) {
      tried.add(node);
      return attempt.error;
    }
    const { message } = attempt.value;
    if (message) this.world.onCommitted(message);
    await this.world.store.update(entry.sequence, () => undefined);
    await this.changed(message);
    return 'committed';
  }

  // Called when a file expired while its message was waiting. The refusal is final for this request id, so
  // sending with a new id cannot duplicate the message.
  private async uploadAgain(entry: OutboxEntry): Promise<void> {
    await this.world.store.update(entry.sequence, (stored) => {
      const { requestId, files = [], ...rest } = stored;
      return requestId === entry.requestId ? { ...rest, state: 'queued', files: files.map((file) => ({ ...file, isWritten: false })) } : stored;
    });
    await this.changed();
  }

  private async fail(entry: OutboxEntry, error: AttemptError, isUnknown: boolean): Promise<void> {
    const words = plainWords({ reason: error.info?.reason ?? 'UNAVAILABLE', message: error.message });
    const failure = isUnknown ? "Couldn't confirm whether this message was sent." : words;
    // If the result is final or the cluster has forgotten the id, a retry with this id would fail in the same
    // way.
    const canRetry = !isUnknown && isRefused(error) && !isFinal(error);
    await this.world.store.update(entry.sequence, (stored) => {
      const failed = stored.requestId === entry.requestId ? take('fail', stored) : undefined;
      return failed ? { ...failed, failure, canRetry } : stored;
    });
    await this.changed();
  }

  private async rest(made: number, error: AttemptError, entry: OutboxEntry): Promise<void> {
    const rounds = Math.floor((made + 1) / this.world.caller.nodes.count);
    const longest = error.info || rounds > 0 ? Math.min(kFirstPause_ms * 2 ** Math.min(made, 8), kLongestPause_ms) : 0;
    const untilTaken_ms = this.isSoonTaken(entry, error) ? this.untilTaken_ms(entry) : 0;
    const rest_ms = Math.max(longest * (0.5 + Math.random() / 2), error.info?.retryAfterMs ?? 0, untilTaken_ms);
    if (rest_ms > 0) await pause(rest_ms, this.over.signal);
  }
}
