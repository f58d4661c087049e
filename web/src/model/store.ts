// What outlives a reload, in IndexedDB: the outbox, and the last page of conversations for a start without a node.
// Where there is no IndexedDB it lives as long as the page.
import type { Quoted } from './contract';
import type { FileFacts } from './files/contract';

// Stored beside its entry, which is written again at every step; they come and go in one transaction.
export interface Attachment {
  readonly facts: FileFacts;
  readonly data: Blob;
  readonly preview: Blob | undefined;
}

export interface OutboxFile extends FileFacts {
  readonly requestId?: string; // of its CreateFile
  readonly id?: bigint;
  readonly isWritten?: boolean;
}

export interface OutboxEntry {
  readonly sequence: number; // given by the store: the order of sending, over all tabs
  readonly key: string; // of the message that shows it
  readonly account: string; // account ids as decimal strings: IndexedDB knows no bigint keys
  readonly recipient: string;
  readonly recipientId?: string;
  readonly roomId?: string; // then `recipient` only names it
  readonly replyTo?: Quoted;
  readonly body: string;
  readonly files?: readonly OutboxFile[];
  // Made at the first attempt and stored before it: whoever finds it asks again under the same one.
  readonly requestId?: string;
  // sending: the first attempt was begun. asking: its outcome is unknown. failed: decided, or given up.
  readonly state: 'queued' | 'sending' | 'asking' | 'failed';
  readonly failure?: string;
  readonly canRetry?: boolean;
}

export type NewEntry = Omit<OutboxEntry, 'sequence'>;

// What was there, and what is now. Undefined: nothing.
export interface Change {
  readonly before: OutboxEntry | undefined;
  readonly after: OutboxEntry | undefined;
}

export interface Store {
  readonly isShared: boolean; // by all tabs of this browser
  add(entry: NewEntry, attachments?: readonly Attachment[]): Promise<OutboxEntry>;
  attachments(key: string): Promise<readonly Attachment[]>;
  list(account: string): Promise<OutboxEntry[]>; // in the order of sending
  // Changes an entry that is there as `change` says (undefined: takes it out).
  update(sequence: number, change: (entry: OutboxEntry) => OutboxEntry | undefined): Promise<Change>;
  keep(name: string, bytes: Uint8Array): Promise<void>;
  kept(name: string): Promise<Uint8Array | undefined>;
  forgetKept(account: string): Promise<void>; // what was read for it; the outbox stays
}

export type Databases = Pick<IDBFactory, 'open'>;

const kDatabase = 'parley';
const kVersion = 1; // a higher one would not open while a tab still runs an older page

// Entries with files are filed apart: such a tab would send their text alone.
const withFiles = (account: string): string => `${account}+files`;
const attachmentsName = (key: string): string => `files.${key}`;

export async function openStore(factory: Databases | undefined): Promise<Store> {
  if (!factory) return new MemoryStore();
  try {
    return new DatabaseStore(await openDatabase(factory));
  } catch {
    return new MemoryStore();
  }
}

function openDatabase(factory: Databases): Promise<IDBDatabase> {
  return new Promise((resolve, reject) => {
    const opening = factory.open(kDatabase, kVersion);
    opening.onupgradeneeded = () => {
      const outbox = opening.result.createObjectStore('outbox', { keyPath: 'sequence', autoIncrement: true });
      outbox.createIndex('account', 'account');
      opening.result.createObjectStore('kept');
    };
    opening.onsuccess = () => { resolve(opening.result); };
    opening.onerror = () => { reject(opening.error ?? new Error('no database')); };
  });
}

class DatabaseStore implements Store {
  readonly isShared = true;

  constructor(private readonly database: IDBDatabase) {}

  async add(entry: NewEntry, attachments: readonly Attachment[] = []): Promise<OutboxEntry> {
    const sequence = await this.run('outbox', 'readwrite', (store) => {
      if (!entry.files) return store.add(entry);
      store.transaction.objectStore('kept').put(attachments, attachmentsName(entry.key));
      return store.add({ ...entry, account: withFiles(entry.account) });
    }, entry.files && ['kept']);
    return { ...entry, sequence: Number(sequence) };
  }

  async attachments(key: string): Promise<readonly Attachment[]> {
    return await this.run<Attachment[] | undefined>('kept', 'readonly', (store) => store.get(attachmentsName(key))) ?? [];
  }

