/**
 * Checks a user's ACL permissions. Brokers authorize Kafka requests themselves, so these checks cover responses served from
 * memory and let pages hide actions that would be denied.
 */
import { AclOperation, AclResource, type AclOperationName, type AclResourceName } from '@jackdaw/protocol';
import { ApiError } from '@jackdaw/http';
import type { TimelineEvent } from './contract.ts';
import type { ConsoleHost, ConsoleUser } from './host.ts';
import { resourcesOf } from './timeline/event-resources.ts';

export interface Permissions {
  onCluster(operation: AclOperationName): boolean;
  on(resource: AclResourceName, name: string, operation: AclOperationName): boolean;
  /** Whether the operation is allowed on at least one resource of this type. */
  onSome(resource: AclResourceName, operation: AclOperationName): boolean;
  /** Like `on`, but denials are logged and counted. Use it for checks that decide a request's outcome. */
  authorize(resource: AclResourceName, name: string, operation: AclOperationName): boolean;
  /** Throws CLUSTER_AUTHORIZATION_FAILED if the operation is denied. */
  expectOnCluster(operation: AclOperationName): void;
}

/**
 * Whether a user with DESCRIBE on the cluster may see a timeline event. An event about a topic or a group needs the ACL that
 * Kafka's API for the same information needs.
 */
export function canSeeEvent(rights: Permissions, event: Pick<TimelineEvent, 'kind' | 'text'>): boolean {
  const hasValues = event.kind === 'config-changed' || event.kind === 'quotas-changed';
  if (hasValues && !rights.onCluster('DESCRIBE_CONFIGS')) return false;
  return resourcesOf(event).every(({ type, name }) => rights.on(type, name, hasValues ? 'DESCRIBE_CONFIGS' : 'DESCRIBE'));
}

const clusterName = 'kafka-cluster';

/** `onDenied` is called for each denial that is logged. */
export function permissionsOf(host: ConsoleHost, user: ConsoleUser, onDenied?: (resource: AclResourceName) => void): Permissions {
  const mayDo = host.mayDo(user);
  const on: Permissions['on'] = (resource, name, operation) => mayDo(AclOperation[operation], AclResource[resource], name);
  const onCluster: Permissions['onCluster'] = (operation) => on('CLUSTER', clusterName, operation);
  const authorize: Permissions['authorize'] = (resource, name, operation) => {
    const isAllowed = host.authorize(user)(AclOperation[operation], AclResource[resource], name);
    if (!isAllowed) onDenied?.(resource);
    return isAllowed;
  };
  return {
    on,
    authorize,
    onCluster,
    onSome: (resource, operation) => host.mayDoSomewhere(user, AclOperation[operation], AclResource[resource]),
    expectOnCluster: (operation) => {
      if (authorize('CLUSTER', clusterName, operation)) return;
      const { type, name } = user.principal;
      throw new ApiError(403, 'CLUSTER_AUTHORIZATION_FAILED', `${type}:${name} is not authorized to ${operation} the cluster`);
    },
  };
}
