// An in-process cluster for tests of the API layer and the model. Its nodes share one log. Each node can be
// killed, frozen or cut off from the majority, or made to lose responses. It follows the API's rules as far
// as the tests need them: a repeated send with the same request id has no second effect, every event has a
// position, and events arrive in position order.
import {
  create,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import {
  Code,
  ConnectError,
  createRouterTransport,
  type ConnectRouter,
  type HandlerContext,
  type Transport,
} from '@connectrpc/connect';

import {
  AccountService,
  ActivityService,
  ClusterService,
  ErrorInfoSchema,
  MessageSchema,
  MessageService,
  Outcome,
  Role,
  RoomService,
  SendMessageResponseSchema,
  Suffrage,
  TypingSchema,
  WatchResponseSchema,
  type Account,
  type AsOf,
  type Message,
  type Typing,
  type SendMessageRequest,
  type WatchResponse,
} from '../src/gen/parley/v1/api_pb';
import { FakeFiles } from './fake_files';
import { FakeTeam } from './fake_team';

type DetailsInit = MessageInitShape<typeof MessageSchema>['details'];

interface Person {
  readonly name: string;
  readonly id: bigint;
  password: string;
  gone: boolean;
}
interface Logged {
  readonly to: ReadonlySet<bigint>;
  readonly author: bigint;
  readonly response: WatchResponse;
}

export interface FakeNode {
  readonly origin: string;
  state: 'up' | 'down' | 'frozen';
  writable: boolean;
  // If set, the node reports this value instead of `writable`. This simulates an outdated report.
  reportedWritable?: boolean;
  responsesToLose: number; // This many of the next sends are executed, but their responses are lost.
  appliedTo: bigint | undefined; // If set, the node lags and has applied nothing after this position.
  age_ms?: number; // If set, the node reports that its data is this old.
  calls: string[];
  staleReads: number; // Counts stale reads of messages, conversations and unread counts.
}

export function refusal(
  code: Code,
  reason: string,
  more: MessageInitShape<typeof ErrorInfoSchema> = {},
): ConnectError {
  return new ConnectError(reason, code, undefined, [
    { desc: ErrorInfoSchema, value: { reason, outcome: Outcome.REFUSED, ...more } },
  ]);
}

export class FakeCluster {
  readonly nodes: FakeNode[];
  readonly people: Person[] = [];
  readonly messages: Message[] = [];
  readonly files = new FakeFiles((code, reason) => refusal(code, reason, { position: ++this.position }));
  // The request id of every send that reached a writable node and had a valid session.
  readonly sends: string[] = [];
  readonly logOuts: string[] = []; // The names of the accounts that logged out.
  private logIns = 0; // Gives each login a different token.
  readonly team = new FakeTeam({
    people: this.people,
    position: () => this.position,
    emit: (to, author, event, requestId = '') => {
      this.emit(new Set(to), author, requestId, event);
      return this.position;
    },
  });
  // If false, the cluster behaves like a release without rooms. The web app's direct messages must still work
  // with such a release.
  hasRooms = false;
  clusterId = 'cluster-1';
  horizon = 0n; // A watch cannot resume from before this position.
  clockAhead_ms = 0;
  refuseSend: ((request: SendMessageRequest) => ConnectError | undefined) | undefined;
  // Awaited before a call is handled.
  onCall: ((node: FakeNode, name: string) => Promise<void> | undefined) | undefined;
  // Awaited after a unary call has succeeded, before the caller receives the response.
  onResponse: ((name: string) => Promise<void> | undefined) | undefined;
  // If this returns an error, a DeleteMessages call fails with that error. `name` is the caller's account name.
  refuseDelete: ((name: string) => ConnectError | undefined) | undefined;
  position = 100n;
  private readonly log: Logged[] = [];
  private readonly typing: Typing[] = [];
  private readonly results = new Map<string, bigint>();
  // The messages that each account has deleted for itself only: account id -> message id -> position of the
  // deletion.
  private readonly hiddenFor = new Map<bigint, Map<bigint, bigint>>();
  private readonly wakeListeners = new Set<() => void>();
  private readonly transports = new Map<string, Transport>();
  // The number of open streams, by origin.
  readonly streams = new Map<string, number>();

  constructor(count = 3) {
    this.nodes = Array.from({ length: count }, (_, at) => ({
      origin: `http://127.0.0.1:${(8081 + at).toString()}`,
      state: 'up' as const,
      writable: true,
      responsesToLose: 0,
      appliedTo: undefined,
      calls: [],
      staleReads: 0,
    }));
    for (const node of this.nodes) this.transports.set(node.origin, this.makeTransport(node));
  }

  transport = (origin: string): Transport => {
    const transport = this.transports.get(origin);
    if (!transport) throw new Error(`no node at ${origin}`);
    return {
      ...transport,
      unary: async (method, ...rest) => {
        const response = await transport.unary(method, ...rest);
        await this.onResponse?.(method.localName);
        return response;
      },
    };
  };

  node(at: number): FakeNode {
    return this.nodes[at]!;
  }

  // Runs `act`, and then wakes all streams so that they notice the change.
  change(act: () => void): void {
    act();
    for (const wake of this.wakeListeners) wake();
  }

  addPerson(name: string, password = 'password'): Person {
    const person = { name, id: ++this.position, password, gone: false };
    this.people.push(person);
    return person;
  }

  // Sends a message as another client would.
  sendFrom(sender: string, recipient: string, body: string, details?: DetailsInit): Message {
    return this.append(
      this.personOf(sender),
      this.personOf(recipient),
      body,
      `elsewhere-${(this.position + 1n).toString()}`,
      [],
      details,
    );
  }

  typeBy(name: string, conversationId: bigint, threadId = 0n): void {
    const accountId = this.personOf(name).id;
    this.change(() => this.typing.push(create(TypingSchema, { conversationId, threadId, accountId })));
  }

  markReadBy(name: string, ids: readonly bigint[]): bigint[] {
    const reader = this.personOf(name);
    const marked = this.messages.filter(
      (message) => ids.includes(message.id) && message.recipientId === reader.id && !message.read,
    );
    for (const message of marked) message.read = true;
    const messageIds = marked.map((message) => message.id);
    if (marked.length > 0) {
      const to = new Set(marked.flatMap((message) => [message.senderId, message.recipientId]));
      this.emit(to, reader.id, '', { case: 'read', value: { messageIds, reader: name } });
    }
    return messageIds;
  }

  deleteBy(name: string, ids: readonly bigint[]): bigint[] {
    const person = this.personOf(name);
    const hidden = this.hiddenFor.get(person.id) ?? new Map<bigint, bigint>();
    this.hiddenFor.set(person.id, hidden);
    const messageIds = this.visible(person.id)
      .filter((message) => ids.includes(message.id))
      .map((message) => message.id);
    for (const id of messageIds) hidden.set(id, this.position + 1n);
    if (messageIds.length > 0)
      this.emit(new Set([person.id]), person.id, '', { case: 'deleted', value: { messageIds } });
    return messageIds;
  }

  deleteAccount(name: string): void {
    const person = this.personOf(name);
    person.gone = true;
    this.emit(new Set(this.people.map((each) => each.id)), person.id, '', {
      case: 'accountGone',
      value: { name, accountId: person.id },
    });
  }

  // Simulates a restore from a backup that was made at `position`. The cluster gets a new id, and loses the
  // later events and direct messages. All other state is kept.
  restoreTo(position: bigint): void {
    this.clusterId += '-restored';
    this.position = position;
    this.log.length = this.log.filter(({ response }) => response.position <= position).length;
    this.messages.length = this.messages.filter(({ id }) => id <= position).length;
  }

  get streamCount(): number {
    return [...this.streams.values()].reduce((sum, count) => sum + count, 0);
  }

  private personOf(name: string): Person {
    const person = this.people.find((each) => each.name === name && !each.gone);
    if (!person) throw new Error(`no ${name}`);
    return person;
  }

  private conversationOf(a: bigint, b: bigint): bigint {
    return a < b ? a * 100_000n + b : b * 100_000n + a;
  }

  private append(
    sender: Person,
    recipient: Person,
    body: string,
    requestId: string,
    fileIds: readonly bigint[] = [],
    details?: DetailsInit,
  ): Message {
    const files = fileIds.map((id) => this.files.whole(id));
    const message = create(MessageSchema, {
      id: this.position + 1n,
      sender: sender.name,
      recipient: recipient.name,
      body,
      sentAt: timestampFromMs(Date.now() + this.clockAhead_ms),
      read: sender === recipient,
      conversationId: this.conversationOf(sender.id, recipient.id),
      senderId: sender.id,
      recipientId: recipient.id,
      requestId,
      ...(details && { details }),
      ...(files.length > 0 && { details: { files }, body: body || files.map(({ name }) => name).join(', ') }),
    });
    this.messages.push(message);
    this.emit(new Set([sender.id, recipient.id]), sender.id, requestId, {
      case: 'message',
      value: { ...message },
    });
    return message;
  }

  private emit(
    to: ReadonlySet<bigint>,
    author: bigint,
    requestId: string,
    event: NonNullable<MessageInitShape<typeof WatchResponseSchema>['event']>,
  ): void {
    this.position += 1n;
    this.log.push({
      to,
      author,
      response: create(WatchResponseSchema, { position: this.position, requestId, event }),
    });
    for (const wake of this.wakeListeners) wake();
  }

  private asOf(node: FakeNode): MessageInitShape<typeof import('../src/gen/parley/v1/api_pb').AsOfSchema> {
    return {
      position: this.appliedBy(node),
      clusterId: this.clusterId,
      ageMs: node.age_ms ?? (node.writable ? 0 : 4_000),
    } satisfies Partial<AsOf>;
  }

  private appliedBy(node: FakeNode): bigint {
    return node.appliedTo ?? this.position;
  }

  private visible(account: bigint, at = this.position): Message[] {
    const hidden = this.hiddenFor.get(account);
    const gone = new Set(this.people.filter((each) => each.gone).map((each) => each.id));
    return this.messages.filter(
      (message) =>
        message.id <= at &&
        (message.senderId === account || message.recipientId === account) &&
        (hidden?.get(message.id) ?? at + 1n) > at &&
        !gone.has(message.recipientId),
    );
  }

  private show(message: Message, account: bigint): Message {
    return create(MessageSchema, {
      ...message,
      requestId: message.senderId === account ? message.requestId : '',
    });
  }

  private caller(context: HandlerContext): Person {
    const name = (context.requestHeader.get('authorization') ?? '').replace(/^Bearer token\d*-/u, '');
    const person = this.people.find((each) => each.name === name && !each.gone);
    if (!person) throw refusal(Code.Unauthenticated, 'SESSION_ENDED');
    return person;
  }

  // A call to a dead node fails immediately. A call to a frozen node hangs until it is aborted.
  private async arrive(node: FakeNode, name: string, context: HandlerContext): Promise<void> {
    node.calls.push(name);
    await this.onCall?.(node, name);
    if (node.state === 'down') throw new TypeError('fetch failed');
    if (node.state === 'frozen') {
      await new Promise((_, reject) => {
        context.signal.addEventListener('abort', () => {
          reject(new TypeError('fetch failed'));
        });
      });
    }
  }

  private needMajority(node: FakeNode): void {
    if (!node.writable) throw refusal(Code.Unavailable, 'NO_LEADER');
  }

  private needMajorityUnless(stale: boolean, node: FakeNode): void {
    if (!stale) this.needMajority(node);
    else node.staleReads += 1;
  }

  private send(node: FakeNode, request: SendMessageRequest, sender: Person) {
    this.sends.push(request.requestId);
    const refused = this.refuseSend?.(request);
    if (refused) throw refused;
    const time_ms = parseInt(request.requestId.replace('-', '').slice(0, 12), 16);
    const server_ms = Date.now() + this.clockAhead_ms;
    if (time_ms > server_ms + 60_000)
      throw refusal(Code.FailedPrecondition, 'REQUEST_ID_AHEAD', { serverTime: timestampFromMs(server_ms) });
    const before = [...this.messages, ...this.team.messages].find(
      (message) => message.id === this.results.get(request.requestId),
    );
    const recipient = this.people.find((each) => each.name === request.recipient && !each.gone);
    if (
      !before &&
      !request.roomId &&
      (!recipient || (request.recipientId !== 0n && request.recipientId !== recipient.id))
    ) {
      throw refusal(Code.NotFound, 'RECIPIENT_NOT_FOUND', { position: ++this.position, field: 'recipient' });
    }
    const message =
      before ??
      (request.roomId
        ? this.team.find(this.team.post(sender.name, request.roomId, request.body, request))!
        : this.append(sender, recipient!, request.body, request.requestId, request.fileIds));
    this.results.set(request.requestId, message.id);
    if (node.responsesToLose > 0) {
      node.responsesToLose -= 1;
      throw new TypeError('fetch failed');
    }
    const { details: _details, ...plain } = message;
    return create(SendMessageResponseSchema, { message: plain, position: message.id });
  }

  private status(node: FakeNode) {
    return {
      clusterId: this.clusterId,
      nodeId: this.nodes.indexOf(node) + 1,
      role: Role.FOLLOWER,
      term: 3n,
      leaderId: 1,
      commitIndex: this.position,
      appliedIndex: this.position,
      writable: node.reportedWritable ?? node.writable,
      asOf: this.asOf(node),
      version: 'fake',
      leaderChanges: [{ term: 3n, leaderId: 1, at: timestampFromMs(Date.now()), gapMs: 40 }],
      nodes: this.nodes.map((each, at) => ({
        id: at + 1,
        role: at === 0 ? Role.LEADER : Role.FOLLOWER,
        suffrage: Suffrage.VOTER,
        httpAddr: each.origin.replace('http://', ''),
        matchIndex: this.position,
        healthy: each.state === 'up',
      })),
    };
  }

  private serveTeam(rpc: ConnectRouter['rpc'], node: FakeNode): void {
    const { team } = this;
    const serve = <I extends DescMessage, O extends DescMessage>(
      method: DescMethodUnary<I, O>,
      handle: (me: Person, request: MessageShape<I>) => object,
    ): void => {
      const handler = async (request: MessageShape<I> & { stale?: boolean }, context: HandlerContext) => {
        await this.arrive(node, method.localName, context);
        if (!this.hasRooms) throw refusal(Code.Unimplemented, 'NO_SUCH_METHOD');
        if (!request.stale) this.needMajority(node);
        return { ...handle(this.caller(context), request), asOf: this.asOf(node) };
      };
      rpc(method, handler as never);
    };
    serve(RoomService.method.listRooms, team.listRooms.bind(team));
    serve(RoomService.method.markRoomRead, team.markRoomRead.bind(team));
    serve(RoomService.method.muteRoom, team.muteRoom.bind(team));
    serve(MessageService.method.getMessage, team.getMessage.bind(team));
    serve(MessageService.method.searchMessages, team.searchMessages.bind(team));
    serve(MessageService.method.sendTyping, () => ({}));
    for (const [name, method] of Object.entries(ActivityService.method))
      serve(method as DescMethodUnary, (me, request) =>
        team[name as keyof typeof ActivityService.method](me, request as never),
      );
  }

  private makeTransport(node: FakeNode): Transport {
    const account = (
      person: Person,
    ): MessageInitShape<typeof import('../src/gen/parley/v1/api_pb').AccountSchema> =>
      ({ name: person.name, id: person.id }) satisfies Partial<Account>;
    return createRouterTransport(({ rpc }) => {
      this.files.serve(rpc, (name, context) => this.arrive(node, name, context));
      this.serveTeam(rpc, node);
      const unknown =
        (name: string) =>
        async (_request: unknown, context: HandlerContext): Promise<never> => {
          await this.arrive(node, name, context);
          throw refusal(Code.Unimplemented, 'NO_SUCH_METHOD');
        };
      rpc(AccountService.method.getRegistration, unknown('getRegistration'));
      rpc(AccountService.method.findPeople, unknown('findPeople'));
      rpc(AccountService.method.createAccount, async (request, context) => {
        await this.arrive(node, 'createAccount', context);
        this.needMajority(node);
        if (this.people.some((each) => each.name === request.name && !each.gone))
          throw refusal(Code.AlreadyExists, 'NAME_TAKEN', { position: ++this.position, field: 'name' });
        const person = this.addPerson(request.name, request.password);
        return { account: account(person), token: `token-${person.name}`, position: this.position };
      });
      rpc(AccountService.method.logIn, async (request, context) => {
        await this.arrive(node, 'logIn', context);
        this.needMajority(node);
        const person = this.people.find(
          (each) => each.name === request.name && !each.gone && each.password === request.password,
        );
        if (!person) throw refusal(Code.Unauthenticated, 'WRONG_NAME_OR_PASSWORD');
        return {
          account: account(person),
          token: `token${++this.logIns}-${person.name}`,
          position: this.position,
        };
      });
      rpc(AccountService.method.logOut, async (_request, context) => {
        await this.arrive(node, 'logOut', context);
        this.needMajority(node);
        this.logOuts.push(this.caller(context).name);
        return { position: ++this.position };
      });
      rpc(AccountService.method.getAccount, async (request, context) => {
        await this.arrive(node, 'getAccount', context);
        const person = this.people.find((each) => each.name === request.name && !each.gone);
        if (!person) throw refusal(Code.NotFound, 'ACCOUNT_NOT_FOUND');
        return { account: account(person), asOf: this.asOf(node) };
      });
      rpc(AccountService.method.listAccounts, async (request, context) => {
        await this.arrive(node, 'listAccounts', context);
        const glob = new RegExp(`^${request.pattern.replaceAll('.', '\\.').replaceAll('*', '.*')}$`);
        return {
          accounts: this.people.filter((each) => !each.gone && glob.test(each.name)).map(account),
          asOf: this.asOf(node),
        };
      });
      rpc(MessageService.method.sendMessage, async (request, context) => {
        await this.arrive(node, 'sendMessage', context);
        this.needMajority(node);
        return this.send(node, request, this.caller(context));
      });
      rpc(MessageService.method.listMessages, async (request, context) => {
        await this.arrive(node, 'listMessages', context);
        this.needMajorityUnless(request.stale, node);
        const me = this.caller(context);
        const peer = this.people.find((each) => each.name === request.peer && !each.gone);
        const id =
          request.conversationId === 0n ? this.conversationOf(me.id, peer?.id ?? 0n) : request.conversationId;
        const beyond = request.pageToken === '' ? request.beyondId : BigInt(request.pageToken);
        const its = [
          ...this.visible(me.id, this.appliedBy(node)).filter((message) => message.conversationId === id),
          ...this.team.messagesFor(request),
        ].filter(({ sentAt }) => !request.startAt || sentAt!.seconds >= request.startAt.seconds);
        const all = request.newestFirst
          ? its.filter((message) => beyond === 0n || message.id < beyond).reverse()
          : its.filter((message) => message.id > beyond);
        const page = all.slice(0, request.pageSize || all.length);
        return {
          messages: page.map((message) => this.show(message, me.id)),
          nextPageToken: page.length < all.length ? (page.at(-1)?.id.toString() ?? '') : '',
          asOf: this.asOf(node),
        };
      });
      rpc(MessageService.method.listConversations, async (request, context) => {
        await this.arrive(node, 'listConversations', context);
        this.needMajorityUnless(request.stale, node);
        const me = this.caller(context);
        const last = new Map(
          this.visible(me.id, this.appliedBy(node)).map((message) => [message.conversationId, message]),
        );
        const conversations = [...last.values()]
          .sort((a, b) => Number(b.id - a.id))
          .map((message) => {
            const peerId = message.senderId === me.id ? message.recipientId : message.senderId;
            const peer = this.people.find((each) => each.id === peerId);
            return {
              id: message.conversationId,
              peer: peer?.name ?? '',
              peerGone: peer?.gone ?? true,
              lastMessage: this.show(message, me.id),
            };
          });
        const below = request.pageToken === '' ? 1n << 62n : BigInt(request.pageToken);
        const all = conversations.filter(({ lastMessage }) => lastMessage.id < below);
        const page = all.slice(0, request.pageSize);
        return {
          conversations: page,
          nextPageToken: page.length < all.length ? (page.at(-1)?.lastMessage.id.toString() ?? '') : '',
          asOf: this.asOf(node),
        };
      });
      rpc(MessageService.method.getUnreadCounts, async (request, context) => {
        await this.arrive(node, 'getUnreadCounts', context);
        this.needMajorityUnless(request.stale, node);
        const me = this.caller(context);
        const counts = new Map<bigint, number>();
        for (const message of this.visible(me.id, this.appliedBy(node)))
          if (message.recipientId === me.id && !message.read)
            counts.set(message.conversationId, (counts.get(message.conversationId) ?? 0) + 1);
        return {
          counts: [...counts].map(([conversationId, unreadCount]) => ({ conversationId, unreadCount })),
          asOf: this.asOf(node),
        };
      });
      rpc(MessageService.method.markRead, async (request, context) => {
        await this.arrive(node, 'markRead', context);
        this.needMajority(node);
        return {
          messageIds: this.markReadBy(this.caller(context).name, request.messageIds),
          position: this.position,
        };
      });
      rpc(MessageService.method.deleteMessages, async (request, context) => {
        await this.arrive(node, 'deleteMessages', context);
        this.needMajority(node);
        const { name } = this.caller(context);
        const refused = this.refuseDelete?.(name);
        if (refused) throw refused;
        return { messageIds: this.deleteBy(name, request.messageIds), position: this.position };
      });
      rpc(ClusterService.method.getStatus, async (_request, context) => {
        await this.arrive(node, 'getStatus', context);
        return this.status(node);
      });
      const watchStatus = this.watchStatus.bind(this);
      rpc(ClusterService.method.watchStatus, (_request, context) => watchStatus(node, context));
      rpc(MessageService.method.watch, (request, context) =>
        this.watch(node, request.afterPosition, request.clusterId, context),
      );
    });
  }

  private async *watchStatus(node: FakeNode, context: HandlerContext) {
    await this.arrive(node, 'watchStatus', context);
    while (!context.signal.aborted && node.state === 'up') {
      yield { status: this.status(node) };
      await this.woken(50, context.signal);
    }
    throw new TypeError('network error');
  }

  // Sends heartbeats more often than a real node, so that tests need not wait for them.
  private async *watch(
    node: FakeNode,
    after: bigint | undefined,
    clusterId: string,
    context: HandlerContext,
  ) {
    await this.arrive(node, 'watch', context);
    const me = this.caller(context);
    if (after !== undefined && (after < this.horizon || (clusterId !== '' && clusterId !== this.clusterId))) {
      yield create(WatchResponseSchema, {
        position: this.position,
        event: { case: 'resync', value: { oldestPosition: this.horizon } },
      });
    }
    this.streams.set(node.origin, (this.streams.get(node.origin) ?? 0) + 1);
    let at = after ?? this.position;
    let typed = this.typing.length;
    const heartbeat = () =>
      create(WatchResponseSchema, {
        position: at,
        event: {
          case: 'heartbeat',
          value: { asOf: this.asOf(node), writable: node.reportedWritable ?? node.writable },
        },
      });
    try {
      yield heartbeat();
      while (!context.signal.aborted) {
        if (node.state === 'down') throw new TypeError('network error');
        if (node.state === 'up') {
          // Read this once, because the log can grow while the events below are being sent.
          const applied = this.appliedBy(node);
          // A node that is cut off from the majority delivers no new events.
          for (const { to, author, response } of node.writable
            ? this.log.filter((each) => each.response.position > at && each.response.position <= applied)
            : []) {
            at = response.position;
            if (!to.has(me.id)) continue;
            const event =
              response.event.case === 'message'
                ? { case: 'message' as const, value: this.show(response.event.value, me.id) }
                : response.event;
            yield create(WatchResponseSchema, {
              position: response.position,
              event,
              requestId: author === me.id ? response.requestId : '',
            });
          }
          while (typed < this.typing.length)
            yield create(WatchResponseSchema, {
              position: at,
              event: { case: 'typing', value: this.typing[typed++]! },
            });
          if (node.writable && at < applied) at = applied;
          yield heartbeat();
        }
        await this.woken(100, context.signal);
      }
    } finally {
      this.streams.set(node.origin, (this.streams.get(node.origin) ?? 1) - 1);
    }
  }

  private woken(longest_ms: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.wakeListeners.delete(wake);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const timer = setTimeout(wake, longest_ms);
      this.wakeListeners.add(wake);
      signal.addEventListener('abort', wake);
    });
  }
}