  async list(account: string): Promise<OutboxEntry[]> {
    const both = IDBKeyRange.bound(account, withFiles(account)); // no other id is between: + sorts before the digits
    const entries = await this.run<OutboxEntry[]>('outbox', 'readonly', (store) => store.index('account').getAll(both));
    return entries.sort((a, b) => a.sequence - b.sequence);
  }

  // Read and written in one transaction: two tabs never overwrite each other.
  update(sequence: number, change: (entry: OutboxEntry) => OutboxEntry | undefined): Promise<Change> {
    return new Promise((resolve, reject) => {
      const transaction = this.database.transaction(['outbox', 'kept'], 'readwrite', { durability: 'strict' });
      const store = transaction.objectStore('outbox');
      const reading = store.get(sequence) as IDBRequest<OutboxEntry | undefined>;
      let result: OutboxEntry | undefined;
      reading.onsuccess = () => {
        if (!reading.result) return;
        result = change(reading.result);
        if (!result && reading.result.files) transaction.objectStore('kept').delete(attachmentsName(reading.result.key));
        if (!result) store.delete(sequence);
        else if (result !== reading.result) store.put(result);
      };
      transaction.oncomplete = () => { resolve({ before: reading.result, after: result }); };
      transaction.onabort = () => { reject(transaction.error ?? new Error('the outbox cannot be written')); };
    });
  }

  async keep(name: string, bytes: Uint8Array): Promise<void> {
    await this.run('kept', 'readwrite', (store) => store.put(bytes, name));
  }

  kept(name: string): Promise<Uint8Array | undefined> {
    return this.run<Uint8Array | undefined>('kept', 'readonly', (store) => store.get(name));
  }

  async forgetKept(account: string): Promise<void> {
    const range = IDBKeyRange.bound(`${account}.`, `${account}/`);
    await this.run('kept', 'readwrite', (store) => store.delete(range));
  }

  private run<T>(name: string, mode: IDBTransactionMode, act: (store: IDBObjectStore) => IDBRequest, others: readonly string[] = []): Promise<T> {
    return new Promise((resolve, reject) => {
      const transaction = this.database.transaction([name, ...others], mode, { durability: 'strict' });
      const request = act(transaction.objectStore(name));
      transaction.oncomplete = () => { resolve(request.result as T); };
      transaction.onabort = () => { reject(transaction.error ?? new Error(`${name} cannot be used`)); };
    });
  }
}

class MemoryStore implements Store {
  readonly isShared = false;
  private entries: OutboxEntry[] = [];
  private readonly bytes = new Map<string, Uint8Array>();
  private readonly attached = new Map<string, readonly Attachment[]>();
  private sequence = 0;

  attachments(key: string): Promise<readonly Attachment[]> {
    return Promise.resolve(this.attached.get(key) ?? []);
  }
  add(entry: NewEntry, attachments: readonly Attachment[] = []): Promise<OutboxEntry> {
    this.attached.set(entry.key, attachments);
    const added = { ...entry, sequence: ++this.sequence };
    this.entries.push(added);
    return Promise.resolve(added);
  }
  list(account: string): Promise<OutboxEntry[]> {
    return Promise.resolve(this.entries.filter((entry) => entry.account === account));
  }
  update(sequence: number, change: (entry: OutboxEntry) => OutboxEntry | undefined): Promise<Change> {
    const at = this.entries.findIndex((entry) => entry.sequence === sequence);
    const entry = this.entries[at];
    if (!entry) return Promise.resolve({ before: undefined, after: undefined });
    const changed = change(entry);
    if (changed) this.entries[at] = changed;
    else this.entries.splice(at, 1);
    if (!changed) this.attached.delete(entry.key);
    return Promise.resolve({ before: entry, after: changed });
  }
  keep(name: string, bytes: Uint8Array): Promise<void> {
    this.bytes.set(name, bytes);
    return Promise.resolve();
  }
  kept(name: string): Promise<Uint8Array | undefined> {
    return Promise.resolve(this.bytes.get(name));
  }
  forgetKept(account: string): Promise<void> {
    for (const name of [...this.bytes.keys()]) if (name.startsWith(`${account}.`)) this.bytes.delete(name);
    return Promise.resolve();
  }
}
