// A connection to an IndexedDB database that reopens itself. Browsers close connections at any time: Safari
// does so in background tabs, and every browser does when the site's data is cleared.

export type DatabaseFactory = Pick<IDBFactory, 'open'>;

// An operation on the database failed, and so did its retry.
export class DatabaseError extends Error {}

// Swallows a DatabaseError and rethrows any other error. Pass it to a promise's `catch` where the caller can
// continue without the database.
export function ignoreDatabaseError(error: unknown): undefined {
  if (error instanceof DatabaseError) return undefined;
  throw error;
}

// Some versions of Safari never answer a request to open a database.
const kOpenTimeout_ms = 5_000;

export class Database {
  #connection: Promise<IDBDatabase> | undefined;
  readonly #open: () => IDBOpenDBRequest;
  readonly #createSchema: (database: IDBDatabase) => void;

  constructor(open: () => IDBOpenDBRequest, createSchema: (database: IDBDatabase) => void) {
    this.#open = open;
    this.#createSchema = createSchema;
  }

  // Runs `body` in one transaction. `body` returns a function, which is called after the commit to produce
  // the result. A failed transaction is retried once on a new connection. The first transaction may have been
  // committed although it seemed to fail, so `body` must be safe to run twice.
  async transact<T>(
    stores: readonly string[],
    mode: IDBTransactionMode,
    body: (transaction: IDBTransaction) => () => T,
  ): Promise<T> {
    const attempt = async (): Promise<T> => {
      const connection = (this.#connection ??= this.#connect());
      const database = await connection;
      const ended = new AbortController();
      try {
        return await new Promise<T>((resolve, reject) => {
          const transaction = database.transaction([...stores], mode, { durability: 'strict' });
          const result = body(transaction);
          transaction.oncomplete = () => {
            resolve(result());
          };
          transaction.onabort = () => {
            reject(transaction.error ?? new Error('the transaction was aborted'));
          };
          // Also fail if the connection closes. Chromium fires neither `complete` nor `abort` for a
          // transaction that is committing when the browser closes its connection.
          database.addEventListener('close', () => reject(new Error('the connection was closed')), {
            signal: ended.signal,
          });
        });
      } catch (error) {
        if (this.#connection === connection) this.#connection = undefined;
        database.close();
        throw error;
      } finally {
        ended.abort();
      }
    };
    return attempt()
      .catch(attempt)
      .catch((cause: unknown) => {
        throw new DatabaseError('IndexedDB failed', { cause });
      });
  }

  // Opens a connection to the database. If that times out, later operations fail immediately, until the browser
  // completes the request to open it.
  #connect(): Promise<IDBDatabase> {
    const opened = new Promise<IDBDatabase>((resolve, reject) => {
      const opening = this.#open();
      opening.onupgradeneeded = () => {
        this.#createSchema(opening.result);
      };
      opening.onsuccess = () => {
        resolve(opening.result);
      };
      opening.onerror = () => {
        reject(opening.error ?? new Error('the database cannot be opened'));
      };
    });
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error('the database did not open in time')), kOpenTimeout_ms);
      opened
        .then(
          (database) => {
            // Close this connection when another tab deletes or upgrades the database, because that tab would
            // otherwise be blocked.
            database.onversionchange = () => {
              database.close();
            };
            this.#connection = opened;
            resolve(database);
          },
          (cause: unknown) => {
            this.#connection = undefined;
            reject(new Error('the database cannot be opened', { cause }));
          },
        )
        .finally(() => clearTimeout(timer));
    });
  }
}
