// Notifies the user of new messages while no tab is in the foreground. Every tab receives each message. A tab
// in the foreground then sends `in_front` to the other tabs. The leader tab notifies if no `in_front` arrives.
import { computed, effect, type ReadonlySignal } from '@preact/signals';

import { ActivityKind, type Message, type WatchResponse } from '../gen/parley/v1/api_pb';
import { isLateActivity, repliesTo } from './activity/activity_events';
import type { ActivityModel } from './activity/activity_model';
import { isQuietAt, type StoredPreferences } from './activity/preferences';
import type { NotificationCenter } from './browser/browser_notifications';
import { dateOf } from './common/cluster_reader';
import { threadIdOf } from './common/message_versions';
import { changesText } from './common/text_changes';
import type { EventFeed } from './connection/event_feed';
import type { TabGroup } from './connection/leader_tab_election';
import type { App, ConversationRow } from './contract/app';
import type { People } from './contract/team';
import { lastLine, peerOf } from './conversations/conversation_list';
import { mentions } from './rooms/room_unread_counts';

const kBatchDelay_ms = 400;
const kReplayAge_ms = 120_000;
const kMaxAwaitingItem = 100;
const kMinSoundInterval_ms = 3_000;

// Returns a message's text without its Markdown syntax.
export type PlainText = (body: string) => string | Promise<string>;

export interface NotifierContext {
  readonly notifications: NotificationCenter;
  readonly tabs: TabGroup;
  readonly feed: Pick<EventFeed, 'mayReplay'>;
  readonly account: bigint;
  readonly settings: App['settings'];
  // The unread counts of direct conversations, by id.
  readonly unread: ReadonlySignal<ReadonlyMap<bigint, number>>;
  readonly rows: ReadonlySignal<readonly ConversationRow[]>;
  readonly isLoaded: () => boolean; // Whether the counts in `unread` and `rows` are known. Reactive.
  readonly activity: Pick<ActivityModel, 'isAvailable' | 'settled' | 'unreadMessages' | 'unreadReplies'>;
  readonly preferences: Pick<StoredPreferences, 'levelOf' | 'quietHours'>;
  readonly people: People;
  readonly plainText: PlainText;
}

// A message that may cause a notification. Whether it does depends on the message's activity item, so the
// notifier waits until the activity items have been reloaded before it decides.
interface Candidate {
  message: Message;
  readonly editedAt?: bigint; // The position of the edit that may have added a mention.
}

export class Notifier {
  // The messages that wait to be considered for a notification in the next batch. Keyed by message id, in
  // order of arrival.
  readonly #waiting = new Map<bigint, Candidate>();
  // The newest room messages that did not qualify for a notification when they were examined, by message id.
  // A busy cluster creates activity items late, so these messages are examined again when the cluster reports
  // such late items.
  readonly #awaitingItem = new Map<bigint, Candidate>();
  readonly #stopWatching: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #sounded_ms = 0;
  readonly #context: NotifierContext;

