// Calls the API from the test process with the official Connect client, to set up data and to check what the
// cluster holds.
import { setTimeout as pause } from 'node:timers/promises';

import { createClient, ConnectError, Code, type Client, type Interceptor } from '@connectrpc/connect';
import { createConnectTransport } from '@connectrpc/connect-web';
import type { DescService } from '@bufbuild/protobuf';

import { serverTime_ms, toAttemptError } from '../../src/api/errors';
import { RequestIds } from '../../src/api/request_ids';
import {
  AccountService,
  ActivityService,
  ClusterService,
  MemberChange,
  MessageService,
  RoomService,
  type ActivityItem,
  type GetStatusResponse,
  type Message,
  type Room,
} from '../../src/gen/parley/v1/api_pb';

export const kPassword = 'correct horse battery';
const kPageSize = 500;
const kTimeout_ms = 60_000;
const kStatusTimeout_ms = 10_000;
const kBetweenAttempts_ms = 100;
const kConcurrentSends = 48;
// Temporary errors of a cluster that is busy or electing a leader.
const kTemporaryErrors: readonly Code[] = [Code.Unavailable, Code.DeadlineExceeded, Code.ResourceExhausted];

export class Api {
  private constructor(
    private readonly origin: string,
    readonly name: string,
    private readonly token: string,
    readonly id: bigint,
  ) {}

  static async register(origin: string, name: string, password = kPassword): Promise<Api> {
    const accounts = clientOf(AccountService, origin);
    try {
      await accounts.createAccount({ name, password });
    } catch (error) {
      if (ConnectError.from(error).code !== Code.AlreadyExists) throw error;
    }
    return Api.logIn(origin, name, password);
  }

  static async logIn(origin: string, name: string, password = kPassword): Promise<Api> {
    const answer = await clientOf(AccountService, origin).logIn({ name, password });
    return new Api(origin, name, answer.token, answer.account?.id ?? 0n);
  }

  // Returns a client with the same session for another node.
  at(origin: string): Api {
    return new Api(origin, this.name, this.token, this.id);
  }

  // Returns this node's status, without retries.
  status(): Promise<GetStatusResponse> {
    return clientOf(ClusterService, this.origin, { token: this.token, once: true }).getStatus({});
  }

  async send(recipient: string, body: string): Promise<bigint> {
    const answer = await this.client(MessageService).sendMessage({ recipient, body });
    return answer.position;
  }

  // Sends concurrently, so the messages may be committed in any order.
  async sendMany(recipient: string, bodies: readonly string[]): Promise<void> {
    const client = this.client(MessageService);
    let next = 0;
    const worker = async (): Promise<void> => {
      for (let body = bodies[next++]; body !== undefined; body = bodies[next++])
        await client.sendMessage({ recipient, body });
    };
    await Promise.all(Array.from({ length: kConcurrentSends }, worker));
  }

