// The parts of the model that are downloaded when they are first used. See on_demand.ts.
export { createAdmin } from './accounts/admin';
export { UserSearch } from './accounts/user_search';
export { ClusterStatusPoller } from './connection/cluster_status_poller';
export { createIntegrations } from './integrations/integrations';
export { createLogins } from './login/logins';
