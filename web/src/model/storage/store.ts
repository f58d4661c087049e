// The data that survives a reload, in IndexedDB: the outbox, and cached lists with which the app can start
// while no node is reachable. An outbox entry that IndexedDB rejects is kept in its tab's memory.
//
// Attachment, OutboxFile and OutboxEntry are stored as they are, so their field names, and the values of
// OutboxEntry's `state`, must not change.
import { computed, signal, type ReadonlySignal } from '@preact/signals';

import type { FileMetadata } from '../contract/files';
import type { QuotedMessage } from '../contract/messages';
import { Database, type DatabaseFactory } from './database';

// A file's content. It is stored separately from its outbox entry, because that entry is rewritten at every
// step of sending. The content and the entry are added in one transaction, and deleted in one.
export interface Attachment {
  readonly facts: FileMetadata;
  readonly data: Blob;
  readonly preview: Blob | undefined;
}

export interface OutboxFile extends FileMetadata {
  readonly requestId?: string; // The request id of its CreateFile call.
  readonly id?: bigint;
  readonly isWritten?: boolean;
}

export interface OutboxEntry {
  // Assigned by the store, and defines the sending order across all tabs. Negative for an entry in memory.
  readonly sequence: number;
  readonly key: string; // The key of the ShownMessage that displays this entry.
  // The account's id as a decimal string, because a bigint cannot be an IndexedDB key. An entry that was read
  // from the database may have a suffix after the id (see accountKeyOf).
  readonly account: string;
  readonly recipient: string;
  readonly recipientId?: string;
  readonly roomId?: string; // If set, `recipient` is only the room's name for display.
  readonly replyTo?: QuotedMessage;
  readonly threadId?: string;
  readonly alsoToRoom?: boolean;
  readonly body: string;
  readonly files?: readonly OutboxFile[];
  // Created and saved before the first attempt. Retries from all tabs use this id. It is replaced only if no
  // attempt with it can take effect.
  readonly requestId?: string;
  // 'sending' means that a tab has started sending. 'asking' means that the outcome is unknown and the
  // message is being retried. 'failed' means that it was refused or given up.
  readonly state: 'queued' | 'sending' | 'asking' | 'failed';
  readonly failure?: string;
  readonly canRetry?: boolean;
}

// An entry in memory is invisible to other tabs, and is lost when its tab closes.
export const isInMemory = ({ sequence }: Pick<OutboxEntry, 'sequence'>): boolean => sequence < 0;

export type NewEntry = Omit<OutboxEntry, 'sequence'>;

// An entry before and after an update. Undefined means that the entry does not exist.
export interface Change {
  readonly before: OutboxEntry | undefined;
  readonly after: OutboxEntry | undefined;
}

// `add` and `list` always succeed. The other methods can reject with a DatabaseError while IndexedDB fails.
export interface Store {
  readonly isShared: boolean; // Whether all tabs of this browser see the same data.
  // True while the saved outbox entries cannot be read or updated.
  readonly isFailing: ReadonlySignal<boolean>;
  add(entry: NewEntry, attachments?: readonly Attachment[]): Promise<OutboxEntry>;
  attachments(key: string): Promise<readonly Attachment[]>;
  list(account: string): Promise<OutboxEntry[]>; // Returns the entries in sending order.
  // Replaces an existing entry with the result of `change`, or deletes it if that result is undefined.
  update(sequence: number, change: (entry: OutboxEntry) => OutboxEntry | undefined): Promise<Change>;
  putCached(name: string, bytes: Uint8Array): Promise<void>;
  getCached(name: string): Promise<Uint8Array | undefined>;
  // Replaces a cached value with the result of `change`. Does nothing if no such value exists.
  updateCached(name: string, change: (bytes: Uint8Array) => Uint8Array): Promise<void>;
  cachedPageNames(account: string): Promise<string[]>; // Returns the names of the account's cached pages of messages.
  // Deletes the account's cached data, or only its cached pages of messages. The outbox is kept.
  clearCache(account: string, onlyMessages?: boolean): Promise<void>;
}

