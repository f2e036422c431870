/**
 * Decides which callers of the admin port see the names of topics, groups, users and clients in /metrics and /health/*.
 *
 * The metrics login is a password in the node's config, not a Kafka user. So it grants nothing else, and it works while the node
 * has no metadata.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import { requiresLogin } from '../../core/security/client-login.ts';
import { basicLogin, metricsPasswordKey, metricsPasswordOf } from '../../core/security/http-login.ts';
import { authorizerSettingsOf } from '../../runtime/config/access-config.ts';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { isLoopbackHost } from '../../runtime/config/endpoints.ts';
import { isProxied } from './public-requests.ts';

/** Returns why the caller must not see names, or null if it may. */
export type NameAccess = (request: Pick<IncomingMessage, 'headers' | 'socket'>) => string | null;

const metricsUser = 'metrics';

/** `brokersRequireLogin` is for a node whose own config may not show that, such as a controller-only node. */
export function nameAccess(
  config: Pick<BrokerConfig, 'view' | 'listeners'>,
  brokersRequireLogin: () => boolean = () => false,
): NameAccess {
  const password = metricsPasswordOf(config.view);
  const hasAuthorizer = authorizerSettingsOf(config.view) !== null;
  return (request) => {
    if (isLocal(request) || !(requiresLogin(config) || brokersRequireLogin())) return null;
    // Without ACLs, the holder of a trusted certificate can list everything anyway.
    if (!hasAuthorizer && request.socket instanceof TLSSocket && request.socket.authorized) return null;
    if (password === null) return `set ${metricsPasswordKey} on this node, and log in as the user ${metricsUser}`;
    const login = basicLogin(request.headers.authorization ?? '');
    if (login === null) return `log in as the user ${metricsUser}, with ${metricsPasswordKey}`;
    const isValid = timingSafeEqual(hashOf(login.password), hashOf(password)) && login.user === metricsUser;
    return isValid ? null : `the login is not the user ${metricsUser} with ${metricsPasswordKey}`;
  };
}

/** Checks both ends, because a service mesh's sidecar forwards remote requests from a loopback address to the pod's address. */
function isLocal(request: Pick<IncomingMessage, 'headers' | 'socket'>): boolean {
  const { remoteAddress = '', localAddress = '' } = request.socket;
  return [remoteAddress, localAddress].every((address) => isLoopbackHost(address.replace(/^::ffff:/, ''))) && !isProxied(request);
}

function hashOf(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
