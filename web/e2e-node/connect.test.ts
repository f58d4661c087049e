// Tests the official Connect clients for Node against a real cluster, in every dialect: every method, error
// details, deadlines, cancelling a stream, and resuming it at another node. Methods that only the operator may
// call are tested only for their refusal, because these clients do not use the admin socket.
import { randomBytes } from 'node:crypto';

import { Code, createClient, type Interceptor, type Transport } from '@connectrpc/connect';
import {
  createConnectTransport as createNodeTransport,
  createGrpcTransport,
  createGrpcWebTransport as createNodeGrpcWebTransport,
} from '@connectrpc/connect-node';
import {
  createConnectTransport as createWebTransport,
  createGrpcWebTransport,
} from '@connectrpc/connect-web';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { RequestIds } from '../src/api/request_ids';
import {
  AccountService,
  ActivityService,
  ClusterService,
  FileService,
  MemberChange,
  MessageService,
  Outcome,
  Registration,
  Role,
  RoomService,
} from '../src/gen/parley/v1/api_pb';
import {
  AdminService,
  HookKind,
  HookService,
  ImportService,
  IntegrationService,
  LoginService,
  OperationsService,
  PushService,
} from '../src/gen/parley/v1/on_demand_pb';
import {
  callAccountAdministration,
  callChatAdministration,
  callDeviceLogin,
  callLoginSettings,
  callSecondFactors,
} from './admin_and_login_calls';
import { RealCluster } from './cluster';
import { errorOf, ids, newName, type Clients, type Person } from './connect_support';

let cluster: RealCluster;
let adminToken: string;
beforeAll(async () => {
  cluster = await RealCluster.start(3);
  // The first account of a chat becomes its admin, and a chat's only admin cannot be deleted while another
  // person has an account. Create the first account here, so that the tests get ordinary accounts, which they
  // can delete.
  adminToken = (await signUp('gRPC, proto')).token;
});
afterAll(async () => {
  await cluster.stop();
});

const kinds = {
  'connect-web, JSON': (baseUrl, interceptors) =>
    createWebTransport({ baseUrl, useBinaryFormat: false, interceptors }),
  'connect-web, proto': (baseUrl, interceptors) =>
    createWebTransport({ baseUrl, useBinaryFormat: true, interceptors }),
  'connect-node, JSON': (baseUrl, interceptors) =>
    createNodeTransport({ baseUrl, httpVersion: '1.1', useBinaryFormat: false, interceptors }),
  'connect-node, proto': (baseUrl, interceptors) =>
    createNodeTransport({ baseUrl, httpVersion: '1.1', useBinaryFormat: true, interceptors }),
  'connect-node, HTTP/2': (baseUrl, interceptors) =>
    createNodeTransport({ baseUrl, httpVersion: '2', interceptors }),
  'gRPC, proto': (baseUrl, interceptors) => createGrpcTransport({ baseUrl, interceptors }),
  'gRPC, JSON': (baseUrl, interceptors) =>
    createGrpcTransport({ baseUrl, useBinaryFormat: false, interceptors }),
  'gRPC-Web, as browsers': (baseUrl, interceptors) => createGrpcWebTransport({ baseUrl, interceptors }),
  'gRPC-Web, HTTP/2': (baseUrl, interceptors) =>
    createNodeGrpcWebTransport({ baseUrl, httpVersion: '2', interceptors }),
} satisfies Record<string, (baseUrl: string, interceptors: Interceptor[]) => Transport>;

function clients(kind: keyof typeof kinds, at: number, token = '', called?: Set<string>): Clients {
  const authorize: Interceptor = (next) => (request) => {
    if (token !== '') request.header.set('authorization', `Bearer ${token}`);
    called?.add(`${request.service.typeName}/${request.method.name}`);
    return next(request);
  };
  const transport = kinds[kind](cluster.node(at).origin, [authorize]);
  return {
    accounts: createClient(AccountService, transport),
    messages: createClient(MessageService, transport),
    rooms: createClient(RoomService, transport),
    activity: createClient(ActivityService, transport),
    files: createClient(FileService, transport),
    cluster: createClient(ClusterService, transport),
    operations: createClient(OperationsService, transport),
    push: createClient(PushService, transport),
    hooks: createClient(HookService, transport),
    integrations: createClient(IntegrationService, transport),
    admin: createClient(AdminService, transport),
    imports: createClient(ImportService, transport),
    logins: createClient(LoginService, transport),
  };
}

