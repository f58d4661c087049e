// An excerpt is a range of older messages that is not adjacent to the "main window", the MessageWindow that holds the
// conversation's newest messages. A jump, for example to a search result or a quote, opens an excerpt. The excerpt
// grows in both directions as the user scrolls, and is merged into the main window when the two meet.
import { batch, type Signal } from '@preact/signals';

import type { ListMessagesResponse } from '../../gen/parley/v1/api_pb';
import { kPageSize, kShownBeforeTarget, MessageWindow } from './message_window';

type PagesAround = readonly [older: ListMessagesResponse, newer: ListMessagesResponse];

export interface ExcerptContext {
  readonly mainWindow: Signal<MessageWindow>;
  // The signal in which the excerpt publishes its messages. Its value is undefined while no excerpt is open.
  readonly window: Signal<MessageWindow | undefined>;
  readonly page: (beyondId: bigint, newestFirst: boolean, pageSize: number) => Promise<ListMessagesResponse>;
  // Called after each page is loaded. The callback must apply the events that are newer than the page.
  readonly onRead: (page: ListMessagesResponse) => void;
  readonly onMerged: () => void;
}

export class Excerpt {
  readonly #window;
  #generation = 0;
  #openings = 0;
  readonly #context: ExcerptContext;

  constructor(context: ExcerptContext) {
    this.#context = context;
    this.#window = context.window;
  }

  close(): void {
    this.#generation += 1;
    this.#window.value = undefined;
  }

  // Opens the excerpt around message `id`. With `mustExist`, does nothing if that message is not found.
  // Returns false if the pages were discarded, because the excerpt was closed or replaced while they were loading,
  // or because cancelOpening() was called.
  async open(id: bigint, mustExist: boolean): Promise<boolean> {
    const [startedIn, opening] = [++this.#generation, ++this.#openings];
    const pages = await this.fetch(id);
    if (startedIn !== this.#generation || opening !== this.#openings) return false;
    if (!mustExist || pages[0].messages[0]?.id === id) this.show(pages);
    return true;
  }

  // Makes a running open() discard its pages. The excerpt that is shown stays open.
  cancelOpening(): void {
    this.#openings += 1;
  }

  fetch(id: bigint): Promise<PagesAround> {
    return Promise.all([
      this.#context.page(id + 1n, true, kShownBeforeTarget + 1),
      this.#context.page(id, false, kShownBeforeTarget),
    ]);
  }

  show(pages: PagesAround): void {
    const [older, newer] = pages;
    const messages = [...older.messages.reverse(), ...newer.messages];
    this.#applyPages(++this.#generation, pages, MessageWindow.of(messages, older.nextPageToken !== ''));
  }

  async older(): Promise<void> {
    const [startedIn, before] = [this.#generation, this.#window.peek()];
    if (!before?.needsOlderPage) {
      this.#window.value = before?.older();
      return;
    }
    const page = await this.#context.page(before.all[0]?.id ?? 0n, true, kPageSize);
    this.#applyPages(
      startedIn,
      [page],
      this.#window
        .peek()
        ?.withOlderPage(page.messages.reverse(), page.nextPageToken !== '')
        .older(),
    );
  }

  async newer(): Promise<void> {
    const [startedIn, before] = [this.#generation, this.#window.peek()];
    if (!before || before.hasNewer) {
      this.#window.value = before?.newer();
      return;
    }
    const page = await this.#context.page(before.all.at(-1)?.id ?? 0n, false, kPageSize);
    this.#applyPages(
      startedIn,
      [page],
      this.#window.peek()?.followedBy(page.messages).newer(),
      page.nextPageToken === '',
    );
  }

  // Reloads the excerpt's shown messages and drops its other messages. Called after a reload of the main
  // window. If `mayUse` rejects the response, the excerpt stays as it is.
  async reload(mayUse: (page: ListMessagesResponse) => boolean): Promise<void> {
    const [startedIn, before] = [this.#generation, this.#window.peek()];
    const first = before?.shown[0];
    if (!before || !first) return;
    const page = await this.#context.page(first.id - 1n, false, before.shown.length);
    if (startedIn === this.#generation && mayUse(page))
      this.#applyPages(++this.#generation, [page], MessageWindow.of(page.messages, before.hasOlder));
  }

  #applyPages(
    startedIn: number,
    pages: readonly ListMessagesResponse[],
    window: MessageWindow | undefined,
    isAtEnd = false,
  ): void {
    if (startedIn !== this.#generation || !window) return;
    const { mainWindow, onRead, onMerged } = this.#context;
    batch(() => {
      this.#window.value = window;
      if (isAtEnd || (window.all.at(-1)?.id ?? 0n) >= (mainWindow.peek().all[0]?.id ?? 0n)) {
        // Where the excerpt overlaps the main window, keep the main window's messages, because the excerpt's
        // latest page may come from a lagging node. This choice cannot undo a change, such as an edit, that
        // the excerpt has already shown, for two reasons:
        // - A message that the excerpt has shown can enter the main window only through a reload, because
        //   MessageLoader adds no older pages to the main window while an excerpt is open.
        // - MessageLoader rejects any reload that would undo a change in the excerpt or in the main window.
        mainWindow.value = window.followedBy(mainWindow.peek().all);
        this.close();
        onMerged();
      }
      for (const page of pages) onRead(page);
    });
  }
}
