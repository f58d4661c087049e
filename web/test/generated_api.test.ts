// Checks that the API code has been generated, and that its split into two modules keeps the names and types.
import { expect, test } from 'vitest';

import { AccountService, AsOfSchema, ClusterService, MessageService } from '../src/gen/parley/v1/api_pb';
import { PushService } from '../src/gen/parley/v1/on_demand_pb';

test('the generated API names all three services', () => {
  expect([AccountService, MessageService, ClusterService].map((service) => service.typeName)).toEqual([
    'parley.v1.AccountService',
    'parley.v1.MessageService',
    'parley.v1.ClusterService',
  ]);
  expect(MessageService.method.watch.methodKind).toBe('server_streaming');
});

test("the services that load on demand keep their names, and share the other module's types", () => {
  expect(PushService.typeName).toBe('parley.v1.PushService');
  expect(PushService.method.listPushDevices.output.fields.map(({ message }) => message)).toContain(
    AsOfSchema,
  );
  expect(AccountService.file.services.map(({ name }) => name)).not.toContain('PushService');
});