async function signUp(kind: keyof typeof kinds, at = 0, called?: Set<string>): Promise<Person> {
  const name = newName();
  const { account, token } = await clients(kind, at).accounts.createAccount({
    name,
    password: 'a password',
    requestId: ids.make(),
  });
  return { ...clients(kind, at, token, called), name, id: account!.id, token };
}

async function nextOf<T>(events: AsyncIterator<T>, wanted: (each: T) => boolean): Promise<T> {
  for (;;) {
    const next = await events.next();
    if (next.done === true) throw new Error('the stream ended');
    if (wanted(next.value)) return next.value;
  }
}

async function first<T>(stream: AsyncIterable<T>, wanted: (each: T) => boolean): Promise<T> {
  for await (const each of stream) if (wanted(each)) return each;
  throw new Error('the stream ended');
}

async function callAccess(nobody: Clients, { accounts }: Clients): Promise<void> {
  expect((await nobody.accounts.getRegistration({})).registration).toBe(Registration.OPEN);
  const code = '0'.repeat(32);
  expect((await errorOf(nobody.accounts.getLink({ code }))).info?.reason).toBe('LINK_NOT_FOUND');
  expect(
    (
      await errorOf(
        nobody.accounts.resetPassword({ code, newPassword: 'another one', requestId: ids.make() }),
      )
    ).info?.reason,
  ).toBe('LINK_NOT_FOUND');
  await accounts.endSessions({ requestId: ids.make() });
  expect((await accounts.listSessions({})).sessions).toMatchObject([{ current: true }]);
}

async function callRooms(
  guest: Clients,
  { accounts, rooms, messages }: Clients,
  guestId: bigint,
): Promise<void> {
  const displayName = `Zoë ${newName()}`;
  await guest.accounts.setProfile({ displayName, requestId: ids.make() });
  expect((await accounts.getProfiles({ accountIds: [guestId] })).profiles).toMatchObject([{ displayName }]);
  expect((await accounts.findPeople({ query: displayName })).profiles).toMatchObject([
    { accountId: guestId },
  ]);

  const { roomId } = await rooms.createRoom({ name: newName(), requestId: ids.make() });
  await rooms.updateRoom({ roomId, topic: 'plans', requestId: ids.make() });
  await guest.rooms.joinRoom({ roomId, requestId: ids.make() });
  await rooms.changeMembers({
    roomId,
    change: MemberChange.MAKE_OWNER,
    accountIds: [guestId],
    requestId: ids.make(),
  });
  expect((await rooms.listMembers({ roomId })).members).toMatchObject([{ owner: true }, { owner: true }]);

  const { position: messageId } = await messages.sendMessage({ roomId, body: 'May', requestId: ids.make() });
  await messages.editMessage({ messageId, body: 'June', requestId: ids.make() });
  await messages.react({ messageId, emoji: '👍', requestId: ids.make() });
  await messages.pinMessage({ messageId, requestId: ids.make() });
  await guest.rooms.markRoomRead({ roomId, requestId: ids.make() });
  expect(await messages.getMessage({ messageId })).toMatchObject({
    message: { details: { pinned: true, reactions: [{ mine: true }] } },
    earlier: [{ body: 'May' }],
    readByCount: 1,
  });
  await expect
    .poll(async () => (await messages.searchMessages({ query: 'june' })).hits, { timeout: 20_000 })
    .toHaveLength(1);
  await messages.retractMessage({ messageId, requestId: ids.make() });

  await rooms.muteRoom({ roomId, muted: true, requestId: ids.make() });
  await guest.rooms.leaveRoom({ roomId, requestId: ids.make() });
  expect((await rooms.getRoom({ roomId })).room).toMatchObject({
    topic: 'plans',
    memberCount: 1,
    seat: { muted: true },
  });
  expect((await guest.rooms.listRooms({ joinedOnly: true })).rooms).toEqual([]);
}

