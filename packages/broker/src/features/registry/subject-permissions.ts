/**
 * Maps registry permissions to topic ACLs. The subjects `orders-key` and `orders-value` belong to the topic `orders`, and any
 * other subject to the topic of the same name. READ or WRITE on `_schemas` grants access to all subjects, because they are all
 * stored there.
 */
import { ownerOf } from '@jackdaw/http';
import type { Caller, RegistryPermission } from '@jackdaw/registry';
import { clusterResourceName, type AclOperationName } from '@jackdaw/protocol';
import type { AccessControl } from '../../core/security/access-control.ts';
import { to, type AccessGuard } from '../../core/security/access-guard.ts';
import type { Principal } from '../../core/security/principal.ts';
import { schemasTopic } from './schema-topic.ts';

/** The ACL operations that grant each permission; any one suffices. WRITE grants `read`, because producers look up schema ids. */
const operations: Readonly<Record<RegistryPermission, readonly [AclOperationName, ...AclOperationName[]]>> = {
  read: ['READ', 'WRITE'],
  write: ['WRITE'],
  delete: ['DELETE'],
  configure: ['ALTER_CONFIGS'],
  import: ['ALTER_CONFIGS'],
};

export interface RegistryUser {
  readonly principal: Principal;
  readonly address: string;
}

export function callerOf({ principal, address }: RegistryUser, access: AccessControl): Caller {
  const guard = access.guardFor({ principal, remoteAddress: address }, 'schema registry');
  return {
    owner: ownerOf({ principal, address }),
    may: (right, subject) => guard.isOpen || may(guard, right, subject),
    onDenied: (right, subject) => {
      // Repeats the check with `allows`, which logs and counts the denial.
      const topic = topicOf(subject ?? '');
      if (topic === '') guard.allows(to('ALTER_CONFIGS', 'CLUSTER'), clusterResourceName);
      else guard.allows(to(operations[right][0], 'TOPIC'), topic);
    },
  };
}

function may(guard: AccessGuard, right: RegistryPermission, subject: string | null): boolean {
  const hasAll = guard.wouldAllow(to(right === 'read' ? 'READ' : 'WRITE', 'TOPIC'), schemasTopic);
  if (hasAll) return true;
  const topic = topicOf(subject ?? '');
  // Any user may read global and context-level settings.
  if (topic === '') return right === 'read' || guard.wouldAllow(to('ALTER_CONFIGS', 'CLUSTER'), clusterResourceName);
  return operations[right].some((operation) => guard.wouldAllow(to(operation, 'TOPIC'), topic));
}

/** `:.context:orders-value` → `orders` */
export function topicOf(subject: string): string {
  return subject.replace(/^:[^:]*:/, '').replace(/-(key|value)$/, '');
}
