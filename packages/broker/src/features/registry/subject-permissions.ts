/**
 * Maps registry permissions to topic ACLs. The subjects `orders-key` and `orders-value` belong to the topic `orders`, and any
 * other subject to the topic of the same name. READ or WRITE on `_schemas` grants access to all subjects, because they are all
 * stored there. Writes and denials are recorded in the audit trail under the subject.
 */
import { ownerOf } from '@jackdaw/http';
import type { AuditedWrite, Caller, RegistryPermission } from '@jackdaw/registry';
import { clusterResourceName, schemasTopic, type AclOperationName } from '@jackdaw/protocol';
import type { AccessControl } from '../../core/security/access-control.ts';
import { to, type AccessGuard, type AclAction } from '../../core/security/access-guard.ts';
import { actorOf, type AuditEntry } from '../../core/security/audit-entry.ts';
import type { AuditTrail } from '../../core/security/audit-trail.ts';
import type { Principal } from '../../core/security/principal.ts';

/** The ACL operations that grant each permission; any one suffices. WRITE grants `read`, because producers look up schema ids. */
const operations: Readonly<Record<RegistryPermission, readonly [AclOperationName, ...AclOperationName[]]>> = {
  read: ['READ', 'WRITE'],
  write: ['WRITE'],
  delete: ['DELETE'],
  configure: ['ALTER_CONFIGS'],
  import: ['ALTER_CONFIGS'],
};

const auditActions: Readonly<Record<RegistryPermission, string>> = {
  read: 'ReadSchema',
  write: 'RegisterSchema',
  delete: 'DeleteSchema',
  configure: 'AlterSchemaSettings',
  import: 'RegisterSchema',
};

export interface RegistryUser {
  readonly principal: Principal;
  readonly address: string;
}

export function callerOf({ principal, address }: RegistryUser, access: AccessControl, audit: AuditTrail): Caller {
  const connection = { principal, remoteAddress: address, listenerName: 'schema registry' };
  const guard = access.guardFor(connection, connection.listenerName);
  const entryOf = (
    { right, subject }: Pick<AuditedWrite, 'right' | 'subject'>,
    grant: string | null,
  ): Omit<AuditEntry, 'outcome'> => ({
    ...actorOf({ connection }, [grant]),
    action: auditActions[right],
    resourceType: 'subject',
    resource: subject ?? '<default>',
  });
  return {
    owner: ownerOf({ principal, address }),
    may: (right, subject) => guard.isOpen || may(guard, right, subject),
    onDenied: (right, subject) => {
      // Repeats the check with `allows`, which logs and counts the denial.
      const topic = topicOf(subject ?? '');
      if (topic === '') guard.allows(to('ALTER_CONFIGS', 'CLUSTER'), clusterResourceName);
      else guard.allows(to(operations[right][0], 'TOPIC'), topic);
      audit.record({ ...entryOf({ right, subject }, null), outcome: 'denied' }, { isAdminRequest: right !== 'read' });
    },
    onWrite: (write) => {
      const { right, subject, changes, outcome, error } = write;
      const held = heldPermission(guard, right, subject);
      const grant = held && guard.grantingGroup(held.action, held.name);
      audit.record({ ...entryOf(write, grant), changes, outcome, error }, { isAdminRequest: true });
    },
  };
}

function may(guard: AccessGuard, right: RegistryPermission, subject: string | null): boolean {
  // Any user may read global and context-level settings.
  return heldPermission(guard, right, subject) !== null || (right === 'read' && topicOf(subject ?? '') === '');
}

/** Returns an ACL permission of the user that grants the right, or null. */
function heldPermission(
  guard: AccessGuard,
  right: RegistryPermission,
  subject: string | null,
): { readonly action: AclAction; readonly name: string } | null {
  const topic = topicOf(subject ?? '');
  const forAll = { action: to(right === 'read' ? 'READ' : 'WRITE', 'TOPIC'), name: schemasTopic };
  const forSubject =
    topic === ''
      ? [{ action: to('ALTER_CONFIGS', 'CLUSTER'), name: clusterResourceName }]
      : operations[right].map((operation) => ({ action: to(operation, 'TOPIC'), name: topic }));
  return [forAll, ...forSubject].find(({ action, name }) => guard.wouldAllow(action, name)) ?? null;
}

/** `:.context:orders-value` → `orders` */
export function topicOf(subject: string): string {
  return subject.replace(/^:[^:]*:/, '').replace(/-(key|value)$/, '');
}
