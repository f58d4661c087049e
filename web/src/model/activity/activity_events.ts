// Decides which events may change the user's activity, so that the other events cause no reload.
import {
  ActivityService,
  MemberChange,
  PersonalChangeKind,
  type ActivityItem,
  type Message,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import { positionAsOf, type ClusterReader } from '../common/cluster_reader';
import { threadIdOf } from '../common/message_versions';
import { changesText } from '../common/text_changes';
import { mentions } from '../rooms/room_unread_counts';

const kMaxKnownThreads = 2_000;
const kActivityChanges = [
  PersonalChangeKind.ACTIVITY_READ,
  PersonalChangeKind.MARKED_UNREAD,
  PersonalChangeKind.THREAD,
  PersonalChangeKind.LATE_ACTIVITY,
];
// These changes can make the user follow a thread that the event does not name.
const kMayFollowAnyThread = [PersonalChangeKind.MARKED_UNREAD, PersonalChangeKind.LATE_ACTIVITY];

// Whether the event reports a deferred change: the cluster has only now created or removed the activity items of
// earlier messages.
export const isLateActivity = ({ event }: WatchResponse): boolean =>
  event.case === 'personalChange' && event.value.kind === PersonalChangeKind.LATE_ACTIVITY;

// Whether another sender's message in a room quotes one of the account's messages. If a reply in a thread has
// no quote, its `replyTo` holds the thread's first message. A reply that really quotes the first message
// looks the same, so this function returns false for both kinds of reply.
export function repliesTo(message: Message, account: bigint): boolean {
  const quote = message.details?.replyTo;
  return (
    message.roomId !== 0n &&
    message.senderId !== account &&
    quote?.senderId === account &&
    quote.messageId !== threadIdOf(message)
  );
}

// Whether the activity item for the message `item` may show the text of `message`. The item shows its own text,
// the text that it quotes, and the last reply in its thread.
const mayShowTextOf = (item: Message, message: Message): boolean =>
  item.id === message.id ||
  item.details?.replyTo?.messageId === message.id ||
  item.id === threadIdOf(message);

export class ActivityEvents {
  // Caches, by thread id, whether the user follows the thread. The API cannot list the followed threads, so
  // each thread is looked up when this tab first receives one of its replies.
  readonly #follows = new Map<bigint, Promise<boolean>>();
  readonly #reader: ClusterReader;
  readonly #account: bigint;
  readonly #loadedItems: () => readonly ActivityItem[];

  constructor(reader: ClusterReader, account: bigint, loadedItems: () => readonly ActivityItem[]) {
    this.#reader = reader;
    this.#account = account;
    this.#loadedItems = loadedItems;
  }

  reset(): void {
    this.#follows.clear();
  }

  // Returns whether the event may change the user's activity. Must be called with every event, in order.
  changesActivity({ event }: WatchResponse): boolean | Promise<boolean> {
    switch (event.case) {
      case 'message':
        return this.#onMessage(event.value);
      case 'messageChanged': {
        const { message } = event.value;
        if (!message?.roomId || !changesText(event.value)) return false;
        if (!mentions(message, this.#account)) return this.#isLoaded((item) => mayShowTextOf(item, message));
        this.#follows.delete(threadIdOf(message));
        return true;
      }
      case 'personalChange':
        if (kMayFollowAnyThread.includes(event.value.kind)) this.reset();
        else this.#follows.delete(event.value.messageId);
        return kActivityChanges.includes(event.value.kind);
      case 'roomChanged': {
        const { change, accountIds, room } = event.value;
        const hasLeft = change === MemberChange.REMOVE && accountIds.includes(this.#account);
        const isRenamed = ({ roomId, details }: Message) =>
          roomId === room?.id && details?.room !== room.name;
        return hasLeft || this.#isLoaded(isRenamed);
      }
      case 'accountGone':
        return this.#isLoaded(({ senderId }) => senderId === event.value.accountId);
      default:
        return false;
    }
  }

  #isLoaded(matches: (message: Message) => boolean): boolean {
    return this.#loadedItems().some(({ message }) => message && matches(message));
  }

  #onMessage(message: Message): boolean | Promise<boolean> {
    if (message.roomId === 0n) return false;
    const threadId = threadIdOf(message);
    const isOwnReply = threadId !== 0n && message.senderId === this.#account;
    if (isOwnReply || mentions(message, this.#account) || repliesTo(message, this.#account)) {
      this.#follows.delete(threadId);
      return true;
    }
    if (threadId === 0n) return false;
    if (this.#follows.size >= kMaxKnownThreads) this.reset();
    const isFollowed = this.#follows.get(threadId) ?? this.#lookUp(threadId, message.id);
    this.#follows.set(threadId, isFollowed);
    return isFollowed;
  }

  // Asks a node whether the user follows the thread. If the call fails or its response is from before the log
  // position `notBefore`, returns true to be safe, so that the activity list is reloaded. That result is not
  // cached, so the thread's next reply causes another lookup.
  async #lookUp(threadId: bigint, notBefore: bigint): Promise<boolean> {
    const response = await this.#reader
      .read(ActivityService.method.getThread, (stale) => ({ threadId, stale }))
      .catch(() => undefined);
    if (response && positionAsOf(response.asOf) >= notBefore) return response.following;
    this.#follows.delete(threadId);
    return true;
  }
}
