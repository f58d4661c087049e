// What the user has left unfinished in each conversation and thread: the draft, the reply target, the edit in
// progress and the scroll position. The first three are saved in localStorage, so they survive reloads and
// are shared between tabs.
import { batch, computed, effect, signal, type Signal } from '@preact/signals';

import type { Message } from '../../gen/parley/v1/api_pb';
import type { KeyValueStore } from '../browser/platform';
import { quoteOf } from '../common/message_versions';
import { renameKeys } from '../common/names';
import { stableList } from '../common/stable_list';
import type { EditInProgress, QuotedMessage, ScrollAnchor } from '../contract/messages';

type Kind = 'drafts' | 'replyTargets' | 'edits';

const storageKeyOf = (kind: Kind, account: string): string => `parley.${kind}.${account}`;

// Deletes the saved reply targets and edits in progress, and with `includingTexts` also the drafts. A reply
// target or an edit contains the text of a sent message, and such text must not remain in the browser after a
// logout.
export function forgetDrafts(keyValue: KeyValueStore, account: string, includingTexts: boolean): void {
  keyValue.set(storageKeyOf('replyTargets', account), null);
  keyValue.set(storageKeyOf('edits', account), null);
  if (includingTexts) keyValue.set(storageKeyOf('drafts', account), null);
}

// Returns the name under which the draft of a conversation or thread is saved. A room's draft name uses the
// room's id, because a room can be renamed.
export const draftNameOf = (peer: string, roomId: bigint | undefined, threadId?: bigint): string =>
  (roomId === undefined ? peer : `#${roomId.toString()}`) + (threadId ? `/${threadId.toString()}` : '');

// JSON has no bigint, so ids are saved as decimal strings.
const toJson = (value: unknown): string =>
  JSON.stringify(value, (_name, field: unknown) => (typeof field === 'bigint' ? field.toString() : field));

// Keeps one value for each conversation or thread, under the name that draftNameOf() returns, and saves all
// values as one JSON object. A value that equals the constructor's `empty` argument is left out of that
// object.
class SavedValues<T> {
  readonly all = signal<ReadonlyMap<string, T>>(new Map());
  readonly #open = new Map<string, Signal<T>>();
  readonly #keyValue: KeyValueStore;
  readonly #empty: T;

  constructor(
    keyValue: KeyValueStore,
    readonly storageKey: string,
    empty: T,
  ) {
    this.#keyValue = keyValue;
    this.#empty = empty;
    this.reload();
  }

  reload(): void {
    const all = this.#read();
    batch(() => {
      this.all.value = all;
      for (const [name, value] of this.#open) {
        const saved = all.get(name) ?? this.#empty;
        if (toJson(saved) !== toJson(value.peek())) value.value = saved;
      }
    });
  }

  of(name: string): Signal<T> {
    const value = this.#open.get(name) ?? signal(this.#read().get(name) ?? this.#empty);
    if (!this.#open.has(name)) {
      this.#open.set(name, value);
      // The effect looks up the name each time, because rename() can change it.
      effect(() => {
        for (const [current, each] of this.#open) if (each === value) this.#save(current, value.value);
      });
    }
    return value;
  }

  rename(oldName: string, newName: string): void {
    const all = this.#read();
    renameKeys(all, oldName, newName);
    renameKeys(this.#open, oldName, newName);
    this.#write(all);
    this.reload();
  }

  #save(name: string, value: T): void {
    const all = this.#read();
    if (toJson(all.get(name) ?? this.#empty) === toJson(value)) return;
    if (value === this.#empty) all.delete(name);
    else all.set(name, value);
    this.#write(all);
  }

  #write(all: ReadonlyMap<string, T>): void {
    this.#keyValue.set(this.storageKey, all.size === 0 ? null : toJson(Object.fromEntries(all)));
    this.all.value = all;
  }

  #read(): Map<string, T> {
    const hasIds = this.#empty === null;
    try {
      const saved = JSON.parse(this.#keyValue.get(this.storageKey) ?? '{}', (name, field: unknown) =>
        hasIds && name.endsWith('Id') && typeof field === 'string' ? BigInt(field) : field,
      ) as Record<string, T>;
      return new Map(Object.entries(saved));
    } catch {
      return new Map();
    }
  }
}

export class Drafts {
  readonly texts: SavedValues<string>;
  readonly replyTargets: SavedValues<QuotedMessage | null>;
  readonly edits: SavedValues<EditInProgress | null>;
  readonly anchors = new Map<string, ScrollAnchor>();
  // The conversations and threads that have a draft which is not blank, each named by `draftNameOf`. The set
  // changes only when a name is added or removed, not at every keystroke.
  readonly names = computed(() => new Set(this.#nameList.value));
  readonly close: () => void;
  readonly #nameList = stableList(
    () => [...this.texts.all.value].flatMap(([name, text]) => (text.trim() === '' ? [] : name)),
    String,
  );

  constructor(keyValue: KeyValueStore, account: string) {
    this.texts = new SavedValues(keyValue, storageKeyOf('drafts', account), '');
    this.replyTargets = new SavedValues(keyValue, storageKeyOf('replyTargets', account), null);
    this.edits = new SavedValues(keyValue, storageKeyOf('edits', account), null);
    this.close = keyValue.onChange((name) => {
      for (const values of [this.texts, this.replyTargets, this.edits])
        if (values.storageKey === name) values.reload();
    });
  }

  // If `message` was edited, updates the reply targets that quote it. If it was retracted, clears those reply
  // targets, and cancels the user's unfinished edit of the message, if there is one.
  onTextChanged(message: Message): void {
    if (message.details?.retracted) {
      this.onDeleted([message.id]);
      return;
    }
    for (const [name, target] of this.replyTargets.all.peek())
      if (target?.messageId === message.id)
        this.replyTargets.of(name).value = { ...target, text: quoteOf(message).text };
  }

  // Clears the reply targets and edits that refer to the given messages. With `roomId`, it also clears every
  // reply target and edit in that room.
  onDeleted(messageIds: readonly bigint[], roomId?: bigint): void {
    for (const values of [this.replyTargets, this.edits])
      for (const [name, value] of values.all.peek())
        if (messageIds.includes(value?.messageId ?? 0n) || name.split('/')[0] === draftNameOf('', roomId))
          values.of(name).value = null;
  }

  onRenamed(oldName: string, newName: string): void {
    for (const values of [this.texts, this.replyTargets, this.edits]) values.rename(oldName, newName);
  }
}