const kDatabase = 'parley';
// Do not raise this version. Tabs that still run an older release share the database, and IndexedDB cannot have it
// open under two versions at once.
const kVersion = 1;

// Entries with files, and replies in threads, are stored under the account's key plus a suffix, where an
// older release does not look. A tab that runs such a release would otherwise send their text without the
// files, or outside the thread.
const accountKeyForThreads = (account: string): string => `${account}+threads`;
function accountKeyOf({ account, threadId, files }: NewEntry): string {
  if (threadId !== undefined) return accountKeyForThreads(account);
  return files ? `${account}+files` : account;
}
const attachmentsKey = (key: string): string => `files.${key}`;

// Returns the lower and upper bound of an account's cache keys. The key of a page of messages is "ACCOUNT.c"
// followed by digits. The character ':' sorts right after '9', so "ACCOUNT.c:" is an upper bound for those
// keys.
const cacheRange = (account: string, onlyMessages = false): [string, string] =>
  onlyMessages ? [`${account}.c0`, `${account}.c:`] : [`${account}.`, `${account}/`];

export function openStore(factory: DatabaseFactory | undefined): Promise<Store> {
  if (!factory) return Promise.resolve(new MemoryStore());
  return Promise.resolve(
    new FallbackStore(new DatabaseStore(new Database(() => factory.open(kDatabase, kVersion), createSchema))),
  );
}

function createSchema(database: IDBDatabase): void {
  const outbox = database.createObjectStore('outbox', { keyPath: 'sequence', autoIncrement: true });
  outbox.createIndex('account', 'account');
  database.createObjectStore('kept');
  // Make the sequence numbers start at the current time, by adding and deleting an entry with that number. If
  // the database was just cleared, a tab may still be sending an old entry, and a new entry must not get the
  // same number.
  const sequence = Date.now();
  outbox.add({ sequence });
  outbox.delete(sequence);
}

