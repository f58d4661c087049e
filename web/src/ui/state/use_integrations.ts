// Gives the views access to Web Push, bots and hooks, whose code is downloaded on demand.
import type { Outcome } from '../../model/contract/common';
import type { Integrations } from '../../model/contract/integrations';
import { useQuery } from './query_hooks';
import { useView } from './view_state';

// Returns the model for Web Push, bots and hooks, or undefined while its code is being downloaded.
export function useIntegrations(): Outcome<Integrations> | undefined {
  const { app } = useView();
  return useQuery(() => app.integrations(), [app]);
}
