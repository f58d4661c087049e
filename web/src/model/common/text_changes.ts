// Remembers the edits and deletions that this tab has received, and applies them to copies of messages that no
// timeline keeps up to date: search results, pins, saved messages, shared files, the quotes in the outbox, and cached
// pages.
//
// The changes are remembered, and not only passed on, because a copy can arrive after the event that outdates it. For
// example, a node may read a search result before a deletion, and its response may arrive after the deletion's event.
import { batch, computed, signal, type ReadonlySignal } from '@preact/signals';

import {
  MessageChange,
  type Message,
  type MessageChanged,
  type WatchResponse,
} from '../../gen/parley/v1/api_pb';
import type { QuotedMessage } from '../contract/messages';
import { mapQuotes, newerCopy, quoteOf, unavailableQuote } from './message_versions';

// These two limits bound the memory of a tab that stays open for a long time.
export const kMaxTextChanges = 10_000;
export const kMaxRememberedChars = 4_000_000;

export const changesText = ({ change }: MessageChanged): boolean =>
  change === MessageChange.EDITED || change === MessageChange.RETRACTED;

const changesContent = (event: MessageChanged): boolean =>
  changesText(event) || event.change === MessageChange.FILE_DELETED;

interface TextChange {
  readonly position: bigint;
  readonly message?: Message; // The message after the change. Absent if the user can no longer see the message.
}

const textLengthOf = (change: TextChange | undefined): number => change?.message?.body.length ?? 0;

// In the methods below, `readAt` is the log position at which a node read the copy. Changes up to that position are
// skipped, because the stream can lag behind that node, and an earlier edit must not bring back an earlier text.
// The methods return the same object if the copy is up to date.
export class TextChanges {
  // Increases whenever the remembered changes cannot bring the existing copies up to date. Open lists must then be
  // loaded again.
  readonly generation = signal(0);
  readonly #latest = new Map<bigint, TextChange>(); // The latest change of each message, by message id.
  readonly #revision = signal(0); // Increases whenever a change is added to `#latest`.
  readonly #listedThreads = new Set<bigint>(); // The ids of the threads that lists have loaded in this generation.
  #rememberedChars = 0; // The total length of the texts in `#latest`.

  // Must be called with every event. Returns whether the event has edited or deleted a message, or deleted a file.
  apply({ event: { case: kind, value }, position }: WatchResponse): boolean {
    // These two events remove messages without listing them.
    if (kind === 'accountGone' || (kind === 'roomChanged' && value.roomDeleted)) this.reset();
    // An erasure names the messages that have lost replies, but not their new numbers of replies. A list that shows
    // such a message must be loaded again. The remembered changes stay valid.
    if (kind === 'deleted' && value.changedMessageIds.some((id) => this.#listedThreads.has(id)))
      this.#reloadLists();
    if (kind === 'deleted') this.#record(value.messageIds, { position });
    else if (kind === 'messageChanged' && value.message && changesContent(value))
      this.#record([value.message.id], { position, message: value.message });
    else return false;
    return true;
  }

  // Forgets all changes. Must be called after missed events, because a missed change may have replaced a remembered
  // one, and because a cluster that was restored from a backup reuses message ids.
  reset(): void {
    this.#latest.clear();
    this.#rememberedChars = 0;
    this.#reloadLists();
  }

  // If a list shows how many replies its messages have, it must pass each message to this method. apply() can
  // then reload the lists when an erasure removes a reply to such a message.
  recordListed({ id, details }: Message): void {
    if (details?.thread) this.#listedThreads.add(id);
  }

  // Returns a signal with the result of `build`, which runs again after each edit or deletion. `build` should
  // pass its copies through message() or quote(), so that each run applies the newest changes to them.
  live<T>(build: () => T): ReadonlySignal<T> {
    return computed(() => {
      this.#revision.valueOf(); // Reads the signal, so that `build` runs again after each change.
      return build();
    });
  }

  // Updates the message's own text, the text that it quotes, and the last reply in its thread. Returns undefined if
  // the user can no longer see the message.
  message(copy: Message, readAt = 0n): Message | undefined {
    const change = this.#changeOf(copy.id, readAt);
    const message = change ? change.message && newerCopy(copy, change.message) : copy;
    return message && mapQuotes(message, (quote) => this.quote(quote, readAt));
  }

  // Returns the quote with the quoted message's newest text, or without a sender and a text if the user can no longer
  // see that message.
  quote<T extends QuotedMessage>(copy: T, readAt = 0n): T {
    const change = this.#changeOf(copy.messageId, readAt);
    if (!change || copy.sender === '') return copy;
    if (!change.message) return unavailableQuote(copy);
    const { text } = quoteOf(change.message);
    return text === copy.text ? copy : { ...copy, text };
  }

  #reloadLists(): void {
    this.#listedThreads.clear();
    this.generation.value += 1;
  }

  #changeOf(messageId: bigint, readAt: bigint): TextChange | undefined {
    const change = this.#latest.get(messageId);
    return change && change.position > readAt ? change : undefined;
  }

  #record(messageIds: readonly bigint[], change: TextChange): void {
    batch(() => {
      if (this.#latest.size >= kMaxTextChanges || this.#rememberedChars >= kMaxRememberedChars) this.reset();
      for (const id of messageIds) {
        this.#rememberedChars += textLengthOf(change) - textLengthOf(this.#latest.get(id));
        this.#latest.set(id, change);
      }
      this.#revision.value += 1;
    });
  }
}