  constructor(context: NotifierContext) {
    this.#context = context;
    const { tabs, notifications } = context;
    tabs.listen((message) => {
      if (message.kind !== 'in_front') return;
      this.#waiting.clear();
      this.#awaitingItem.clear();
    });
    // Join the ids of the unread conversations into a string, because a signal compares strings by value. The
    // effect below then runs only when those ids change, and not for every message in a busy room.
    const unreadKey = computed(() => (context.isLoaded() ? this.#unreadIds().join() : undefined));
    this.#stopWatching = effect(() => {
      if (tabs.isLeader.value && unreadKey.value !== undefined)
        notifications.close(({ conversationId }) => !this.#unreadIds().includes(conversationId));
    });
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#waiting.clear();
    this.#stopWatching();
    this.#context.notifications.close(() => true);
  }

  apply(response: WatchResponse): void {
    const { event, position } = response;
    if (isLateActivity(response)) for (const candidate of this.#awaitingItem.values()) this.#add(candidate);
    if (event.case === 'message' && this.#mayNotify(event.value)) this.#add({ message: event.value });
    if (event.case === 'deleted') this.#withdraw(event.value.messageIds);
    const message = event.case === 'messageChanged' && changesText(event.value) && event.value.message;
    if (!message) return;
    if (message.details?.retracted) this.#withdraw([message.id]);
    else this.#onEdited(message, position);
  }

  #onEdited(message: Message, position: bigint): void {
    const { account, tabs, notifications, plainText, settings } = this.#context;
    const awaiting = this.#awaitingItem.get(message.id);
    if (awaiting) awaiting.message = message;
    const candidate = this.#waiting.get(message.id);
    if (candidate) candidate.message = message;
    else if (mentions(message, account)) this.#add({ message, editedAt: position });
    if (tabs.isLeader.peek() && !settings.hideText.peek())
      notifications.updateBody(message.id, async () => lastLine(await plainText(message.body)));
  }

  // Cancels the waiting notifications for deleted messages, and closes those that are already shown.
  #withdraw(ids: readonly bigint[]): void {
    for (const id of ids) {
      this.#waiting.delete(id);
      this.#awaitingItem.delete(id);
    }
    if (this.#context.tabs.isLeader.peek())
      this.#context.notifications.close(({ messageId }) => ids.includes(messageId));
  }

  #rowOf({ roomId }: Message): ConversationRow | undefined {
    return this.#context.rows.peek().find(({ room }) => room?.id === roomId);
  }

  #mayNotify(message: Message): boolean {
    const { account } = this.#context;
    if (message.senderId === account) return false;
    if (message.roomId === 0n) return !message.read;
    const isForMe = mentions(message, account) || repliesTo(message, account) || threadIdOf(message) !== 0n;
    return isForMe || this.#rowOf(message)?.level === 'all';
  }