async function callFiles({ files, messages }: Clients, guest: Clients, recipient: string): Promise<void> {
  const data = randomBytes(262_144);
  const { fileId } = await files.createFile({
    name: 'a.png',
    sizeBytes: BigInt(data.length),
    requestId: ids.make(),
  });
  await files.writeFile({ fileId, data });
  await messages.sendMessage({ recipient, fileIds: [fileId], requestId: ids.make() });
  expect(await guest.files.getFile({ fileId })).toMatchObject({
    complete: true,
    file: { mediaType: 'image/png' },
  });
  expect(data.equals((await guest.files.readFile({ fileId })).data)).toBe(true);
  expect((await guest.files.listFiles({})).messages).toMatchObject([{ body: 'a.png' }]);
  await files.setPicture({ fileId, requestId: ids.make() });
  expect((await files.getFileLimits({})).accountUsedBytes).toBe(BigInt(data.length));
  await files.deleteFile({ fileId, requestId: ids.make() });
  expect((await files.listUploads({})).files).toEqual([]);
}

async function callActivity(a: Clients, b: Clients, bob: string): Promise<void> {
  // person-1 is the admin, who is created before all tests.
  const others = await Promise.all([bob, 'person-1'].map((name) => a.accounts.getAccount({ name })));
  const { roomId } = await a.rooms.openGroup({ accountIds: others.map(({ account }) => account!.id) });
  await a.messages.sendTyping({ conversationId: roomId });
  const { position: messageId } = await a.messages.sendMessage({ roomId, body: `@${bob} hello` });
  const unreadCount = async (): Promise<number> => (await b.activity.listActivity({})).unreadCount;
  await b.activity.markActivityRead({ messageIds: [messageId] });
  expect(await unreadCount()).toBe(0);
  await b.activity.markUnread({ messageId });
  expect(await unreadCount()).toBe(1);

  await b.activity.followThread({ threadId: messageId });
  const { position: upTo } = await a.messages.sendMessage({ roomId, body: 'more', threadId: messageId });
  await b.activity.markThreadRead({ threadId: messageId, upTo });
  expect(await b.activity.getThread({ threadId: messageId })).toMatchObject({
    following: true,
    readUpTo: upTo,
  });

  await b.activity.saveMessage({ messageId });
  expect((await b.activity.listSavedMessages({})).messages).toMatchObject([{ id: messageId }]);
  await b.activity.setConversationPreference({ conversationId: roomId, favorite: true });
  await b.activity.setQuietHours({ quietHours: { startMinute: 1_320, endMinute: 420 } });
  expect(await b.activity.getPreferences({})).toMatchObject({
    quietHours: { startMinute: 1_320 },
    conversations: [{ conversationId: roomId, favorite: true }],
  });
}

// This cluster has no push service to call, so no subscription is created. e2e/integrations.spec.ts creates one.
async function callPush({ push }: Clients): Promise<void> {
  const { serverKey } = await push.getPushKey({});
  expect(Buffer.from(serverKey, 'base64url')).toHaveLength(65);
  expect((await errorOf(push.subscribePush({ serverKey }))).code).toBe(Code.InvalidArgument);
  expect((await errorOf(push.sendTestPush({ deviceId: 1n }))).info?.reason).toBe('SUBSCRIPTION_NOT_FOUND');
  await push.unsubscribePush({ requestId: ids.make() });
  expect(await push.listPushDevices({})).toMatchObject({ devices: [], pushEnabled: true });
}

