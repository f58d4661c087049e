// The calls with which connect.test.ts covers AdminService and LoginService.
import { randomBytes } from 'node:crypto';

import { expect } from 'vitest';

import { Registration, Standing } from '../src/gen/parley/v1/api_pb';
import { Action } from '../src/gen/parley/v1/on_demand_pb';
import { errorOf, ids, newName, type Clients, type Person } from './connect_support';
import { totpCode } from './totp';

// All dialects share one cluster, so the settings chosen here must not restrict the other tests.
export async function callChatAdministration(
  { admin, rooms, files }: Clients,
  nobody: Clients,
): Promise<void> {
  const chatName = `Chat of ${newName()}`;
  await admin.setChatName({ name: chatName, requestId: ids.make() });
  await admin.setRegistration({ registration: Registration.OPEN, requestId: ids.make() });
  expect(await nobody.accounts.getRegistration({})).toMatchObject({
    registration: Registration.OPEN,
    chatName,
  });

  const linkId = (await admin.createInvitation({ uses: 3 })).link!.id;
  expect((await admin.listLinks({})).links.find(({ id }) => id === linkId)).toMatchObject({ usesLeft: 3 });
  await admin.revokeLink({ linkId, requestId: ids.make() });
  expect((await admin.listLinks({})).links.map(({ id }) => id)).not.toContain(linkId);

  const fileBytes = 5_000_000n;
  await admin.setFileLimits({ fileBytes, requestId: ids.make() });
  expect(await files.getFileLimits({})).toMatchObject({ fileBytes });

  const { roomId } = await rooms.createRoom({ name: newName(), requestId: ids.make() });
  await admin.setDefaultRoom({ roomId, requestId: ids.make() });
  await admin.setDefaultRoom({ roomId, remove: true, requestId: ids.make() });
  await admin.setRetention({ roomId, days: 30, requestId: ids.make() });
  expect((await admin.getRetention({})).rooms.find((room) => room.roomId === roomId)).toMatchObject({
    days: 30,
  });
  const { position } = await admin.deleteRoom({ roomId, requestId: ids.make() });
  const { entries } = await admin.listAuditLog({ adminsOnly: true });
  expect(entries.find((entry) => entry.position === position)).toMatchObject({
    action: Action.DELETED_ROOM,
    roomId,
  });
}

export async function callAccountAdministration({ admin }: Clients, person: Person): Promise<void> {
  const { id: accountId, files } = person;
  const name = newName();
  await admin.renameAccount({ name: person.name, newName: name, requestId: ids.make() });
  expect((await admin.createResetLink({ name })).link).toMatchObject({ resets: name });

  const data = randomBytes(100);
  const { fileId } = await files.createFile({
    name: 'a.bin',
    sizeBytes: BigInt(data.length),
    requestId: ids.make(),
  });
  await files.writeFile({ fileId, data });
  expect((await admin.listFileUsage({})).accounts.map((usage) => usage.accountId)).toContain(accountId);
  expect((await admin.listAccountFiles({ name })).files).toMatchObject([
    { file: { id: fileId }, complete: true },
  ]);
  await admin.deleteAccountFiles({ name, fileId, requestId: ids.make() });
  expect((await admin.listAccountFiles({ name })).files).toEqual([]);

  await admin.setStanding({ name, standing: Standing.DISABLED, requestId: ids.make() });
  expect((await admin.listPeople({ pattern: name })).people).toMatchObject([
    { account: { id: accountId }, standing: Standing.DISABLED },
  ]);
  await admin.eraseAccount({ name, requestId: ids.make() });
  const { accounts } = await admin.listDeletedAccounts({});
  expect(accounts.find(({ account }) => account?.id === accountId)).toMatchObject({ erased: true });
}

export async function callSecondFactors(
  admin: Clients,
  { logins, name, id }: Person,
  nobody: Clients,
): Promise<void> {
  const { enrollment, totpSecret } = await logins.beginEnrollment({});
  await logins.addSecondFactor({ enrollment, code: totpCode(totpSecret), label: 'Phone' });
  const { recoveryCodes } = await logins.createRecoveryCodes({});
  const { pending } = await nobody.accounts.logIn({
    name,
    password: 'a password',
    supportsSecondFactor: true,
  });
  expect(pending).toMatchObject({ hasTotp: true });
  const { session } = await nobody.logins.completeLogin({ ticket: pending!.ticket, code: recoveryCodes[0]! });
  expect(session?.account?.id).toBe(id);
  const methods = await logins.getLoginMethods({});
  expect(methods).toMatchObject({ factors: [{ label: 'Phone' }], recoveryCodesLeft: 9 });
  await logins.removeSecondFactor({ factorId: methods.factors[0]!.id, requestId: ids.make() });
  expect((await logins.getLoginMethods({})).factors).toEqual([]);

  const again = await logins.beginEnrollment({});
  await logins.addSecondFactor({ enrollment: again.enrollment, code: totpCode(again.totpSecret) });
  await admin.logins.resetSecondFactors({ name, requestId: ids.make() });
  expect((await admin.admin.listPeople({ pattern: name })).people).toMatchObject([
    { hasSecondFactor: false },
  ]);
}

export async function callDeviceLogin({ logins, id }: Person, nobody: Clients): Promise<void> {
  const { ticket, userCode } = await nobody.logins.beginDeviceLogin({});
  expect((await nobody.logins.finishDeviceLogin({ ticket })).session).toBeUndefined();
  await logins.approveDeviceLogin({ userCode, requestId: ids.make() });
  expect((await nobody.logins.finishDeviceLogin({ ticket })).session?.account?.id).toBe(id);
}

// This cluster has no single sign-on provider to call, so single sign-on stays off.
// e2e/single_sign_on.spec.ts runs a provider.
export async function callLoginSettings(
  { logins }: Clients,
  nobody: Clients,
  name: string,
  origin: string,
): Promise<void> {
  await logins.setLoginPolicy({ maxSessionHours: 24, requestId: ids.make() });
  expect((await logins.getLoginSettings({})).maxSessionHours).toBe(24);
  await logins.setLoginPolicy({ maxSessionHours: 0, requestId: ids.make() });

  await logins.setSsoProvider({ requestId: ids.make() });
  const needingProvider = [
    () => nobody.logins.beginSso({ redirectUri: `${origin}/` }),
    () => nobody.logins.finishSso({}),
    () => logins.setSsoIdentity({ name, subject: 'a subject', requestId: ids.make() }),
  ];
  for (const call of needingProvider) {
    expect((await errorOf(call())).info?.reason).toBe('SSO_NOT_CONFIGURED');
  }
}
