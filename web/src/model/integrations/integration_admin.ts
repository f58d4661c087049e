// Implements the `IntegrationAdmin` interface. Nothing is cached: each view loads its data when it opens.
import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';

import type { FailoverCaller } from '../../api/failover_caller';
import * as api from '../../gen/parley/v1/on_demand_pb';
import { keyOf } from '../accounts/access';
import { dateOf } from '../common/cluster_reader';
import { botNameOf } from '../common/names';
import { toEmptyOutcome, toOutcome } from '../common/outcomes';
import type { HookSettings, IntegrationAdmin, RateLimit, Secret } from '../contract/integrations';

// The timeout for the first attempt of a ListDeliveries call. It is longer than usual, because the node
// collects the list from its peers and waits up to 2 seconds for one that does not respond.
const kDeliveriesAttempt_ms = 5_000;
const kHookKinds = {
  incoming: api.HookKind.INCOMING,
  outgoing: api.HookKind.OUTGOING,
  command: api.HookKind.COMMAND,
};
const kNoLimit: RateLimit = { perMinute: 0, burst: 0 };
const methods = api.IntegrationService.method;

// Makes a write that returns a secret. Such a write has no request id, so it is never retried. A retry could
// create a second hook. If the write rotates a secret, a delayed first attempt could also be applied after
// the retry, and replace the secret that the retry has returned.
function writeOnce<I extends DescMessage, O extends DescMessage>(
  caller: FailoverCaller,
  method: DescMethodUnary<I, O>,
  request: MessageInitShape<I>,
): Promise<MessageShape<O>> {
  return caller.writeOnce(method, request, methods.getIntegrationSettings);
}

async function createBot(caller: FailoverCaller, name: string): Promise<bigint> {
  const { bot } = await caller.write(methods.createBot, (requestId) => ({
    name: botNameOf(name),
    requestId,
  }));
  return bot?.id ?? 0n;
}

const setBotRoom = (caller: FailoverCaller, botId: bigint, roomId: bigint, isMember: boolean) =>
  caller.write(methods.setBotRoom, (requestId) => ({ botId, roomId, remove: !isMember, requestId }));

async function createHook(caller: FailoverCaller, hook: HookSettings): Promise<Secret> {
  const { kind, room } = hook;
  const { bots } = await caller.read(methods.listBots, {});
  const existing = bots.find(({ name }) => name === botNameOf(hook.bot));
  const botId = existing?.id ?? (await createBot(caller, hook.bot));
  if (room && !existing?.rooms.some(({ id }) => id === room.id))
    await setBotRoom(caller, botId, room.id, true);
  // Send only the fields that this kind of hook has. The form keeps the values that were typed for other
  // kinds, but the cluster would refuse them.
  const { secret, position } = await writeOnce(caller, methods.createHook, {
    kind: kHookKinds[kind],
    botId,
    roomId: room?.id ?? 0n,
    description: hook.description.trim(),
    url: kind === 'incoming' ? '' : hook.url.trim(),
    command: kind === 'command' ? hook.command.trim().toLowerCase() : '',
    mentionsOnly: kind === 'outgoing' && hook.mentionsOnly,
  });
  return { id: position, value: secret };
}

function listDeliveries(caller: FailoverCaller, hookId: bigint): ReturnType<IntegrationAdmin['deliveries']> {
  return toOutcome(
    caller.read(methods.listDeliveries, { hookId }, { attempt_ms: kDeliveriesAttempt_ms }),
    ({ deliveries, unreachableNodeIds: silent }) => ({
      items: deliveries.map((each) => ({ ...each, at: dateOf(each.at), duration_ms: each.durationMs })),
      ...(silent.length > 0 && {
        warning: `This list may be incomplete, because ${silent.length === 1 ? 'node' : 'nodes'} ${silent.join(', ')} didn't respond.`,
      }),
    }),
  );
}

function botMethods(caller: FailoverCaller) {
  return {
    bots: () =>
      toOutcome(caller.read(methods.listBots, {}), ({ bots }) => ({
        items: bots.map((bot) => ({
          ...bot,
          tokens: bot.tokens.map((token) => ({ ...token, issuedAt: dateOf(token.issuedAt) })),
        })),
      })),
    createBot: (name) => toOutcome(createBot(caller, name), (id) => id),
    updateBot: (botId, { about, startsConversations }) =>
      toEmptyOutcome(
        caller.write(methods.updateBot, (requestId) => ({ botId, about, startsConversations, requestId })),
      ),
    deleteBot: (botId) =>
      toEmptyOutcome(caller.write(methods.deleteBot, (requestId) => ({ botId, requestId }))),
    setBotRoom: (botId, roomId, isMember) => toEmptyOutcome(setBotRoom(caller, botId, roomId, isMember)),
    createToken: (botId, label) =>
      toOutcome(writeOnce(caller, methods.createBotToken, { botId, label }), ({ position, token }) => ({
        id: position,
        value: token,
      })),
    rotateToken: (botId, tokenId) =>
      toOutcome(writeOnce(caller, methods.rotateBotToken, { botId, tokenId }), ({ token }) => ({
        id: tokenId,
        value: token,
      })),
    revokeToken: (botId, tokenId) =>
      toEmptyOutcome(caller.write(methods.revokeBotToken, (requestId) => ({ botId, tokenId, requestId }))),
  } satisfies Partial<IntegrationAdmin>;
}

function hookMethods(caller: FailoverCaller) {
  return {
    hooks: () =>
      toOutcome(caller.read(methods.listHooks, {}), ({ hooks }) => ({
        items: hooks.map((hook) => ({ ...hook, kind: keyOf(kHookKinds, hook.kind) ?? 'outgoing' })),
      })),
    createHook: (hook) => toOutcome(createHook(caller, hook), (secret) => secret),
    updateHook: (hookId, change) =>
      toEmptyOutcome(caller.write(methods.updateHook, (requestId) => ({ ...change, hookId, requestId }))),
    rotateHookSecret: (hookId) =>
      toOutcome(writeOnce(caller, methods.rotateHookSecret, { hookId }), ({ secret }) => ({
        id: hookId,
        value: secret,
      })),
    deleteHook: (hookId) =>
      toEmptyOutcome(caller.write(methods.deleteHook, (requestId) => ({ hookId, requestId }))),
    deliveries: (hookId) => listDeliveries(caller, hookId),
  } satisfies Partial<IntegrationAdmin>;
}

export function createIntegrationAdmin(caller: FailoverCaller): IntegrationAdmin {
  return {
    ...botMethods(caller),
    ...hookMethods(caller),
    failedPushes: () => listDeliveries(caller, 0n),
    settings: () =>
      toOutcome(caller.read(methods.getIntegrationSettings, {}), ({ pushEnabled, bots, people }) => ({
        isPushEnabled: pushEnabled,
        bots: bots ?? kNoLimit,
        people: people ?? kNoLimit,
      })),
    setPushEnabled: (enabled) =>
      toEmptyOutcome(caller.write(methods.setPushEnabled, (requestId) => ({ enabled, requestId }))),
    setRateLimits: ({ bots, people }) =>
      toEmptyOutcome(caller.write(methods.setRateLimits, (requestId) => ({ bots, people, requestId }))),
  };
}
