// Tests of the admin's calls for bots and hooks, and of how their forms validate input.
import { Code, createRouterTransport, type ServiceImpl } from '@connectrpc/connect';
import { expect, test } from 'vitest';

import { FailoverCaller } from '../src/api/failover_caller';
import { Nodes } from '../src/api/nodes';
import { RequestIds } from '../src/api/request_ids';
import { HookKind, IntegrationService } from '../src/gen/parley/v1/on_demand_pb';
import type { HookSettings } from '../src/model/contract/integrations';
import { createIntegrationAdmin } from '../src/model/integrations/integration_admin';
import { hookProblems, parseLimit } from '../src/ui/admin/integration_text';
import { refusal } from './fake_cluster';

const kOps = { id: 7n, name: 'ops' };
const kHook: HookSettings = {
  kind: 'incoming',
  bot: ' @Alerts ',
  room: kOps,
  command: '/Deploy',
  description: '',
  url: 'https://example.org/hook',
  mentionsOnly: true,
};

// Returns an IntegrationAdmin for a fake cluster that has ci-bot in #ops, and a list that collects the writes which
// that cluster receives.
function adminWith(overrides: Partial<ServiceImpl<typeof IntegrationService>> = {}) {
  const writes: unknown[] = [];
  const record =
    <T>(response: T) =>
    (request: unknown): T => {
      writes.push(request);
      return response;
    };
  const transport = createRouterTransport((router) =>
    router.service(IntegrationService, {
      getIntegrationSettings: () => ({}),
      listBots: () => ({ bots: [{ id: 1n, name: 'ci-bot', rooms: [kOps] }] }),
      createBot: record({ bot: { id: 2n } }),
      setBotRoom: record({}),
      createHook: record({ secret: 'abc', position: 9n }),
      ...overrides,
    }),
  );
  const caller = new FailoverCaller(new Nodes('http://127.0.0.1:8081'), () => transport, new RequestIds());
  return { admin: createIntegrationAdmin(caller), writes };
}

test('a new hook first gets its bot and the membership, and sends only the fields of its kind', async () => {
  const { admin, writes } = adminWith();
  expect(await admin.createHook(kHook)).toEqual({ ok: true, value: { id: 9n, value: 'abc' } });
  expect(writes).toMatchObject([
    { name: 'alerts-bot' },
    { botId: 2n, roomId: 7n, remove: false },
    { kind: HookKind.INCOMING, botId: 2n, roomId: 7n, url: '', command: '', mentionsOnly: false },
  ]);
});

test('a new hook uses an existing bot and membership', async () => {
  const { admin, writes } = adminWith();
  await admin.createHook({ ...kHook, kind: 'command', bot: 'ci' });
  expect(writes).toMatchObject([{ kind: HookKind.COMMAND, botId: 1n, command: '/deploy', url: kHook.url }]);
});

test('a write that returns a secret is not repeated, and its outcome is unknown unless it was refused', async () => {
  const errors = [new TypeError('fetch failed'), refusal(Code.NotFound, 'HOOK_NOT_FOUND')];
  const { admin } = adminWith({ rotateHookSecret: () => Promise.reject(errors.shift()!) });
  expect(await admin.rotateHookSecret(9n)).toMatchObject({ ok: false, unknown: true });
  expect(await admin.rotateHookSecret(9n)).toMatchObject({ unknown: false, reason: 'HOOK_NOT_FOUND' });
});

test('a list of deliveries names the nodes whose entries are missing', async () => {
  const { admin } = adminWith({ listDeliveries: () => ({ unreachableNodeIds: [2, 3] }) });
  expect(await admin.deliveries(9n)).toMatchObject({
    value: { warning: "This list may be incomplete, because nodes 2, 3 didn't respond." },
  });
});

test("the form finds the mistakes in the fields of a hook's kind", () => {
  const invalidFields = (change: Partial<HookSettings>): string[] =>
    Object.entries(hookProblems({ ...kHook, ...change })).flatMap(([field, problem]) =>
      problem ? field : [],
    );
  expect(invalidFields({ url: '', command: '' })).toEqual([]);
  expect(invalidFields({ kind: 'command', room: undefined, url: ' HTTPS://example.org ' })).toEqual([]);
  expect(invalidFields({ bot: 'a b', room: undefined })).toEqual(['bot', 'room']);
  expect(invalidFields({ bot: 'a'.repeat(29) })).toEqual(['bot']);
  expect(invalidFields({ kind: 'command', command: '1st', url: 'http://example.org' })).toEqual([
    'command',
    'url',
  ]);
});

test('a rate limit is read as people type it', () => {
  const perMinute = (typed: string) => parseLimit({ perMinute: typed, burst: '' })?.perMinute;
  expect(['', ' 60 ', '2,000', '2.000', '1 000 000'].map(perMinute)).toEqual([
    0, 60, 2_000, 2_000, 1_000_000,
  ]);
  for (const typed of ['1.5', '-1', '1e3', 'off', '1000001']) expect(perMinute(typed), typed).toBeUndefined();
  expect(parseLimit({ perMinute: '', burst: '5' })).toEqual({ perMinute: 0, burst: 0 });
});
