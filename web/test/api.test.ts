// Tests of the API layer: choosing a node, request ids, and tracking a write's outcome.
import { Code, createRouterTransport, type HandlerContext, type Transport } from '@connectrpc/connect';
import { create } from '@bufbuild/protobuf';
import { describe, expect, test } from 'vitest';

import { FailoverCaller } from '../src/api/failover_caller';
import { CallError } from '../src/api/errors';
import type { AttemptError } from '../src/api/errors';
import { Nodes, appAddress } from '../src/api/nodes';
import { RequestIds } from '../src/api/request_ids';
import { Watch } from '../src/api/watch';
import { WriteProgress } from '../src/api/write_progress';
import { ClusterService, ErrorInfoSchema, MessageService, Outcome } from '../src/gen/parley/v1/api_pb';
import { ClusterReader } from '../src/model/common/cluster_reader';

describe('nodes', () => {
  test('the serving node comes first, localhost equals 127.0.0.1, and unlisted nodes are dropped', () => {
    const nodes = new Nodes('http://localhost:8080', ['http://127.0.0.1:9999']);
    nodes.update(['127.0.0.1:8080', '127.0.0.1:8081', '', '127.0.0.1:8082']);
    expect(nodes.origins()).toEqual([
      'http://localhost:8080',
      'http://127.0.0.1:8081',
      'http://127.0.0.1:8082',
    ]);
    nodes.update(['', '']);
    expect(nodes.count).toBe(3);
  });

  test('a node behind a proxy is identified by a URL, which may have a path', () => {
    expect(appAddress('https://example.org/#/with/bob')).toBe('https://example.org');
    expect(appAddress('https://example.org/chat/?a#/with/bob')).toBe('https://example.org/chat');
    const nodes = new Nodes(appAddress('https://example.org/chat/'));
    nodes.update([
      'https://example.org/chat/',
      'https://two.example.org:8443',
      'three.example.org:443',
      '[fd00::4]:8080',
    ]);
    expect(nodes.origins()).toEqual([
      'https://example.org/chat',
      'https://two.example.org:8443',
      'https://three.example.org',
      'https://[fd00::4]:8080',
    ]);
  });

  test('loopback addresses are ignored if the web app came from another machine', () => {
    const nodes = new Nodes('http://chat.example.org');
    nodes.update(['127.0.0.1:8080', 'localhost:8081', '[::1]:8082', '192.0.2.4:8080']);
    expect(nodes.origins()).toEqual(['http://chat.example.org', 'http://192.0.2.4:8080']);
  });

  test('a failed node is avoided for a while, and the node that responded last is preferred', () => {
    let now = 0;
    const nodes = new Nodes('http://a:1', ['http://b:1', 'http://c:1'], () => now);
    nodes.failed('http://a:1');
    expect(nodes.pick()).toBe('http://b:1');
    nodes.succeeded('http://c:1');
    expect(nodes.pick()).toBe('http://c:1');
    expect(nodes.pick(new Set(['http://c:1']))).toBe('http://b:1');
    // If all nodes have failed, the node whose backoff ends first is chosen.
    nodes.failed('http://b:1');
    now = 1;
    nodes.failed('http://c:1');
    nodes.failed('http://a:1');
    expect(nodes.pick()).toBe('http://b:1');
    now = 20_000;
    expect(nodes.pick()).toBe('http://c:1');
  });
});

test("request ids are unique UUIDv7 values that follow the server's time", () => {
  let now = 1_700_000_000_000;
  const ids = new RequestIds(() => now);
  const before = ids.make();
  expect(before).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  expect(parseInt(before.replace('-', '').slice(0, 12), 16)).toBe(now);
  ids.setServerTime(now - 86_400_000);
  now += 5;
  expect(parseInt(ids.make().replace('-', '').slice(0, 12), 16)).toBe(1_700_000_000_000 - 86_400_000 + 5);
  expect(new Set(Array.from({ length: 1_000 }, () => ids.make())).size).toBe(1_000);
});

describe('the outcome of a write', () => {
  const answer = (
    code: Code,
    outcome: Outcome,
    more: { position?: bigint; serverTime?: boolean; field?: string; reason?: string } = {},
  ): AttemptError => ({
    code,
    message: '',
    info: create(ErrorInfoSchema, {
      outcome,
      position: more.position ?? 0n,
      field: more.field ?? '',
      reason: more.reason ?? '',
      ...(more.serverTime ? { serverTime: { seconds: 1n } } : {}),
    }),
  });
  const FORGOTTEN = { position: 9n, serverTime: true, reason: 'REQUEST_ID_FORGOTTEN' } as const;
  const lost: AttemptError = { code: Code.Unknown, message: 'network' };
  const { REFUSED, UNKNOWN } = Outcome;

  test.each([
    ['a lost answer', [lost], 'again', true],
    ['a refusal', [answer(Code.NotFound, REFUSED)], 'stop', false],
    ['overload', [answer(Code.ResourceExhausted, REFUSED)], 'again', false],
    ['a limit of the request', [answer(Code.ResourceExhausted, REFUSED, { field: 'body' })], 'stop', false],
    ['a refusal without position after a lost answer', [lost, answer(Code.NotFound, REFUSED)], 'again', true],
    [
      'a refusal with position after a lost answer',
      [lost, answer(Code.NotFound, REFUSED, { position: 9n })],
      'stop',
      false,
    ],
    [
      'a wrong clock',
      [answer(Code.FailedPrecondition, REFUSED, { serverTime: true })],
      'again_with_new_id',
      false,
    ],
    [
      'a wrong clock, twice',
      [
        answer(Code.FailedPrecondition, REFUSED, { serverTime: true }),
        answer(Code.FailedPrecondition, REFUSED, { serverTime: true }),
      ],
      'stop',
      false,
    ],
    [
      'a wrong clock after a lost answer',
      [lost, answer(Code.FailedPrecondition, REFUSED, { serverTime: true })],
      'stop',
      true,
    ],
    [
      'an id that was forgotten when it was made',
      [answer(Code.FailedPrecondition, UNKNOWN, FORGOTTEN)],
      'again_with_new_id',
      false,
    ],
    [
      'and the new one too',
      [
        answer(Code.FailedPrecondition, UNKNOWN, FORGOTTEN),
        answer(Code.FailedPrecondition, UNKNOWN, FORGOTTEN),
      ],
      'stop',
      true,
    ],
    [
      'a forgotten id after a lost answer',
      [lost, answer(Code.FailedPrecondition, UNKNOWN, FORGOTTEN)],
      'stop',
      true,
    ],
    [
      'a forgotten id that a node may have sent twice',
      [answer(Code.FailedPrecondition, UNKNOWN, { ...FORGOTTEN, position: 0n })],
      'stop',
      true,
    ],
    ['no leader', [answer(Code.Unavailable, REFUSED)], 'again', false],
  ] as const)('%s', (_name, errors, next, isUnknown) => {
    const progress = new WriteProgress();
    expect(errors.map((error) => progress.onError(error)).at(-1)).toBe(next);
    expect(progress.isUnknown).toBe(isUnknown);
  });
});