async function callIntegrations(
  { integrations, rooms, messages, hooks }: Clients,
  nobody: Clients,
): Promise<void> {
  const { roomId } = await rooms.createRoom({ name: newName(), requestId: ids.make() });
  const { bot } = await integrations.createBot({ name: `${newName()}-bot`, requestId: ids.make() });
  const botId = bot!.id;
  await integrations.updateBot({ botId, about: 'Posts alerts', requestId: ids.make() });
  await integrations.setBotRoom({ botId, roomId, requestId: ids.make() });
  const { position: tokenId, token } = await integrations.createBotToken({ botId });
  expect((await integrations.rotateBotToken({ botId, tokenId })).token).not.toBe(token);
  expect((await integrations.listBots({})).bots.find(({ id }) => id === botId)).toMatchObject({
    about: 'Posts alerts',
    rooms: [{ id: roomId }],
    tokens: [{ id: tokenId }],
  });
  await integrations.revokeBotToken({ botId, tokenId, requestId: ids.make() });

  const { position: hookId } = await integrations.createHook({ kind: HookKind.INCOMING, botId, roomId });
  const { secret } = await integrations.rotateHookSecret({ hookId });
  const { position: messageId } = await nobody.hooks.postToHook({
    token: secret,
    payload: Buffer.from('{"text": "disk full"}'),
  });
  expect((await messages.getMessage({ messageId })).message).toMatchObject({
    body: 'disk full',
    details: { fromBot: true },
  });
  // Poll, because the list leaves out the deliveries of a node that is slow to respond.
  await expect
    .poll(async () => (await integrations.listDeliveries({ hookId })).deliveries, { timeout: 20_000 })
    .toMatchObject([{ succeeded: true }]);
  expect((await hooks.listSlashCommands({ conversationId: roomId })).commands).toEqual([]);
  await integrations.updateHook({ hookId, enabled: false, requestId: ids.make() });
  expect((await integrations.listHooks({})).hooks.find(({ id }) => id === hookId)).toMatchObject({
    enabled: false,
  });
  await integrations.deleteHook({ hookId, requestId: ids.make() });
  await integrations.deleteBot({ botId, requestId: ids.make() });

  const bots = { perMinute: 700, burst: 3_000 };
  await integrations.setRateLimits({ bots, requestId: ids.make() });
  await integrations.setPushEnabled({ enabled: true, requestId: ids.make() });
  expect(await integrations.getIntegrationSettings({})).toMatchObject({ pushEnabled: true, bots });
}

