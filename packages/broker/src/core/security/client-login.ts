/**
 * Decides whether a cluster requires a login. If it does, its other ports must not give an unauthenticated caller more than the
 * client listeners do.
 */
import { authorizerSettingsOf } from '../../runtime/config/access-config.ts';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { isLoopbackHost } from '../../runtime/config/endpoints.ts';
import { authenticatesClients, isHttpLoginRequired } from './http-login.ts';

/**
 * True if there is an authorizer or a client listener that authenticates, and no client listener gives other machines full access
 * without a login. `allow.everyone.if.no.acl.found` is not full access, because the resources with ACLs stay protected.
 */
export function requiresLogin({ view, listeners }: Pick<BrokerConfig, 'view' | 'listeners'>): boolean {
  if (!isHttpLoginRequired(view, listeners)) return false;
  const authorizer = authorizerSettingsOf(view);
  if (authorizer !== null && !authorizer.superUsers.has('User:ANONYMOUS')) return true;
  // A controller-only node has no client listeners to judge by, so it leaves the decision to its brokers.
  if (listeners.length === 0) return false;
  return listeners.every((listener) => authenticatesClients(view, listener) || isLoopbackHost(listener.host));
}
