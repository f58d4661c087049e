// Sends a typing notice when the user types, and tracks who else is typing. Typing notices are best effort:
// they are not in the log, and are never retried. Another account stops being shown as typing if no further
// notice from that account arrives within kShown_ms.
import { computed, signal, type ReadonlySignal } from '@preact/signals';

import type { FailoverCaller } from '../../api/failover_caller';
import type { TypingNotice } from '../../api/watch';
import { MessageService, type Message } from '../../gen/parley/v1/api_pb';
import { threadIdOf } from '../common/message_versions';
import { stableList } from '../common/stable_list';

const kReportInterval_ms = 3_000;
const kShown_ms = 5_000;

interface Typist extends TypingNotice {
  readonly timer: ReturnType<typeof setTimeout>;
}

const keyOf = (notice: TypingNotice): string =>
  [notice.conversationId, notice.threadId, notice.accountId].join();

export class TypingIndicators {
  readonly #typists = signal<ReadonlyMap<string, Typist>>(new Map());
  #lastReport = { place: '', at_ms: 0 };
  readonly #caller: FailoverCaller;
  readonly #mayReport: () => boolean;

  constructor(caller: FailoverCaller, mayReport: () => boolean) {
    this.#caller = caller;
    this.#mayReport = mayReport;
  }

  close(): void {
    for (const { timer } of this.#typists.peek().values()) clearTimeout(timer);
  }

  // Returns the ids of the accounts that are typing in the conversation's thread `threadId`, or outside its
  // threads if `threadId` is zero.
  in(conversationId: ReadonlySignal<bigint | undefined>, threadId = 0n): ReadonlySignal<readonly bigint[]> {
    const here = computed(() =>
      [...this.#typists.value.values()].filter(
        (each) => each.conversationId === conversationId.value && each.threadId === threadId,
      ),
    );
    return stableList(() => here.value.map(({ accountId }) => accountId), String);
  }

  report(conversationId: bigint, threadId = 0n): void {
    const place = [conversationId, threadId].join();
    const isRecent = Math.abs(Date.now() - this.#lastReport.at_ms) < kReportInterval_ms;
    if ((isRecent && place === this.#lastReport.place) || !this.#mayReport()) return;
    this.#lastReport = { place, at_ms: Date.now() };
    const caller = this.#caller;
    const request = { conversationId, threadId };
    void caller.callOnce(MessageService.method.sendTyping, request, caller.nodes.pick(), kShown_ms);
  }

  onTyping(notice: TypingNotice): void {
    const key = keyOf(notice);
    clearTimeout(this.#typists.peek().get(key)?.timer);
    const timer = setTimeout(() => this.#remove(key), kShown_ms);
    this.#typists.value = new Map(this.#typists.peek()).set(key, { ...notice, timer });
  }

  onMessage(message: Message): void {
    const { conversationId, senderId } = message;
    this.#remove(keyOf({ conversationId, threadId: threadIdOf(message), accountId: senderId }));
  }

  #remove(key: string): void {
    const typists = new Map(this.#typists.peek());
    clearTimeout(typists.get(key)?.timer);
    if (typists.delete(key)) this.#typists.value = typists;
  }
}