  #add(candidate: Candidate): void {
    const { tabs, notifications } = this.#context;
    if (notifications.isInForeground()) {
      tabs.post({ kind: 'in_front' });
    } else if (tabs.isLeader.peek() && !this.#isReplayed(candidate)) {
      this.#waiting.set(candidate.message.id, candidate);
      this.#timer ??= setTimeout(() => void this.#flush(), kBatchDelay_ms);
    }
  }

  // Whether the message is an old one that a resumed stream is replaying. The message must be older than
  // kReplayAge_ms, and the stream must have started only recently. The age alone would be unreliable, because
  // this machine's clock may be wrong.
  #isReplayed({ message, editedAt }: Candidate): boolean {
    const at = dateOf(editedAt === undefined ? message.sentAt : message.details?.editedAt);
    return this.#context.feed.mayReplay && Date.now() - Number(at) > kReplayAge_ms;
  }

  // Returns the ids of the direct conversations that have unread messages, and of the rooms that have an
  // unread activity item. A room whose notification level is 'all' is included if it has any unread message.
  #unreadIds(): bigint[] {
    const rooms = this.#context.rows.value.flatMap(({ room, level, unread, forMe }) =>
      room && (forMe > 0 || (level === 'all' && unread > 0)) ? room.id : [],
    );
    return [...rooms, ...[...this.#context.unread.value].flatMap(([id, count]) => (count > 0 ? id : []))];
  }

  // Returns why a message deserves a notification:
  // - 'activity': the message has an unread activity item, is a reply in a followed thread of a room, or is a
  //   thread-only reply in a direct conversation.
  // - 'conversation': any other reason, for example that the conversation's notification level is 'all'.
  // Returns undefined if the message deserves no notification, or has been read meanwhile.
  #reasonFor({ message, editedAt }: Candidate): 'activity' | 'conversation' | undefined {
    const { account, activity, preferences, unread } = this.#context;
    const id = message.conversationId;
    if (message.roomId === 0n) {
      const level = preferences.levelOf(id);
      const isForMe = threadIdOf(message) !== 0n || message.details?.replyTo?.senderId === account;
      const isWanted = level === 'all' || (level === 'mentions' && isForMe);
      if (!isWanted || !unread.peek().get(id)) return undefined;
      // Return 'activity' for a thread-only reply, although it has no activity item, so that a click on the
      // notification opens the reply's thread.
      return message.details?.threadOnly ? 'activity' : 'conversation';
    }
    const row = this.#rowOf(message);
    if (!row?.room || row.level === 'nothing') return undefined;
    const item = activity.unreadMessages.peek().get(message.id);
    // Muting a room silences @all, but not a mention of the user's name.
    const isItem = item !== undefined && !(row.room.muted && item.kind === ActivityKind.ALL);
    if (editedAt !== undefined) return isItem && item.orderId >= editedAt ? 'activity' : undefined;
    if (isItem || activity.unreadReplies(threadIdOf(message)) > 0) return 'activity';
    if (message.details?.threadOnly) return undefined;
    // Also notify of a mention that has no activity item. An old state format has no items, and the items for
    // @all in a large room are created later.
    const mayLackItem = !activity.isAvailable.peek() || message.details?.mentionsAll;
    const isMention =
      mayLackItem && mentions(message, account, !row.room.muted) && row.unread + row.forMe > 0;
    return isMention || (row.level === 'all' && row.unread > 0) ? 'conversation' : undefined;
  }

  async #flush(): Promise<void> {
    this.#timer = undefined;
    const due = [...this.#waiting.values()];
    await this.#context.activity.settled();
    // Choose one message per conversation to notify of: the last whose reason is 'activity', or else the last
    // whose reason is 'conversation'.
    const chosen = new Map<bigint, { candidate: Candidate; isActivity: boolean }>();
    for (const candidate of due) {
      if (!this.#waiting.has(candidate.message.id)) continue;
      const reason = this.#reasonFor(candidate);
      const id = candidate.message.conversationId;
      if (!reason && candidate.message.roomId !== 0n) this.#awaitItem(candidate);
      if (reason === 'activity' || (reason && !chosen.get(id)?.isActivity))
        chosen.set(id, { candidate, isActivity: reason === 'activity' });
    }
    // A notification also covers the earlier messages of its conversation, so those messages need not wait
    // for their activity items any longer.
    for (const [id, { message }] of this.#awaitingItem) {
      const notified = chosen.get(message.conversationId);
      if (notified && id <= notified.candidate.message.id) this.#awaitingItem.delete(id);
    }
    for (const { candidate, isActivity } of chosen.values()) await this.#notify(candidate, isActivity);
    for (const { message } of due) this.#waiting.delete(message.id);
  }

  #awaitItem(candidate: Candidate): void {
    this.#awaitingItem.set(candidate.message.id, candidate);
    for (const id of [...this.#awaitingItem.keys()].slice(0, -kMaxAwaitingItem))
      this.#awaitingItem.delete(id);
  }

  async #notify(candidate: Candidate, isActivity: boolean): Promise<void> {
    const { notifications, settings, preferences, people, account, plainText } = this.#context;
    const { message } = candidate;
    const body = lastLine(await plainText(message.body));
    // The message may have been edited or deleted while its text was being converted.
    if (candidate.message !== message) return this.#notify(candidate, isActivity);
    if (!this.#waiting.delete(message.id) || notifications.isInForeground()) return;
    if (!this.#reasonFor(candidate) || isQuietAt(new Date(), preferences.quietHours.peek())) return;
    const playsSound = settings.sound.peek() && Date.now() - this.#sounded_ms > kMinSoundInterval_ms;
    if (playsSound) this.#sounded_ms = Date.now();
    // `playSound` returns false if the browser does not allow this tab to play the sound. The notification is
    // then not silent, so that the system plays its own sound.
    const silent = !playsSound || notifications.playSound();
    const peer = peerOf(message, account).name;
    const displayName = people.profile(message.senderId)?.displayName;
    const sender = displayName ? `${displayName} (${message.sender})` : message.sender;
    const place = this.#rowOf(message)?.group ? 'a group' : peer;
    const thread = threadIdOf(message) === 0n ? '' : 'a thread in ';
    const directTitle = thread === '' ? sender : `${sender} in a thread`;
    const title = message.roomId === 0n ? directTitle : `${sender} in ${thread}${place}`;
    const { conversationId, id: messageId } = message;
    const text = settings.hideText.peek() ? { title: 'Parley', body: 'New message' } : { title, body };
    if (settings.notify.peek())
      notifications.show({ conversationId, messageId, isActivity, peer, silent, ...text });
  }
}