class DatabaseStore {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  add(entry: NewEntry, attachments: readonly Attachment[] = []): Promise<OutboxEntry> {
    const account = accountKeyOf(entry);
    return this.#database.transact(['outbox', 'kept'], 'readwrite', (transaction) => {
      const store = transaction.objectStore('outbox');
      if (entry.files) transaction.objectStore('kept').put(attachments, attachmentsKey(entry.key));
      const adding = store.add({ ...entry, account });
      // This may be a retry of a transaction that committed just before its connection closed. If so, keep
      // the earlier copy and delete the new one.
      const reading = store.index('account').getAll(account) as IDBRequest<OutboxEntry[]>;
      const first = (): number =>
        reading.result.find(({ key }) => key === entry.key)?.sequence ?? Number(adding.result);
      reading.onsuccess = () => {
        if (first() !== adding.result) store.delete(adding.result);
      };
      return () => ({ ...entry, sequence: first() });
    });
  }

  async attachments(key: string): Promise<readonly Attachment[]> {
    return (
      (await this.#run<Attachment[] | undefined>('kept', 'readonly', (store) =>
        store.get(attachmentsKey(key)),
      )) ?? []
    );
  }

  async list(account: string): Promise<OutboxEntry[]> {
    // This range covers the key `account` and the keys `account+files` and `account+threads`. An account id consists of
    // digits, and + sorts before the digits, so no other account's key falls into the range.
    const keys = IDBKeyRange.bound(account, accountKeyForThreads(account));
    const entries = await this.#run<OutboxEntry[]>('outbox', 'readonly', (store) =>
      store.index('account').getAll(keys),
    );
    return entries.sort((a, b) => a.sequence - b.sequence);
  }

  // Uses one transaction to read and write the entry, so that two tabs cannot overwrite each other's changes.
  update(sequence: number, change: (entry: OutboxEntry) => OutboxEntry | undefined): Promise<Change> {
    return this.#database.transact(['outbox', 'kept'], 'readwrite', (transaction) => {
      const store = transaction.objectStore('outbox');
      const reading = store.get(sequence) as IDBRequest<OutboxEntry | undefined>;
      let result: OutboxEntry | undefined;
      reading.onsuccess = () => {
        if (!reading.result) return;
        result = change(reading.result);
        if (!result && reading.result.files)
          transaction.objectStore('kept').delete(attachmentsKey(reading.result.key));
        if (!result) store.delete(sequence);
        else if (result !== reading.result) store.put(result);
      };
      return () => ({ before: reading.result, after: result });
    });
  }

  async putCached(name: string, bytes: Uint8Array): Promise<void> {
    await this.#run('kept', 'readwrite', (store) => store.put(bytes, name));
  }

  getCached(name: string): Promise<Uint8Array | undefined> {
    return this.#run<Uint8Array | undefined>('kept', 'readonly', (store) => store.get(name));
  }

  // Uses one transaction to read and write the value, so that no other write can come in between. The write thus
  // cannot restore a value that a logout has deleted, for example.
  updateCached(name: string, change: (bytes: Uint8Array) => Uint8Array): Promise<void> {
    return this.#database.transact(['kept'], 'readwrite', (transaction) => {
      const store = transaction.objectStore('kept');
      const reading = store.get(name) as IDBRequest<Uint8Array | undefined>;
      reading.onsuccess = () => {
        const changed = reading.result && change(reading.result);
        if (changed !== reading.result) store.put(changed, name);
      };
      return () => undefined;
    });
  }

  cachedPageNames(account: string): Promise<string[]> {
    const range = IDBKeyRange.bound(...cacheRange(account, true));
    return this.#run<string[]>('kept', 'readonly', (store) => store.getAllKeys(range));
  }

  async clearCache(account: string, onlyMessages?: boolean): Promise<void> {
    const range = IDBKeyRange.bound(...cacheRange(account, onlyMessages));
    await this.#run('kept', 'readwrite', (store) => store.delete(range));
  }

  #run<T>(name: string, mode: IDBTransactionMode, act: (store: IDBObjectStore) => IDBRequest): Promise<T> {
    return this.#database.transact([name], mode, (transaction) => {
      const request = act(transaction.objectStore(name));
      return () => request.result as T;
    });
  }
}