  // All messages of the conversation with `peer`, oldest first.
  async conversation(peer: string): Promise<Message[]> {
    const found: Message[] = [];
    let pageToken = '';
    do {
      const page = await this.client(MessageService).listMessages({ peer, pageSize: kPageSize, pageToken });
      found.push(...page.messages);
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    return found;
  }

  async unread(): Promise<number> {
    return Number((await this.client(MessageService).getUnreadCounts({})).total);
  }

  async markRead(messageIds: readonly bigint[]): Promise<void> {
    await this.client(MessageService).markRead({ messageIds: [...messageIds] });
  }

  async deleteAccount(password = kPassword): Promise<void> {
    await this.client(AccountService).deleteAccount({ password });
  }

  async setProfile(displayName: string, about = ''): Promise<void> {
    await this.client(AccountService).setProfile({ displayName, about });
  }

  async makeRoom(
    name: string,
    members: readonly Api[],
    more: { topic?: string; byInvitation?: boolean } = {},
  ): Promise<bigint> {
    const { roomId } = await this.client(RoomService).createRoom({ name, ...more });
    await this.client(RoomService).changeMembers({
      roomId,
      change: MemberChange.ADD,
      accountIds: members.map(({ id }) => id),
    });
    return roomId;
  }

  async room(name: string): Promise<Room> {
    return (await this.client(RoomService).getRoom({ name })).room!;
  }

  async post(roomId: bigint, body: string, replyTo = 0n): Promise<bigint> {
    return (await this.client(MessageService).sendMessage({ roomId, body, replyTo })).position;
  }

  async replyInThread(roomId: bigint, threadId: bigint, body: string, alsoToRoom = false): Promise<bigint> {
    return (await this.client(MessageService).sendMessage({ roomId, body, threadId, alsoToRoom })).position;
  }

  // Returns the first page of a thread's replies (at most kPageSize), oldest first.
  async replies(threadId: bigint): Promise<Message[]> {
    return (await this.client(MessageService).listMessages({ threadId, pageSize: kPageSize })).messages;
  }

  async follows(threadId: bigint): Promise<boolean> {
    return (await this.client(ActivityService).getThread({ threadId })).following;
  }

  async edit(messageId: bigint, body: string): Promise<void> {
    await this.client(MessageService).editMessage({ messageId, body });
  }

  async retract(messageId: bigint): Promise<void> {
    await this.client(MessageService).retractMessage({ messageId });
  }

  // The unread activity items, newest first.
  async unreadActivity(): Promise<ActivityItem[]> {
    return (await this.client(ActivityService).listActivity({ unreadOnly: true, pageSize: kPageSize })).items;
  }

  preferences() {
    return this.client(ActivityService).getPreferences({});
  }

  async openGroup(others: readonly Api[]): Promise<bigint> {
    return (await this.client(RoomService).openGroup({ accountIds: others.map(({ id }) => id) })).roomId;
  }

  async sendTyping(conversationId: bigint, threadId = 0n): Promise<void> {
    await this.client(MessageService).sendTyping({ conversationId, threadId });
  }

  client<S extends DescService>(service: S): Client<S> {
    return clientOf(service, this.origin, { token: this.token });
  }
}

interface ClientOptions {
  readonly token?: string;
  readonly once?: boolean; // Disables retries.
}

function clientOf<S extends DescService>(
  service: S,
  origin: string,
  { token, once = false }: ClientOptions = {},
): Client<S> {
  const interceptors = [...(token === undefined ? [] : [authorize(token)]), ...(once ? [] : [retry()])];
  const transport = createConnectTransport({
    baseUrl: origin,
    useBinaryFormat: true,
    interceptors,
    defaultTimeoutMs: once ? kStatusTimeout_ms : kTimeout_ms,
  });
  return createClient(service, transport);
}

function authorize(token: string): Interceptor {
  return (next) => (request) => {
    request.header.set('authorization', `Bearer ${token}`);
    return next(request);
  };
}

// Retries temporary errors until the call times out. A write keeps its request id, so it is executed once.
// A request id contains the time at which it was created, so a node whose clock is set back may refuse the id
// as too far in the future. The write is then retried with a new id that contains that node's time.
function retry(): Interceptor {
  const ids = new RequestIds();
  return (next) => async (request) => {
    if (request.stream) return next(request);
    const message = request.message as { requestId?: string };
    if (message.requestId === '') message.requestId = ids.make();
    for (;;) {
      try {
        return await next(request);
      } catch (cause) {
        const error = toAttemptError(cause);
        if (error.info?.reason === 'REQUEST_ID_AHEAD') {
          ids.setServerTime(serverTime_ms(error) ?? Date.now());
          message.requestId = ids.make();
        } else if (!kTemporaryErrors.includes(error.code) || request.signal.aborted) {
          throw cause;
        }
        await pause(kBetweenAttempts_ms);
      }
    }
  };
}
