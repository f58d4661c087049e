// Delays the change from the connection state 'live' to 'reconnecting' or 'read_only', so that the user sees
// no banner for a brief interruption such as a failover. All other changes are reported immediately.
import { effect, signal, type ReadonlySignal } from '@preact/signals';

import type { Connection } from '../contract/app';

const kDebounce_ms = 2_500;

export class ConnectionDebouncer {
  readonly #reported = signal<Connection>({ kind: 'connecting' });
  readonly #stopWatching: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(state: ReadonlySignal<Connection>, debounce_ms = kDebounce_ms) {
    this.#stopWatching = effect(() => {
      const now = state.value;
      const mayBeBrief = now.kind === 'reconnecting' || now.kind === 'read_only';
      if (mayBeBrief && this.#reported.peek().kind === 'live') {
        this.#timer ??= setTimeout(() => this.#report(state.peek()), debounce_ms);
      } else {
        this.#report(now);
      }
    });
  }

  get connection(): ReadonlySignal<Connection> {
    return this.#reported;
  }

  close(): void {
    this.#stopWatching();
    clearTimeout(this.#timer);
  }

  #report(connection: Connection): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#reported.value = connection;
  }
}