describe.each(Object.keys(kinds) as (keyof typeof kinds)[])('%s', (kind) => {
  test('every method can be called', async () => {
    const called = new Set<string>();
    const nobody = clients(kind, 0, '', called);
    const [alice, bob] = [newName(), newName()];
    const created = await nobody.accounts.createAccount({
      name: alice,
      password: 'a password',
      requestId: ids.make(),
    });
    expect(created.account).toMatchObject({ name: alice });
    expect(created.position > 0n && created.expiresAt !== undefined && created.token !== '').toBe(true);
    await nobody.accounts.createAccount({ name: bob, password: 'a password', requestId: ids.make() });
    const login = await nobody.accounts.logIn({ name: alice, password: 'a password' });
    const a = clients(kind, 1, created.token, called);
    const other = clients(kind, 2, login.token, called);
    const b = clients(
      kind,
      2,
      (await nobody.accounts.logIn({ name: bob, password: 'a password' })).token,
      called,
    );

    expect((await a.accounts.getAccount({ name: bob })).account).toMatchObject({ name: bob });
    const found = await a.accounts.listAccounts({ pattern: alice, pageSize: 5 });
    expect(found.accounts.map((account) => account.name)).toEqual([alice]);
    expect(found.asOf?.clusterId).not.toBe('');

    const end = new AbortController();
    const stream = b.messages.watch({}, { signal: end.signal });
    const events = stream[Symbol.asyncIterator]();
    // Wait for the first heartbeat that reports "writable". That is normally the very first one, unless an election is
    // in progress.
    const start = await nextOf(events, ({ event: each }) => each.case !== 'heartbeat' || each.value.writable);
    expect(start.event.case).toBe('heartbeat');

    const body = 'grüß dich 👋 <b>';
    const requestId = ids.make();
    const sent = await a.messages.sendMessage({ recipient: bob, body, requestId });
    expect(sent.message).toMatchObject({
      sender: alice,
      recipient: bob,
      body,
      read: false,
      requestId,
      id: sent.position,
    });
    expect((await a.messages.sendMessage({ recipient: bob, body, requestId })).position).toBe(sent.position);
    const many = await a.messages.sendMessages({
      messages: ['one', 'two'].map((text) => ({ recipient: alice, body: text, requestId: ids.make() })),
    });
    expect(many.results.map((result) => [result.position > sent.position, result.failure])).toEqual([
      [true, undefined],
      [true, undefined],
    ]);
    const event = await nextOf(events, ({ event: each }) => each.case !== 'heartbeat');
    expect(event).toMatchObject({
      position: sent.position,
      requestId: '',
      event: { case: 'message', value: { body, sender: alice, requestId: '' } },
    });
    end.abort();

    const page = await b.messages.listMessages({ peer: alice, newestFirst: true, pageSize: 10 });
    expect(page.messages.map((message) => message.id)).toEqual([sent.position]);
    const conversations = await b.messages.listConversations({ pageSize: 10 });
    expect(conversations.conversations).toMatchObject([
      { peer: alice, peerGone: false, unreadCount: 1, lastMessage: { body } },
    ]);
    const unread = await b.messages.getUnreadCounts({});
    expect([unread.total, unread.counts.map((count) => count.unreadCount)]).toEqual([1n, [1]]);
    expect(
      (await b.messages.markRead({ messageIds: [sent.position], requestId: ids.make() })).messageIds,
    ).toEqual([sent.position]);
    expect((await b.messages.getUnreadCounts({})).total).toBe(0n);
    expect(
      (await a.messages.listMessages({ conversationId: sent.message!.conversationId })).messages[0]?.read,
    ).toBe(true);
    expect(
      (await b.messages.deleteMessages({ messageIds: [sent.position], requestId: ids.make() })).messageIds,
    ).toEqual([sent.position]);
    expect((await b.messages.listMessages({ peer: alice })).messages).toEqual([]);

    // The nodes of a new cluster announce their addresses through the log, shortly after they start serving.
    const addresses = async (): Promise<string[]> =>
      (await a.cluster.getStatus({})).nodes.map((node) => node.httpAddr);
    await expect
      .poll(addresses, { timeout: 20_000 })
      .toEqual(cluster.nodes.map((node) => node.origin.replace('http://', '')));
    // Poll, because during an election there is no leader and the leader id is 0.
    const namesWhoLeads = async (): Promise<boolean> => {
      const { nodes, leaderId } = await a.cluster.getStatus({});
      return (
        nodes
          .filter((node) => node.role === Role.LEADER)
          .map((node) => node.id)
          .join() === leaderId.toString()
      );
    };
    await expect.poll(namesWhoLeads, { timeout: 60_000 }).toBe(true);
    const watched = await first(
      a.cluster.watchStatus({ intervalMs: 100 }),
      ({ status: each }) => (each?.commitIndex ?? 0n) >= sent.position,
    );
    expect(watched.status?.nodeId).toBe(2);

    const operatorOnly = [
      () => a.cluster.addNode({ nodeId: 9 }),
      () => a.cluster.removeNode({ nodeId: 1 }),
      () => a.cluster.replaceNode({ nodeId: 1 }),
      () => a.cluster.transferLeadership({ nodeId: 2 }),
      () => a.cluster.verifyNodes({}),
      () => a.cluster.verifyFiles({}),
      () => first(a.cluster.backup({}), () => true),
      () => a.operations.getHealth({}),
      () => a.operations.checkRestart({}),
      () => a.operations.reserveNodeId({}),
      () => a.operations.startCaRotation({}),
      () => a.operations.getCaRotation({}),
      () => a.operations.startBackup({}),
      () => a.operations.getBackupStatus({}),
      () => a.operations.confirmRestore({}),
      () => a.imports.runImportCommands({}),
      () => a.imports.writeImportedFile({}),
      () => a.imports.lookUpImportKeys({}),
      () => a.imports.getImportTarget({}),
      () => a.imports.listImportLocks({}),
    ];
    for (const call of operatorOnly) {
      expect((await errorOf(call())).code).toBe(Code.PermissionDenied);
    }

    await callAccess(nobody, b);
    await callRooms(a, b, created.account!.id);
    await callFiles(a, b, bob);
    await callActivity(a, b, bob);
    await callPush(b);
    const admin = clients(kind, 1, adminToken, called);
    await callIntegrations(admin, nobody);
    await callChatAdministration(admin, nobody);
    await callAccountAdministration(admin, await signUp(kind));
    await callSecondFactors(admin, await signUp(kind, 2, called), nobody);
    await callDeviceLogin(await signUp(kind, 2, called), nobody);
    await callLoginSettings(admin, nobody, bob, cluster.node(0).origin);

    await a.accounts.changePassword({
      password: 'a password',
      newPassword: 'another one',
      requestId: ids.make(),
    });
    expect((await errorOf(other.accounts.getAccount({ name: bob }))).info?.reason).toBe('SESSION_ENDED');
    await b.accounts.logOut({ requestId: ids.make() });
    expect((await errorOf(b.messages.getUnreadCounts({}))).code).toBe(Code.Unauthenticated);
    await a.accounts.deleteAccount({ password: 'another one', requestId: ids.make() });
    expect(
      (await errorOf(nobody.accounts.logIn({ name: alice, password: 'another one' }))).info?.reason,
    ).toBe('WRONG_NAME_OR_PASSWORD');

    const all = [
      AccountService,
      MessageService,
      RoomService,
      ActivityService,
      FileService,
      ClusterService,
      OperationsService,
      PushService,
      HookService,
      IntegrationService,
      AdminService,
      ImportService,
      LoginService,
    ].flatMap((service) => service.methods.map((method) => `${service.typeName}/${method.name}`));
    expect([...called].sort()).toEqual(all.sort());
  });

  test('an admin gets the health of every node', async () => {
    const { nodes, findings } = await clients(kind, 1, adminToken).operations.getHealth({});
    expect(nodes.map(({ nodeId }) => nodeId)).toEqual([1, 2, 3]);
    expect(findings.map(({ subject }) => subject)).toContain('majority');
  });

  test('errors carry their details', async () => {
    const alice = await signUp(kind);
    const nobody = clients(kind, 1);
    expect(
      await errorOf(
        alice.messages.sendMessage({ recipient: 'nobody-at-all', body: 'hello', requestId: ids.make() }),
      ),
    ).toMatchObject({
      code: Code.NotFound,
      message: 'Recipient does not exist.',
      info: { reason: 'RECIPIENT_NOT_FOUND', outcome: Outcome.REFUSED, field: 'recipient' },
    });
    const final = await errorOf(
      nobody.accounts.createAccount({ name: alice.name, password: 'another one', requestId: ids.make() }),
    );
    expect(final).toMatchObject({
      code: Code.AlreadyExists,
      info: { reason: 'NAME_TAKEN', outcome: Outcome.REFUSED },
    });
    const bad = await errorOf(
      alice.messages.sendMessage({ recipient: alice.name, body: 'x'.repeat(20_000), requestId: ids.make() }),
    );
    expect(bad).toMatchObject({
      code: Code.InvalidArgument,
      info: { reason: 'INVALID_BODY', field: 'body', position: 0n },
    });
    expect(bad.info?.limit).not.toBe('');
    expect(await errorOf(nobody.messages.getUnreadCounts({}))).toMatchObject({
      code: Code.Unauthenticated,
      info: { reason: 'TOKEN_MISSING' },
    });
    expect(await errorOf(clients(kind, 2, 'rubbish').messages.getUnreadCounts({}))).toMatchObject({
      code: Code.Unauthenticated,
      info: { reason: 'TOKEN_MALFORMED' },
    });
    const hourAhead = new RequestIds(() => Date.now() + 3_600_000);
    const sendAhead = (): ReturnType<typeof errorOf> =>
      errorOf(
        alice.messages.sendMessage({ recipient: alice.name, body: 'hello', requestId: hourAhead.make() }),
      );
    let ahead = await sendAhead();
    // Repeat the send while its outcome is unknown. That happens if the leader changed while the node was forwarding
    // the write, because the first leader may have received it.
    while (ahead.info?.outcome === Outcome.UNKNOWN) ahead = await sendAhead();
    expect(ahead).toMatchObject({
      code: Code.FailedPrecondition,
      info: { reason: 'REQUEST_ID_AHEAD', outcome: Outcome.REFUSED },
    });
    expect(Math.abs(Number(ahead.info?.serverTime?.seconds) * 1000 - Date.now()) < 30_000).toBe(true);
    // A stream's error arrives in its last envelope.
    expect(await errorOf(first(nobody.messages.watch({}), () => true))).toMatchObject({
      code: Code.Unauthenticated,
      info: { reason: 'TOKEN_MISSING' },
    });
    expect(await errorOf(first(alice.cluster.watchStatus({ intervalMs: 1 }), () => true))).toMatchObject({
      code: Code.InvalidArgument,
      info: { reason: 'INVALID_INTERVAL', field: 'interval_ms' },
    });
  });

  test('cancelling a stream leaves the connection usable', async () => {
    const alice = await signUp(kind);
    for (let iteration = 0; iteration < 20; ++iteration) {
      const end = new AbortController();
      const ended = await errorOf(
        (async () => {
          for await (const response of alice.messages.watch({}, { signal: end.signal })) {
            expect(response.event.case).toBe('heartbeat');
            end.abort();
          }
        })(),
      );
      expect(ended.code).toBe(Code.Canceled);
    }
    const sent = await alice.messages.sendMessage({
      recipient: alice.name,
      body: 'still here',
      requestId: ids.make(),
    });
    expect(sent.message?.read).toBe(true);
  });

  test('a stream resumes at another node from its last position', async () => {
    const alice = await signUp(kind);
    const bob = await signUp(kind, 1);
    const sent: bigint[] = [];
    const send = async (count: number): Promise<void> => {
      for (let number = 0; number < count; ++number)
        sent.push(
          (
            await alice.messages.sendMessage({
              recipient: bob.name,
              body: number.toString(),
              requestId: ids.make(),
            })
          ).position,
        );
    };
    const start = await first(bob.messages.watch({}), (response) => response.event.case === 'heartbeat');
    const clusterId = start.event.case === 'heartbeat' ? start.event.value.asOf!.clusterId : '';
    let position = start.position;
    const heard: bigint[] = [];
    let isOrdered = true;
    for (let iteration = 0; iteration < 6; ++iteration) {
      await send(5);
      const sending = send(5); // Some of these are committed while no stream is open.
      const end = new AbortController();
      const messages = clients(kind, iteration % 3, bob.token).messages;
      await errorOf(
        (async () => {
          for await (const response of messages.watch(
            { afterPosition: position, clusterId },
            { signal: end.signal },
          )) {
            isOrdered &&= response.position >= position;
            position = response.position;
            if (response.event.case !== 'message') continue;
            heard.push(response.event.value.id);
            if (heard.length % 10 === 7) end.abort();
          }
        })(),
      );
      await sending;
    }
    await first(bob.messages.watch({ afterPosition: position, clusterId }), (response) => {
      if (response.event.case === 'message') heard.push(response.event.value.id);
      return heard.length === sent.length;
    });
    expect(heard).toEqual(sent);
    expect(isOrdered).toBe(true);
    const resync = await first(
      bob.messages.watch({ afterPosition: position, clusterId: 'another cluster' }),
      () => true,
    );
    expect(resync.event.case).toBe('resync');
  });
});

