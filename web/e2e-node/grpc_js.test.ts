// Tests the official gRPC client for Node.js against a real Parley node: calls, errors, streams and channel
// behavior.
import { once } from 'node:events';
import { connect } from 'node:http2';

import {
  create,
  fromBinary,
  toBinary,
  type DescMessage,
  type DescMethodServerStreaming,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from '@bufbuild/protobuf';
import { findTrailerError } from '@connectrpc/connect/protocol-grpc';
import {
  Client,
  compressionAlgorithms,
  credentials,
  Metadata,
  status,
  type ClientOptions,
  type ClientReadableStream,
  type ServiceError,
} from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { AccountService, ErrorInfoSchema, MessageService, type ErrorInfo } from '../src/gen/parley/v1/api_pb';
import { RealCluster } from './cluster';

const kTimeout_ms = 120_000;
const kLongest = 16_384; // The largest message body, in bytes.
let cluster: RealCluster;
beforeAll(async () => {
  cluster = await RealCluster.start(1);
});
afterAll(async () => {
  await cluster.stop();
});

const { sendMessage, listMessages, getUnreadCounts, watch } = MessageService.method;
let names = 0;

// An account with its own gRPC channel.
class Person {
  readonly name = `person-${(++names).toString()}`;
  readonly metadata = new Metadata();
  readonly client: Client;

  constructor(options: ClientOptions = {}) {
    this.client = new Client(new URL(cluster.node(0).origin).host, credentials.createInsecure(), {
      'grpc.use_local_subchannel_pool': 1,
      ...options,
    });
  }

  async signUp(): Promise<this> {
    const { token } = await this.call(AccountService.method.createAccount, {
      name: this.name,
      password: 'a password',
    });
    this.metadata.set('authorization', `Bearer ${token}`);
    return this;
  }

  // Makes a unary call. If `cancel` is true, cancels the call right after it starts.
  call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    cancel = false,
  ): Promise<MessageShape<O>> {
    return new Promise((resolve, reject) => {
      const call = this.client.makeUnaryRequest(
        pathOf(method),
        (message: MessageShape<I>) => Buffer.from(toBinary(method.input, message)),
        (bytes) => fromBinary(method.output, bytes),
        create(method.input, request),
        this.metadata,
        { deadline: Date.now() + kTimeout_ms },
        (error, answer) => {
          if (answer) resolve(answer);
          else reject(error ?? new Error('the call returned neither a response nor an error'));
        },
      );
      if (cancel) call.cancel();
    });
  }

  open<I extends DescMessage, O extends DescMessage>(
    method: DescMethodServerStreaming<I, O>,
    request: MessageInitShape<I>,
    timeout_ms = kTimeout_ms,
  ): ClientReadableStream<MessageShape<O>> {
    return this.client.makeServerStreamRequest(
      pathOf(method),
      (message: MessageShape<I>) => Buffer.from(toBinary(method.input, message)),
      (bytes) => fromBinary(method.output, bytes),
      create(method.input, request),
      this.metadata,
      { deadline: Date.now() + timeout_ms },
    );
  }

  send(body: string, recipient = this.name): Promise<MessageShape<typeof sendMessage.output>> {
    return this.call(sendMessage, { recipient, body });
  }
}

const pathOf = (method: { parent: { typeName: string }; name: string }): string =>
  `/${method.parent.typeName}/${method.name}`;

async function errorOf(call: Promise<unknown>): Promise<ServiceError> {
  return call.then(
    () => {
      throw new Error('there was no error');
    },
    (error: unknown) => error as ServiceError,
  );
}

function infoOf({ metadata }: ServiceError): ErrorInfo | undefined {
  const details = metadata.get('grpc-status-details-bin')[0] as Buffer;
  const trailer = new Headers({ 'grpc-status': '2', 'grpc-status-details-bin': details.toString('base64') });
  return findTrailerError(trailer)?.findDetails(ErrorInfoSchema)[0];
}

type Events = AsyncIterator<MessageShape<typeof watch.output>>;
const eventsOf = (stream: ClientReadableStream<MessageShape<typeof watch.output>>): Events =>
  stream[Symbol.asyncIterator]() as Events;

// Returns the bodies of the next `count` messages.
async function receiveBodies(events: Events, count: number): Promise<string[]> {
  const bodies: string[] = [];
  while (bodies.length < count) {
    const next = await events.next();
    if (next.done === true) throw new Error('the stream ended');
    if (next.value.event.case === 'message') bodies.push(next.value.event.value.body);
  }
  return bodies;
}

async function openStreams(): Promise<number> {
  const metrics = await fetch(`${cluster.node(0).origin}/metrics`);
  return Number(/^parley_open_streams (\d+)$/m.exec(await metrics.text())?.[1]);
}

test('a message is sent and received through a watch', async () => {
  const [alice, bob] = [await new Person().signUp(), await new Person().signUp()];
  const events = eventsOf(bob.open(watch, {}));
  expect((await events.next()).value).toMatchObject({ event: { case: 'heartbeat' } });
  alice.metadata.set('trace-bin', Buffer.from([0, 255]));
  expect((await alice.send('grüß dich 👋', bob.name)).message?.recipient).toBe(bob.name);
  expect(await receiveBodies(events, 1)).toEqual(['grüß dich 👋']);
  expect((await bob.call(getUnreadCounts, {})).total).toBe(1n);
});

