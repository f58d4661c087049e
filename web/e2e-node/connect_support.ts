// Types and functions that connect.test.ts and admin_and_login_calls.ts share.
import { ConnectError, type Client, type Code } from '@connectrpc/connect';

import { RequestIds } from '../src/api/request_ids';
import {
  ErrorInfoSchema,
  type AccountService,
  type ActivityService,
  type ClusterService,
  type ErrorInfo,
  type FileService,
  type MessageService,
  type RoomService,
} from '../src/gen/parley/v1/api_pb';
import type {
  AdminService,
  HookService,
  ImportService,
  IntegrationService,
  LoginService,
  OperationsService,
  PushService,
} from '../src/gen/parley/v1/on_demand_pb';

export interface Clients {
  accounts: Client<typeof AccountService>;
  messages: Client<typeof MessageService>;
  rooms: Client<typeof RoomService>;
  activity: Client<typeof ActivityService>;
  files: Client<typeof FileService>;
  cluster: Client<typeof ClusterService>;
  operations: Client<typeof OperationsService>;
  push: Client<typeof PushService>;
  hooks: Client<typeof HookService>;
  integrations: Client<typeof IntegrationService>;
  admin: Client<typeof AdminService>;
  imports: Client<typeof ImportService>;
  logins: Client<typeof LoginService>;
}

export type Person = Clients & { name: string; id: bigint; token: string };

export const ids = new RequestIds();

let names = 0;
export const newName = (): string => `person-${(++names).toString()}`;

export async function errorOf(
  call: Promise<unknown>,
): Promise<{ code: Code; info: ErrorInfo | undefined; message: string }> {
  try {
    await call;
  } catch (error) {
    const connect = ConnectError.from(error);
    return { code: connect.code, info: connect.findDetails(ErrorInfoSchema)[0], message: connect.rawMessage };
  }
  throw new Error('the call succeeded, but the test expected an error');
}