// These tests come last, because they freeze nodes.
describe('deadlines', () => {
  const raw = (origin: string, token: string, timeout: string, body: unknown): Promise<Response> =>
    fetch(`${origin}/parley.v1.MessageService/SendMessage`, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        'connect-protocol-version': '1',
        'connect-timeout-ms': timeout,
        authorization: `Bearer ${token}`,
      },
      body: JSON.stringify(body),
    });

  test.each(Object.keys(kinds) as (keyof typeof kinds)[])(
    '%s: a write that cannot be committed fails at its deadline',
    async (kind) => {
      const alice = await signUp(kind);
      const request = { recipient: alice.name, body: 'hello', requestId: ids.make() };
      for (let wasQuick = false; !wasQuick;) {
        const start_ms = Date.now();
        try {
          for (const node of cluster.nodes.slice(1)) await node.freeze();
          const failed = await errorOf(alice.messages.sendMessage(request, { timeoutMs: 400 }));
          const answer = await raw(cluster.node(0).origin, alice.token, '400', request);
          const said: unknown = await answer.json();
          // After 2 seconds without a leader, a node refuses a write at once instead of waiting for its deadline. If
          // the requests took that long, the test skips the check and tries again.
          wasQuick = Date.now() - start_ms < 2_000;
          if (wasQuick)
            expect([failed.code, answer.status, said]).toMatchObject([
              Code.DeadlineExceeded,
              504,
              { code: 'deadline_exceeded' },
            ]);
        } finally {
          for (const node of cluster.nodes) node.thaw();
        }
        await cluster.isReady();
      }
      // A retry with the same request id settles the unknown outcome, and the message exists once.
      await expect
        .poll(async () => (await alice.messages.sendMessage(request)).position > 0n, { timeout: 20_000 })
        .toBe(true);
      expect((await alice.messages.listMessages({ peer: alice.name })).messages.length).toBe(1);
    },
  );

  test('a timeout header that is not a number is refused', async () => {
    const alice = await signUp('connect-web, JSON');
    const answer = await raw(cluster.node(0).origin, alice.token, '1s', {
      recipient: alice.name,
      body: 'hello',
    });
    expect([answer.status, await answer.json()]).toMatchObject([400, { code: 'invalid_argument' }]);
  });
});
