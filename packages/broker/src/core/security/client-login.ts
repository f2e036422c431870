/**
 * Decides whether a cluster requires a login. If it does, its other ports must not give an unauthenticated caller more than the
 * client listeners do.
 */
import { authorizerSettingsOf } from '../../runtime/config/access-config.ts';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { isLoopbackHost } from '../../runtime/config/endpoints.ts';
import { authenticatesClients } from './http-login.ts';

/**
 * True if there is an authorizer or a client listener that authenticates, and no client listener gives other machines full access
 * without a login. `allow.everyone.if.no.acl.found` is not full access, because the resources with ACLs stay protected.
 */
export function requiresLogin({ view, listeners }: Pick<BrokerConfig, 'view' | 'listeners'>): boolean {
  const authorizer = authorizerSettingsOf(view);
  if (authorizer === null) return rejectsAnonymousClients({ view, listeners });
  if (!authorizer.superUsers.has('User:ANONYMOUS')) return true;
  // A controller-only node has no client listeners to judge by, so it leaves the decision to its brokers.
  return listeners.length > 0 && admitsOnlyLocalAnonymousClients({ view, listeners });
}

/**
 * True if a client listener authenticates, and so does every one that other machines can reach. An authorizer is no substitute,
 * because `User:*` includes anonymous clients.
 */
export function rejectsAnonymousClients({ view, listeners }: Pick<BrokerConfig, 'view' | 'listeners'>): boolean {
  return listeners.some((one) => authenticatesClients(view, one)) && admitsOnlyLocalAnonymousClients({ view, listeners });
}

function admitsOnlyLocalAnonymousClients({ view, listeners }: Pick<BrokerConfig, 'view' | 'listeners'>): boolean {
  return listeners.every((listener) => authenticatesClients(view, listener) || isLoopbackHost(listener.host));
}
