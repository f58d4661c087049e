// One open thread. Its replies are loaded, shown and sent like the messages of a conversation. This file adds
// what only a thread has: its first message, whether the user follows the thread, and the user's read
// position in the thread.
import { batch, computed, signal } from '@preact/signals';

import {
  ActivityService,
  MessageService,
  PersonalChangeKind,
  type Message,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import { CallError } from '../../api/errors';
import { isLateActivity } from '../activity/activity_events';
import { markedUnreadBy } from '../activity/read_state';
import { clusterIdOf, kMaxPosition, positionAsOf, type ResponseSource } from '../common/cluster_reader';
import {
  newerCopy,
  threadIdOf,
  withQuotesUnavailable,
  withQuoteUpdated,
  withReplyCounted,
} from '../common/message_versions';
import { toEmptyOutcome } from '../common/outcomes';
import { Refetcher, type Fetched } from '../common/refetcher';
import { changesText } from '../common/text_changes';
import { StaleResponseGuard } from '../connection/stale_response_guard';
import type { Peer } from '../contract/app';
import type { Outcome } from '../contract/common';
import type { OpenOptions, ShownMessage, ThreadTimeline } from '../contract/messages';
import type { EntryExtras } from '../outbox/outbox';
import { mentions } from '../rooms/room_unread_counts';
import { ConversationTimeline, type TimelineContext } from './timeline';

interface ThreadState {
  readonly message?: Message | undefined;
  readonly following: boolean;
  readonly readUpTo: bigint;
}

// #loadState() normally returns the cluster id and the log position of the response that it has loaded. It
// returns this placeholder instead in a room's preview, or if the thread's first message was not found. The
// placeholder has the highest possible position, so #accept() never rejects such a result as outdated.
const kNoSource: ResponseSource = { clusterId: '', position: kMaxPosition };

function withEvent(first: Message, { event }: WatchResponse): Message | undefined {
  if (event.case === 'message') return withReplyCounted(first, event.value);
  if (event.case === 'deleted') {
    const ids = new Set(event.value.messageIds);
    return ids.has(first.id) ? undefined : withQuotesUnavailable(first, ids);
  }
  const changed = event.case === 'messageChanged' ? event.value.message : undefined;
  return changed ? withQuoteUpdated(newerCopy(first, changed), changed) : first;
}

export class OpenThread extends ConversationTimeline implements ThreadTimeline {
  declare readonly threadId: bigint;
  readonly isInRoom = this.identity.roomId !== undefined;
  readonly alsoToRoom = signal(false);
  readonly isFollowing = computed(() => this.#state.value.following);
  readonly firstMessage = computed(() => {
    const { message } = this.#state.value;
    return message && this.shown.ofMessage(message);
  });
  readonly #state = signal<ThreadState>({ following: false, readUpTo: 0n });
  readonly #guard = new StaleResponseGuard(this.context.feed);
  readonly #lifetime = new AbortController();
  readonly #refetcher: Refetcher<ThreadState> = new Refetcher({
    lifetime: this.#lifetime.signal,
    load: () => this.#loadState(),
    accept: (source) => this.#accept(source),
    onLoaded: (state, position) => this.#setState(state, position),
  });

  constructor(context: TimelineContext, peer: Peer, threadId: bigint, options?: OpenOptions) {
    super(context, peer, options, threadId);
  }

  override close(): void {
    this.#lifetime.abort();
    super.close();
  }

  // Reloads the thread's state from `position` or later. Called by AccountModel.#reloadAll(). The refetcher
  // has a target, which is normally the highest log position requested so far. It repeats a load until a
  // response is at least as new as the target. After a restore from a backup, the cluster's log may end far
  // below the target, and the refetcher would keep repeating the load. This method therefore resets the
  // target to `position`.
  override restart(position: bigint): void {
    void this.#refetcher.restart(position);
  }

  override latestCopy(message: ShownMessage): ShownMessage | undefined {
    return message.id === this.threadId ? this.firstMessage.value : super.latestCopy(message);
  }

  setFollowing(isFollowing: boolean): Promise<Outcome> {
    const request = (requestId: string) => ({ threadId: this.threadId, remove: !isFollowing, requestId });
    return toEmptyOutcome(
      this.context.caller
        .write(ActivityService.method.followThread, request)
        .then(({ position }) => this.#refetcher.request(position)),
    );
  }

  override apply(event: WatchResponse): void {
    super.apply(event);
    this.#guard.recordEvent(event);
    // Skip an event that the loaded state already includes, because applying it could bring back an earlier text. In a
    // room preview, the first message is loaded without a log position, so no event is skipped.
    if (this.isPreview || !this.#guard.isLate(event)) this.#applyToFirstMessage(event);
    if (this.#mayChangeFollowing(event)) void this.#refetcher.request(event.position);
  }

  protected override async prepareReload(): Promise<void> {
    const { data, ...source } = await this.#loadState();
    const isAccepted = this.#accept(source);
    if (isAccepted) this.#setState(data, source.position);
    if (!isAccepted || !this.#refetcher.isCurrent(source.position)) void this.#refetcher.request();
  }

  // Returns the user's read position in the thread. Only followers have a read position. For any other user
  // this returns kMaxPosition, so that no reply in a room's thread counts as unread.
  protected override readUpTo(): bigint {
    const { following, readUpTo } = this.#state.value;
    if (!following) return kMaxPosition;
    const seen = this.context.readState.threads.seen.value.get(this.threadId) ?? this.threadId;
    return seen > readUpTo ? seen : readUpTo;
  }

  protected override advanceReadPosition(upTo: bigint): void {
    this.context.readState.addThreadPosition(this.conversationId.peek(), this.threadId, upTo);
  }

  protected override unreadCount(): number {
    return this.context.activity.unreadReplies(this.threadId);
  }

  protected override takeThreadFields(): EntryExtras {
    const alsoToRoom = this.alsoToRoom.peek();
    this.alsoToRoom.value = false;
    return { threadId: this.threadId.toString(), alsoToRoom };
  }

  protected override buildMessages(): readonly ShownMessage[] {
    const first = this.hasOlder.value || this.loading.value === 'first' ? undefined : this.firstMessage.value;
    return first ? [first, ...super.buildMessages()] : super.buildMessages();
  }

  async #loadState(): Promise<Fetched<ThreadState>> {
    const { reader } = this.context;
    const { threadId } = this;
    if (this.isPreview) {
      const { message } = await this.context.caller.read(MessageService.method.getMessage, {
        messageId: threadId,
        preview: true,
      });
      return { data: { message, following: false, readUpTo: 0n }, ...kNoSource };
    }
    try {
      const data = await reader.read(ActivityService.method.getThread, (stale) => ({ threadId, stale }));
      return { data, position: positionAsOf(data.asOf), clusterId: clusterIdOf(data.asOf) };
    } catch (error) {
      // In a direct conversation, MESSAGE_NOT_FOUND is not an error: the user may have deleted the thread's
      // first message, and can still see the replies.
      if (this.isInRoom || !(error instanceof CallError) || error.reason !== 'MESSAGE_NOT_FOUND') throw error;
      return { data: { following: false, readUpTo: 0n }, ...kNoSource };
    }
  }

  #accept({ position, clusterId }: ResponseSource): boolean {
    const isComplete = this.context.feed.hasAllSince(position) && this.#refetcher.isCurrent(position);
    return this.#guard.accept({ position, clusterId, isComplete });
  }

  #setState(state: ThreadState, position: bigint): void {
    batch(() => {
      this.#state.value = state;
      if (state.message) this.conversationId.value = state.message.conversationId;
      for (const event of this.context.feed.since(position)) this.#applyToFirstMessage(event);
    });
  }

  #applyToFirstMessage(event: WatchResponse): void {
    const state = this.#state.peek();
    const message = state.message && withEvent(state.message, event);
    if (message !== state.message) this.#state.value = { ...state, message };
  }

  // Whether the event may change the user's read position in the thread, or may make the user start or stop following
  // the thread. An account can start to follow when it replies or is mentioned, and the first message's author does so
  // at the first reply.
  #mayChangeFollowing(response: WatchResponse): boolean {
    const { event } = response;
    const { account } = this.context;
    if (!this.isInRoom) return false;
    if (markedUnreadBy(response)?.conversationId === this.identity.roomId) return true;
    if (isLateActivity(response)) return true;
    if (event.case === 'personalChange')
      return event.value.kind === PersonalChangeKind.THREAD
        ? event.value.messageId === this.threadId
        : event.value.kind === PersonalChangeKind.ACTIVITY_READ && this.isFollowing.peek();
    const edited =
      event.case === 'messageChanged' && changesText(event.value) ? event.value.message : undefined;
    const reply = event.case === 'message' ? event.value : edited;
    if (!reply || threadIdOf(reply) !== this.threadId) return false;
    const { following, message } = this.#state.peek();
    const mayStart = !message || message.senderId === account || mentions(reply, account);
    return reply.senderId === account || (!following && mayStart);
  }
}
