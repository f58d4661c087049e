// An excerpt is a range of older messages that is not adjacent to the loaded end of the conversation. It is
// opened by a jump to a search result, a pinned message or a quote. It grows in both directions as the user
// scrolls, and is merged into the main window when the two meet.
import { batch, signal, type Signal } from '@preact/signals';

import type { ListMessagesResponse } from '../../gen/parley/v1/api_pb';
import { MessageWindow } from './message_window';
import { positionAsOf } from '../common/cluster_reader';

const kAround = 50;
const kPageSize = 100;

export interface ExcerptWorld {
  readonly end: Signal<MessageWindow>;
  readonly page: (beyondId: bigint, newestFirst: boolean, pageSize: number) => Promise<ListMessagesResponse>;
  // Called after each page is loaded. The owner must apply the events after `asOf` to it.
  readonly onRead: (asOf: bigint) => void;
  readonly onJoined: () => void;
}

export class Excerpt {
  readonly window = signal<MessageWindow | undefined>(undefined);
  private visits = 0;

  constructor(private readonly world: ExcerptWorld) {}

  leave(): void {
    this.visits += 1;
    this.window.value = undefined;
  }

  // Opens the excerpt around message `id`. Does nothing if that message is not found.
  async open(id: bigint): Promise<void> {
    const visit = ++this.visits;
    const [older, newer] = await Promise.all([this.world.page(id + 1n, true, kAround), this.world.page(id, false, kAround)]);
    if (older.messages[0]?.id !== id) return;
    this.take(visit, [older, newer], MessageWindow.of([...older.messages.reverse(), ...newer.messages], older.nextPageToken !== ''));
  }

  async older(): Promise<void> {
    const [visit, before] = [this.visits, this.window.peek()];
    if (!before?.needsOlderPage) { this.window.value = before?.older(); return; }
    const page = await this.world.page(before.all[0]?.id ?? 0n, true, kPageSize);
    this.take(visit, [page], this.window.peek()?.withOlderPage(page.messages.reverse(), page.nextPageToken !== '').older());
  }

  async newer(): Promise<void> {
    const [visit, before] = [this.visits, this.window.peek()];
    if (!before || before.hasNewer) { this.window.value = before?.newer(); return; }
    const page = await this.world.page(before.all.at(-1)?.id ?? 0n, false, kPageSize);
    this.take(visit, [page], this.window.peek()?.followedBy(page.messages).newer(), page.nextPageToken === '');
  }

  // Reloads the shown messages and drops the others. Called after events were missed.
  async reload(): Promise<void> {
    const [visit, before] = [this.visits, this.window.peek()];
    const first = before?.shown[0];
    if (!before || !first) return;
    const page = await this.world.page(first.id - 1n, false, before.shown.length);
    if (visit === this.visits) this.take(++this.visits, [page], MessageWindow.of(page.messages, before.hasOlder));
  }

  private take(visit: number, pages: readonly ListMessagesResponse[], window: MessageWindow | undefined, isAtEnd = false): void {
    if (visit !== this.visits || !window) return;
    const { end, onRead, onJoined } = this.world;
    batch(() => {
      this.window.value = window;
      if (isAtEnd || (window.all.at(-1)?.id ?? 0n) >= (end.peek().all[0]?.id ?? 0n)) {
        end.value = window.followedBy(end.peek().all);
        this.leave();
        onJoined();
      }
      for (const { asOf } of pages) onRead(positionAsOf(asOf));
    });
  }
}
