// An excerpt is a range of older messages that is not adjacent to the loaded end of the conversation. It is
// opened by a jump to a search result, a pinned message or a quote. It grows in both directions as the user
// scrolls, and is merged into the main window when the two meet.
import { batch, signal, type Signal } from '@preact/signals';

import type { ListMessagesResponse } from '../../gen/parley/v1/api_pb';
import { positionAsOf } from '../common/cluster_reader';
import { MessageWindow } from './message_window';

const kMessagesAroundTarget = 50;
const kPageSize = 100;

export interface ExcerptContext {
  readonly end: Signal<MessageWindow>;
  readonly page: (beyondId: bigint, newestFirst: boolean, pageSize: number) => Promise<ListMessagesResponse>;
  // Called after each page is loaded. The owner must apply the events after `asOf` to it.
  readonly onRead: (asOf: bigint) => void;
  readonly onMerged: () => void;
}

export class Excerpt {
  readonly window = signal<MessageWindow | undefined>(undefined);
  private generation = 0;

  constructor(private readonly context: ExcerptContext) {}

  close(): void {
    this.generation += 1;
    this.window.value = undefined;
  }

  // Opens the excerpt around message `id`. Does nothing if that message is not found.
  async open(id: bigint): Promise<void> {
    const startedIn = ++this.generation;
    const [older, newer] = await Promise.all([
      this.context.page(id + 1n, true, kMessagesAroundTarget),
      this.context.page(id, false, kMessagesAroundTarget),
    ]);
    if (older.messages[0]?.id !== id) return;
    this.#applyPages(
      startedIn,
      [older, newer],
      MessageWindow.of([...older.messages.reverse(), ...newer.messages], older.nextPageToken !== ''),
    );
  }

  async older(): Promise<void> {
    const [startedIn, before] = [this.generation, this.window.peek()];
    if (!before?.needsOlderPage) {
      this.window.value = before?.older();
      return;
    }
    const page = await this.context.page(before.all[0]?.id ?? 0n, true, kPageSize);
    this.#applyPages(
      startedIn,
      [page],
      this.window
        .peek()
        ?.withOlderPage(page.messages.reverse(), page.nextPageToken !== '')
        .older(),
    );
  }

  async newer(): Promise<void> {
    const [startedIn, before] = [this.generation, this.window.peek()];
    if (!before || before.hasNewer) {
      this.window.value = before?.newer();
      return;
    }
    const page = await this.context.page(before.all.at(-1)?.id ?? 0n, false, kPageSize);
    this.#applyPages(
      startedIn,
      [page],
      this.window.peek()?.followedBy(page.messages).newer(),
      page.nextPageToken === '',
    );
  }

  // Reloads the shown messages and drops the others. Called after events were missed.
  async reload(): Promise<void> {
    const [startedIn, before] = [this.generation, this.window.peek()];
    const first = before?.shown[0];
    if (!before || !first) return;
    const page = await this.context.page(first.id - 1n, false, before.shown.length);
    if (startedIn === this.generation)
      this.#applyPages(++this.generation, [page], MessageWindow.of(page.messages, before.hasOlder));
  }

  #applyPages(
    startedIn: number,
    pages: readonly ListMessagesResponse[],
    window: MessageWindow | undefined,
    isAtEnd = false,
  ): void {
    if (startedIn !== this.generation || !window) return;
    const { end, onRead, onMerged } = this.context;
    batch(() => {
      this.window.value = window;
      if (isAtEnd || (window.all.at(-1)?.id ?? 0n) >= (end.peek().all[0]?.id ?? 0n)) {
        end.value = window.followedBy(end.peek().all);
        this.close();
        onMerged();
      }
      for (const { asOf } of pages) onRead(positionAsOf(asOf));
    });
  }
}