// Saves outbox entries in IndexedDB where possible, and otherwise in memory: the database may be unavailable
// or full, and a private window of WebKit stores no Blobs. Once an entry is in the database, it never moves
// to memory, even if the database fails later. If the entry did move, the database could keep its copy, and
// another tab could then send the same message too.
class FallbackStore implements Store {
  readonly isShared = true;
  readonly isFailing = computed(() => this.#listFailed.value || this.#entryFailed.value);
  readonly #listFailed = signal(false);
  readonly #entryFailed = signal(false);
  readonly #memory = new MemoryStore();
  // For each account, the outbox entries from the last successful read of the database. `list` returns these
  // entries while the database cannot be read.
  readonly #lastListed = new Map<string, OutboxEntry[]>();
  readonly #saved: DatabaseStore;

  constructor(saved: DatabaseStore) {
    this.#saved = saved;
  }

  async add(entry: NewEntry, attachments?: readonly Attachment[]): Promise<OutboxEntry> {
    // An entry in the database could be sent before an earlier entry that is waiting in memory. To keep the
    // order, the new entry goes to memory too if such an entry exists. This applies only if both entries have
    // files or neither has, because a message without files need not wait for an upload.
    const mustFollow = (await this.#memory.list(entry.account)).some(
      ({ state, files }) => state !== 'failed' && !files === !entry.files,
    );
    const added = mustFollow ? undefined : await this.#saved.add(entry, attachments).catch(() => undefined);
    return added ?? this.#memory.add(entry, attachments);
  }

  async attachments(key: string): Promise<readonly Attachment[]> {
    const inMemory = await this.#memory.attachments(key);
    return inMemory.length > 0 ? inMemory : this.#saved.attachments(key);
  }

  async list(account: string): Promise<OutboxEntry[]> {
    const listed = await this.#saved.list(account).catch(() => undefined);
    this.#listFailed.value = !listed;
    if (listed) this.#lastListed.set(account, listed);
    if (listed?.length === 0) this.#entryFailed.value = false;
    return [...(this.#lastListed.get(account) ?? []), ...(await this.#memory.list(account))];
  }

  async update(sequence: number, change: (entry: OutboxEntry) => OutboxEntry | undefined): Promise<Change> {
    if (isInMemory({ sequence })) return this.#memory.update(sequence, change);
    try {
      const result = await this.#saved.update(sequence, change);
      this.#entryFailed.value = false;
      return result;
    } catch (error) {
      this.#entryFailed.value = true;
      throw error;
    }
  }

  putCached(name: string, bytes: Uint8Array): Promise<void> {
    return this.#saved.putCached(name, bytes);
  }

  getCached(name: string): Promise<Uint8Array | undefined> {
    return this.#saved.getCached(name);
  }

  updateCached(name: string, change: (bytes: Uint8Array) => Uint8Array): Promise<void> {
    return this.#saved.updateCached(name, change);
  }

  cachedPageNames(account: string): Promise<string[]> {
    return this.#saved.cachedPageNames(account);
  }

  clearCache(account: string, onlyMessages?: boolean): Promise<void> {
    return this.#saved.clearCache(account, onlyMessages);
  }
}

class MemoryStore implements Store {
  readonly isShared = false;
  readonly isFailing = signal(false);
  #entries: OutboxEntry[] = [];
  readonly #bytes = new Map<string, Uint8Array>();
  readonly #attached = new Map<string, readonly Attachment[]>();
  #sequence = 0;

  attachments(key: string): Promise<readonly Attachment[]> {
    return Promise.resolve(this.#attached.get(key) ?? []);
  }
  add(entry: NewEntry, attachments: readonly Attachment[] = []): Promise<OutboxEntry> {
    this.#attached.set(entry.key, attachments);
    const added = { ...entry, sequence: --this.#sequence };
    this.#entries.push(added);
    return Promise.resolve(added);
  }
  list(account: string): Promise<OutboxEntry[]> {
    return Promise.resolve(this.#entries.filter((entry) => entry.account === account));
  }
  update(sequence: number, change: (entry: OutboxEntry) => OutboxEntry | undefined): Promise<Change> {
    const at = this.#entries.findIndex((entry) => entry.sequence === sequence);
    const entry = this.#entries[at];
    if (!entry) return Promise.resolve({ before: undefined, after: undefined });
    const changed = change(entry);
    if (changed) this.#entries[at] = changed;
    else this.#entries.splice(at, 1);
    if (!changed) this.#attached.delete(entry.key);
    return Promise.resolve({ before: entry, after: changed });
  }
  putCached(name: string, bytes: Uint8Array): Promise<void> {
    this.#bytes.set(name, bytes);
    return Promise.resolve();
  }
  getCached(name: string): Promise<Uint8Array | undefined> {
    return Promise.resolve(this.#bytes.get(name));
  }
  updateCached(name: string, change: (bytes: Uint8Array) => Uint8Array): Promise<void> {
    const bytes = this.#bytes.get(name);
    if (bytes) this.#bytes.set(name, change(bytes));
    return Promise.resolve();
  }
  cachedPageNames(account: string): Promise<string[]> {
    const [first, last] = cacheRange(account, true);
    return Promise.resolve([...this.#bytes.keys()].filter((name) => name >= first && name <= last));
  }
  clearCache(account: string, onlyMessages?: boolean): Promise<void> {
    const [first, last] = cacheRange(account, onlyMessages);
    for (const name of [...this.#bytes.keys()]) if (name >= first && name <= last) this.#bytes.delete(name);
    return Promise.resolve();
  }
}
