/**
 * Implements the `secure` option. Generates a new CA, a broker certificate and an initial user for each cluster.
 */
import {
  brokerSecurity,
  clientProperties,
  firstMechanism,
  newAuthority,
  newCertificate,
  newLogin,
} from '@jackdaw/client/security';
import type { ClusterLogin } from './api.ts';

export interface SecuredCluster {
  readonly login: ClusterLogin;
  /** The settings to add to each broker's config. */
  readonly settings: Readonly<Record<string, string>>;
}

const hosts = ['localhost', '127.0.0.1', '::1'];

export function securedCluster(bootstrapServers: string): SecuredCluster {
  const nowMs = Date.now();
  const authority = newAuthority(nowMs);
  const own = newCertificate(authority, { name: 'localhost', hosts, nowMs });
  const user = newLogin('admin');
  const { certificate: ca } = authority;
  return {
    login: {
      ca,
      mechanism: firstMechanism,
      ...user,
      properties: Object.fromEntries(clientProperties(bootstrapServers, ca, user)),
    },
    settings: {
      ...Object.fromEntries(brokerSecurity(ca, own, user)),
      // These settings matter only to tests that enable ACLs or use delegation tokens.
      'super.users': `User:${user.username}`,
      'delegation.token.secret.key': user.password,
    },
  };
}
