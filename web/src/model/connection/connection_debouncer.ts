// Delays bad news about the connection, so that the user sees no banner for a brief interruption such as a
// failover. If the connection was not live before, a problem is shown immediately.
import { effect, signal, type ReadonlySignal } from '@preact/signals';

import type { Connection } from '../contract/app';

const kPatience_ms = 2_500;

export class Told {
  private readonly told = signal<Connection>({ kind: 'connecting' });
  private readonly stopWatching: () => void;
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(state: ReadonlySignal<Connection>, patience_ms = kPatience_ms) {
    this.stopWatching = effect(() => {
      const now = state.value;
      const mayPass = now.kind === 'reconnecting' || now.kind === 'read_only';
      if (mayPass && this.told.peek().kind === 'live') {
        this.timer ??= setTimeout(() => { this.tell(state.peek()); }, patience_ms);
      } else {
        this.tell(now);
      }
    });
  }

  get connection(): ReadonlySignal<Connection> {
    return this.told;
  }

  close(): void {
    this.stopWatching();
    clearTimeout(this.timer);
  }

  private tell(connection: Connection): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    this.told.value = connection;
  }
}
