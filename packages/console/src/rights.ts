/**
 * What a user may do, in the words of access control lists. The brokers check every request again; this is for what is answered
 * from memory, and for pages that hide what would be refused.
 */
import { AclOperation, AclResource, type AclOperationName, type AclResourceName } from '@jackdaw/protocol';
import { ApiError } from '@jackdaw/http';
import type { TimelineEvent } from './contract.ts';
import type { ConsoleHost, ConsoleUser } from './host.ts';

export interface Rights {
  onCluster(operation: AclOperationName): boolean;
  on(resource: AclResourceName, name: string, operation: AclOperationName): boolean;
  /** The same for a check that decides the request: a denial is logged and counted. */
  authorize(resource: AclResourceName, name: string, operation: AclOperationName): boolean;
  /** Throws what a broker would answer. */
  expectOnCluster(operation: AclOperationName): void;
}

/** Values of configurations and quotas need a right of their own, beside the one to see the timeline. */
export function mayKnow(rights: Rights, { kind }: Pick<TimelineEvent, 'kind'>): boolean {
  return (kind !== 'config-changed' && kind !== 'quotas-changed') || rights.onCluster('DESCRIBE_CONFIGS');
}

const clusterName = 'kafka-cluster';

export function rightsOf(host: ConsoleHost, user: ConsoleUser): Rights {
  const mayDo = host.mayDo(user);
  const on: Rights['on'] = (resource, name, operation) => mayDo(AclOperation[operation], AclResource[resource], name);
  const onCluster: Rights['onCluster'] = (operation) => on('CLUSTER', clusterName, operation);
  const authorize: Rights['authorize'] = (resource, name, operation) =>
    host.authorize(user)(AclOperation[operation], AclResource[resource], name);
  return {
    on,
    authorize,
    onCluster,
    expectOnCluster: (operation) => {
      if (authorize('CLUSTER', clusterName, operation)) return;
      const { type, name } = user.principal;
      throw new ApiError(403, 'CLUSTER_AUTHORIZATION_FAILED', `${type}:${name} may not ${operation} the cluster`);
    },
  };
}
