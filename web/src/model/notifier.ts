// Notifies the user of new messages while no tab is in the foreground. Every tab receives each message. A tab
// in the foreground reports that to the others, and the leader tab notifies if no such report arrives.
import { computed, effect, type ReadonlySignal } from '@preact/signals';

import type { Message } from '../gen/parley/v1/api_pb';
import type { NotificationCenter } from './browser/browser_notifications';
import { dateOf } from './common/cluster_reader';
import type { EventFeed } from './connection/event_feed';
import type { TabGroup } from './connection/leader_tab_election';
import type { App } from './contract/app';
import type { People } from './contract/team';
import { lastLine, peerOf } from './conversations/conversation_list';
import type { RoomList } from './rooms/room_list';
import { mentions } from './rooms/room_unread_counts';

const kBatchDelay_ms = 400;
const kReplayAge_ms = 120_000;
const kMinSoundInterval_ms = 3_000; // The minimum time between two sounds.

export interface NotifierContext {
  readonly notifications: NotificationCenter;
  readonly tabs: TabGroup;
  readonly feed: Pick<EventFeed, 'mayReplay'>;
  readonly account: bigint;
  readonly settings: App['settings'];
  readonly unread: ReadonlySignal<ReadonlyMap<bigint, number>>;
  readonly rooms: Pick<RoomList, 'membership' | 'isLoaded' | 'rows'>;
  readonly people: People;
}

// Muting a room silences @all, but not a mention of the user's name.
function shouldNotify(message: Message, { account, rooms }: NotifierContext): boolean {
  if (message.roomId !== 0n) return mentions(message, account, !rooms.membership(message.roomId)?.muted);
  return message.senderId !== account && !message.read;
}

export class Notifier {
  private readonly waiting = new Map<bigint, Message>(); // The newest message of each conversation.
  private readonly stopWatching: () => void;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private sounded_ms = 0;

  constructor(private readonly context: NotifierContext) {
    const { tabs, unread, notifications, rooms } = context;
    const roomsWithMentions = computed(() =>
      rooms.isLoaded.value ? rooms.rows.value.filter(({ room }) => room?.mentions).length : undefined,
    );
    tabs.listen((message) => {
      if (message.kind === 'in_front') this.waiting.clear();
    });
    const notLoaded = unread.peek();
    this.stopWatching = effect(() => {
      if (tabs.isLeader.value && unread.value !== notLoaded && roomsWithMentions.value !== undefined)
        notifications.close((id) => this.#isRead(id));
    });
  }

  close(): void {
    clearTimeout(this.timer);
    this.stopWatching();
    this.context.notifications.close(() => true);
  }

  onMessage(message: Message): void {
    const { tabs, notifications } = this.context;
    if (!shouldNotify(message, this.context)) return;
    if (notifications.isInForeground()) {
      tabs.post({ kind: 'in_front' });
    } else if (tabs.isLeader.peek() && !this.#isReplayed(message)) {
      this.waiting.set(message.conversationId, message);
      this.timer ??= setTimeout(() => this.#flush(), kBatchDelay_ms);
    }
  }

  // Whether the message is an old one that a resumed stream is replaying. Its age alone is not enough,
  // because this machine's clock may be wrong.
  #isReplayed(message: Message): boolean {
    return this.context.feed.mayReplay && Date.now() - Number(dateOf(message.sentAt)) > kReplayAge_ms;
  }

  #isRead(conversationId: bigint): boolean {
    return (
      !this.context.unread.peek().get(conversationId) &&
      !this.context.rooms.membership(conversationId)?.mentionCount
    );
  }

  #flush(): void {
    const { notifications, settings, people, account } = this.context;
    for (const [conversationId, message] of this.waiting) {
      if (this.#isRead(conversationId) || notifications.isInForeground()) continue;
      const playsSound = settings.sound.peek() && Date.now() - this.sounded_ms > kMinSoundInterval_ms;
      if (playsSound) this.sounded_ms = Date.now();
      // If this tab may not play the sound, let the system play its notification sound.
      const silent = !playsSound || notifications.playSound();
      const peer = peerOf(message, account).name;
      const displayName = people.profile(message.senderId)?.displayName;
      const sender = displayName ? `${displayName} (${message.sender})` : message.sender;
      const title = message.roomId === 0n ? sender : `${sender} in ${peer}`;
      if (settings.notify.peek())
        notifications.show({ conversationId, peer, title, body: lastLine(message.body), silent });
    }
    this.waiting.clear();
    this.timer = undefined;
  }
}
