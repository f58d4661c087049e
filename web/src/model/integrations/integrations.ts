// Implements the `Integrations` interface. The app creates it once per tab, when it is first needed.
import { HookService } from '../../gen/parley/v1/on_demand_pb';
import { toOutcome } from '../common/outcomes';
import type { Integrations } from '../contract/integrations';
import { createIntegrationAdmin } from './integration_admin';
import { PushSubscriber, type PushContext } from './push_subscriber';

export function createIntegrations(context: PushContext): Integrations {
  const { caller } = context;
  return {
    push: new PushSubscriber(context),
    admin: createIntegrationAdmin(caller),
    slashCommands: (conversationId) =>
      toOutcome(
        caller.read(HookService.method.listSlashCommands, { conversationId }),
        ({ commands }) => commands,
      ),
  };
}