test('errors carry their details', async () => {
  const alice = await new Person().signUp();
  const refused = await errorOf(alice.send('Hello?', 'nobody'));
  expect([refused.code, refused.details]).toEqual([status.NOT_FOUND, 'Recipient does not exist.']);
  expect(infoOf(refused)).toMatchObject({ reason: 'RECIPIENT_NOT_FOUND', field: 'recipient' });
});

test('the node releases streams that were cancelled or have timed out', async () => {
  const alice = await new Person().signUp();
  const before = await openStreams();
  const streams = Array.from({ length: 10 }, () => alice.open(watch, {}));
  await Promise.all(streams.map((stream) => eventsOf(stream).next()));
  expect(await openStreams()).toBe(before + streams.length);
  for (const stream of streams)
    stream
      .on('error', () => {
        /* The cancellation is expected. */
      })
      .cancel();
  expect(await errorOf(receiveBodies(eventsOf(alice.open(watch, {}, 500)), 1))).toMatchObject({
    code: status.DEADLINE_EXCEEDED,
  });
  await expect.poll(openStreams, { timeout: kTimeout_ms }).toBe(before);
});

test('pings are answered, and frequent keepalives do not close the connection', async () => {
  const alice = await new Person({
    'grpc.keepalive_time_ms': 10,
    'grpc.keepalive_timeout_ms': kTimeout_ms,
  }).signUp();
  const events = eventsOf(alice.open(watch, {}));
  // Three heartbeats take at least 4 s, in which the client sends many keepalive pings.
  for (let heartbeats = 0; heartbeats < 3; ++heartbeats) expect((await events.next()).done).toBe(false);
  const session = connect(cluster.node(0).origin);
  await once(session, 'connect');
  const word = Buffer.from('12345678');
  expect(
    await new Promise((resolve) => {
      session.ping(word, (error, _, echo) => {
        resolve(error ?? echo);
      });
    }),
  ).toEqual(word);
  session.close();
});

test('large responses are delivered, and oversized requests are refused', async () => {
  const alice = await new Person().signUp();
  const sent = Array.from({ length: 200 }, (_, number) => `${number.toString()} `.padEnd(kLongest, 'x'));
  const start = (await alice.call(getUnreadCounts, {})).asOf!.position;
  await Promise.all(sent.map((body) => alice.send(body)));
  expect(
    (await alice.call(listMessages, { peer: alice.name, pageSize: 500 })).messages.length,
  ).toBeGreaterThan(60);
  const events = eventsOf(alice.open(watch, { afterPosition: start }));
  expect((await receiveBodies(events, sent.length)).sort()).toEqual(sent.sort());
  for (const [size_mb, reason] of [
    [1, 'INVALID_BODY'],
    [2, 'REQUEST_TOO_LARGE'],
    [20, 'REQUEST_TOO_LARGE'],
  ] as const) {
    expect(infoOf(await errorOf(alice.send('x'.repeat(size_mb * 1_000_000))))).toMatchObject({ reason });
  }
});

test('gzip is accepted, and another compression is refused', async () => {
  await new Person({ 'grpc.default_compression_algorithm': compressionAlgorithms.gzip }).signUp();
  const alice = new Person({ 'grpc.default_compression_algorithm': compressionAlgorithms.deflate });
  expect(infoOf(await errorOf(alice.signUp()))).toMatchObject({ reason: 'COMPRESSION' });
  await alice.signUp();
});

test('a stream survives many concurrent and cancelled calls on its channel', async () => {
  const alice = await new Person().signUp();
  const events = eventsOf(alice.open(watch, {}));
  await events.next();
  const cancelled = Array.from({ length: 1_300 }, () => errorOf(alice.call(getUnreadCounts, {}, true)));
  expect(new Set((await Promise.all(cancelled)).map((error) => error.code))).toEqual(
    new Set([status.CANCELLED]),
  );
  const bodies = Array.from({ length: 1_000 }, (_, number) => number.toString());
  const answers = await Promise.all(bodies.map((body) => alice.send(body)));
  expect(answers.map(({ message }) => message?.body)).toEqual(bodies);
  expect((await receiveBodies(events, bodies.length)).sort()).toEqual(bodies.sort());
});

test('a node that shuts down answers every pending call', async () => {
  const alice = await new Person().signUp();
  const events = eventsOf(alice.open(watch, {}));
  await events.next();
  const codeOf = (call: Promise<unknown>): Promise<status> =>
    call.then(
      () => status.OK,
      (error: unknown) => (error as ServiceError).code,
    );
  const underWay = Array.from({ length: 200 }, () => codeOf(alice.send('hello')));
  await cluster.node(0).stop('SIGTERM');
  for (const code of await Promise.all(underWay)) expect([status.OK, status.UNAVAILABLE]).toContain(code);
  const ended = await errorOf(receiveBodies(events, underWay.length + 1));
  expect([ended.code, infoOf(ended)?.reason]).toEqual([status.UNAVAILABLE, 'SHUTTING_DOWN']);
  cluster.node(0).start();
  await cluster.isReady();
  await expect.poll(() => codeOf(alice.call(getUnreadCounts, {})), { timeout: kTimeout_ms }).toBe(status.OK);
});