describe('a call belongs to the session in which it started', () => {
  // A node that fails every attempt. A different user logs in during each attempt.
  const begin = () => {
    const tokens: (string | null)[] = [];
    const fail = (_: unknown, context: HandlerContext): never => {
      tokens.push(context.requestHeader.get('authorization'));
      caller.token = `token-${tokens.length}`;
      throw new TypeError('fetch failed');
    };
    const transport = createRouterTransport(({ rpc }) => {
      rpc(MessageService.method.deleteMessages, fail);
      rpc(MessageService.method.getUnreadCounts, fail);
      rpc(ClusterService.method.getStatus, () => ({ writable: true }));
    });
    const caller = new FailoverCaller(
      new Nodes('http://a:1', ['http://b:1']),
      () => transport,
      new RequestIds(),
    );
    caller.token = 'token-0';
    return { caller, tokens };
  };
  const endOf = (call: Promise<unknown>): Promise<unknown> =>
    call.then(
      () => 'an answer',
      (error: unknown) => error,
    );

  test("a write is not retried with a later session's token", async () => {
    const { caller, tokens } = begin();
    const end = await endOf(
      caller.write(MessageService.method.deleteMessages, (requestId) => ({ messageIds: [1n], requestId })),
    );
    expect(tokens).toEqual(['Bearer token-0']);
    expect(end).toBeInstanceOf(CallError);
    expect(end).toMatchObject({ kind: 'unknown', reason: 'SIGNED_OUT' });
  });

  test("a read is not retried with a later session's token", async () => {
    const { caller, tokens } = begin();
    const end = await endOf(caller.read(MessageService.method.getUnreadCounts, {}));
    expect(tokens).toEqual(['Bearer token-0']);
    expect(end).toMatchObject({ kind: 'unavailable', reason: 'SIGNED_OUT' });
  });

  test("the stale fallback of a read does not use a later session's token", async () => {
    const { caller, tokens } = begin();
    const end = await endOf(
      new ClusterReader(caller, () => false).read(MessageService.method.getUnreadCounts, (stale) => ({
        stale,
      })),
    );
    expect(tokens).toEqual(['Bearer token-0']);
    expect(end).toMatchObject({ kind: 'unavailable', reason: 'SIGNED_OUT' });
  });

  test('a write for an earlier session is never sent', async () => {
    const { caller, tokens } = begin();
    const { token } = caller;
    caller.token = undefined;
    const end = await endOf(
      caller.write(MessageService.method.deleteMessages, (requestId) => ({ messageIds: [1n], requestId }), {
        token,
      }),
    );
    expect(tokens).toEqual([]);
    expect(end).toMatchObject({ kind: 'refused', reason: 'SIGNED_OUT' });
  });
});

test('a watch leaves a hung node, even if the transport ignores the abort signal', async () => {
  const heartbeat = { position: 7n, event: { case: 'heartbeat' as const, value: {} } };
  const nodeThat = (hangs: boolean): Transport =>
    createRouterTransport(({ rpc }) => {
      rpc(MessageService.method.watch, async function* () {
        yield heartbeat;
        await new Promise((resolve) => {
          setTimeout(resolve, hangs ? 60_000 : 10);
        });
      });
    });
  const deaf = nodeThat(true);
  const transports: Record<string, Transport> = {
    'http://a:1': {
      unary: (...call) => deaf.unary(...call),
      stream: (method, _signal, ...rest) => deaf.stream(method, undefined, ...rest),
    },
    'http://b:1': nodeThat(false),
  };
  const caller = new FailoverCaller(
    new Nodes('http://a:1', ['http://b:1']),
    (origin) => transports[origin] ?? deaf,
    new RequestIds(),
  );
  const connected: string[] = [];
  const nothing = (): void => {
    /* Ignored. */
  };
  const watch = new Watch(
    caller,
    { clusterId: '' },
    {
      onConnected: (node) => {
        connected.push(node);
        if (connected.length === 2) watch.stop();
      },
      onResponse: nothing,
      onResync: nothing,
      onStreamFailed: nothing,
      onEnd: nothing,
    },
    50,
  );
  await watch.ended;
  expect(connected).toEqual(['http://a:1', 'http://b:1']);
});
