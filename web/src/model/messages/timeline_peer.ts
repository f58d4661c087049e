// The identity of an open conversation: its name, the other account's id and the conversation's id. A
// conversation can be opened by name alone, so the ids are filled in as they become known.
import { batch, computed, effect, signal, type ReadonlySignal } from '@preact/signals';

import { AccountService, type Message } from '../../gen/parley/v1/api_pb';
import type { ClusterReader } from '../common/cluster_reader';
import { isRoom } from '../common/names';
import type { Peer } from '../contract/app';
import { peerOf, type BasicRow, type Conversations } from '../conversations/conversation_list';
import type { OutboxEntry } from '../storage/store';

export interface PeerContext {
  readonly account: bigint;
  readonly reader: ClusterReader;
  readonly conversations: Pick<Conversations, 'rows' | 'find'>;
  readonly rooms: { readonly rows: ReadonlySignal<readonly BasicRow[]> };
}

export class TimelinePeer {
  readonly name;
  readonly id = signal<bigint | undefined>(undefined);
  readonly isGone = signal(false);
  readonly conversationId = signal<bigint | undefined>(undefined);
  readonly key = computed(() =>
    this.conversationId.value === undefined
      ? `p${this.name.value}`
      : `c${this.conversationId.value.toString()}`,
  );
  readonly roomId: bigint | undefined;
  readonly close: () => void;
  readonly #context: PeerContext;

  constructor(context: PeerContext, peer: Peer) {
    this.#context = context;
    this.name = signal(peer.name);
    this.roomId = isRoom(peer.name) ? peer.conversationId : undefined;
    this.#update(peer);
    // Keep the name and the ids in step with the conversation list. A direct conversation has no row in that
    // list until its first message is sent. The row then supplies the conversation's id and the current name.
    this.close = effect(() => {
      const id = this.conversationId.value;
      const rows = (this.roomId === undefined ? context.conversations : context.rooms).rows.value;
      const row = id === undefined ? undefined : rows.find((each) => each.id === id);
      this.#update(
        row
          ? { name: row.peer, ...(row.peerId === undefined ? {} : { id: row.peerId }) }
          : { name: this.name.peek() },
      );
      if (row?.peerGone) this.isGone.value = true;
    });
  }

  // Looks up the account id for the peer's name, so that later messages cannot go to another account that
  // takes the name.
  async resolve(): Promise<void> {
    if (this.id.peek() !== undefined || this.conversationId.peek() !== undefined) return;
    const name = this.name.peek();
    const response = await this.#context.reader.read(AccountService.method.getAccount, (stale) => ({
      name,
      stale,
    }));
    if (response.account) this.#update({ name: response.account.name, id: response.account.id });
  }

  hasMessage(message: Message): boolean {
    const id = this.conversationId.peek();
    return id === undefined
      ? peerOf(message, this.#context.account).id === this.id.peek()
      : id === message.conversationId;
  }

  hasEntry(entry: OutboxEntry): boolean {
    if (entry.roomId !== undefined) return entry.roomId === this.roomId?.toString();
    const id = this.id.value;
    return entry.recipientId === undefined || id === undefined
      ? entry.recipient === this.name.value && !this.isGone.value
      : entry.recipientId === id.toString();
  }

  #update(peer: Peer): void {
    batch(() => {
      this.name.value = peer.name;
      const id = this.id.peek();
      const known = { ...peer, ...(id === undefined ? {} : { id }) };
      const row =
        this.conversationId.peek() === undefined ? this.#context.conversations.find(known) : undefined;
      this.id.value = peer.id ?? id ?? row?.peerId;
      this.conversationId.value = peer.conversationId ?? this.conversationId.peek() ?? row?.id;
    });
  }
}
