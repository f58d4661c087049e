// The methods of `Admin` that rename and erase accounts, delete rooms and set retention periods.
import type { FailoverCaller } from '../../api/failover_caller';
import { AdminService } from '../../gen/parley/v1/on_demand_pb';
import { ClusterReader, dateOf } from '../common/cluster_reader';
import { toEmptyOutcome, toOutcome } from '../common/outcomes';
import type { Admin } from '../contract/accounts';
import { accountRef } from './access';

const methods = AdminService.method;

export function erasureAdminMethods(caller: FailoverCaller) {
  return {
    rename: (person, newName) =>
      toEmptyOutcome(
        caller.write(methods.renameAccount, (requestId) => ({ ...accountRef(person), newName, requestId })),
      ),
    erase: (person, eraseMessages) =>
      toEmptyOutcome(
        caller.write(methods.eraseAccount, (requestId) => ({
          ...accountRef(person),
          eraseMessages,
          requestId,
        })),
      ),
    deletedAccounts: (pageToken) =>
      toOutcome(caller.read(methods.listDeletedAccounts, { pageToken }), ({ accounts, nextPageToken }) => ({
        items: accounts.flatMap(({ account, ...state }) =>
          account
            ? { ...state, name: account.name, id: account.id, createdAt: dateOf(account.createdAt) }
            : [],
        ),
        next: nextPageToken,
      })),
    deleteRoom: (roomId) =>
      toEmptyOutcome(caller.write(methods.deleteRoom, (requestId) => ({ roomId, requestId }))),
    retention: () =>
      toOutcome(new ClusterReader(caller, () => false).readAllPages(methods.getRetention, {}), (pages) => ({
        chatDays: pages[0]?.days ?? 0,
        roomDays: new Map(
          pages.flatMap(({ rooms }) => rooms.map(({ roomId, days }) => [roomId, days] as const)),
        ),
      })),
    setRetention: (days, roomId = 0n) =>
      toEmptyOutcome(caller.write(methods.setRetention, (requestId) => ({ roomId, days, requestId }))),
  } satisfies Partial<Admin>;
}
