// A cache of the messages that links in other messages point to. It holds only messages from the user's own
// conversations, because no event would report the deletion of any other message.
import { signal, type Signal } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import { MessageService, type Message, type WatchResponse } from '../../gen/parley/v1/api_pb';
import { toOutcome } from '../common/outcomes';
import { changesText } from '../common/text_changes';
import type { ListedMessage } from '../contract/activity';
import { messageLister } from './shown_messages';

// This must exceed the number of linked messages that the views can show at once. Otherwise the entries for
// the links on screen would keep evicting each other.
const kMaxEntries = 4_000;

export class LinkedMessages {
  // An entry's signal holds undefined while the message is loading, or if the message is unavailable. When
  // the cache drops an entry, it sets the signal to null. The views that show the message then render again,
  // and request the message again.
  readonly #entries = new Map<bigint, Signal<ListedMessage | undefined | null>>();
  readonly #listed: (message: Message) => ListedMessage;
  readonly #caller: FailoverCaller;
  readonly #account: bigint;

  constructor(caller: FailoverCaller, account: bigint) {
    this.#caller = caller;
    this.#account = account;
    this.#listed = messageLister(account);
  }

  get(messageId: bigint): ListedMessage | undefined {
    return (this.#entries.get(messageId) ?? this.#load(messageId)).value ?? undefined;
  }

  apply({ event }: WatchResponse): void {
    if (event.case === 'messageChanged' && changesText(event.value))
      this.#drop([event.value.message?.id ?? 0n]);
    else if (event.case === 'deleted') this.#drop(event.value.messageIds);
    else if (event.case === 'accountGone') this.clear();
    else if (event.case === 'roomChanged' && event.value.accountIds.includes(this.#account)) this.clear();
  }

  clear(): void {
    this.#drop([...this.#entries.keys()]);
  }

  #load(messageId: bigint) {
    if (this.#entries.size >= kMaxEntries) this.#drop([...this.#entries.keys()].slice(0, 1));
    const entry = signal<ListedMessage | undefined | null>(undefined);
    this.#entries.set(messageId, entry);
    const reading = this.#caller.read(MessageService.method.getMessage, { messageId });
    void toOutcome(reading, ({ message }) => message).then((found) => {
      if (this.#entries.get(messageId) !== entry) return;
      if (found.ok && found.value && !found.value.details?.retracted) entry.value = this.#listed(found.value);
      // After a temporary failure, try again when the link is next rendered.
      if (!found.ok && found.reason !== 'MESSAGE_NOT_FOUND') this.#entries.delete(messageId);
    });
    return entry;
  }

  #drop(ids: readonly bigint[]): void {
    for (const id of ids) {
      const entry = this.#entries.get(id);
      this.#entries.delete(id);
      if (entry) entry.value = null;
    }
  }
}
