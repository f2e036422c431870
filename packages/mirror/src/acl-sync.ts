/**
 * Copies the source's ACLs, if the mirror is configured to.
 */
import { errorMessageOf } from '@jackdaw/base';
import { KafkaError } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { aclsToCopy } from './acl-names.ts';
import { needingClusterAcl } from './source-denials.ts';
import type { SyncContext } from './topic-sync.ts';

export const unenforcedAcls =
  'this cluster has no authorizer, so copied ACLs are not enforced and any client can read the copies';
export const enableAuthorizer = 'set authorizer.class.name=StandardAuthorizer and super.users on all brokers';

/** Copies the source's ACLs to this cluster. Returns false if some ACLs that should be copied may still be missing. */
export async function syncAcls({ source, target, definition, problems }: SyncContext): Promise<boolean> {
  if (!definition.copiesAcls) return true;
  // A missing authorizer is reported but does not stop the sync, because the operator may want the ACLs in place before enabling
  // it.
  if (!target.hasAuthorizer) {
    const remedy = `${enableAuthorizer}, or run \`jackdaw mirror alter ${definition.name} --no-acls\``;
    problems.add('acl', 'authorizer', `${unenforcedAcls}; ${remedy}`);
  }
  try {
    const acls = await needingClusterAcl('DESCRIBE', aclsToCopy(source, definition.prefix));
    // A failure halfway must not leave an ALLOW rule without the DENY rules that restrict it.
    await target.addAcls(acls.filter(({ permission }) => permission === 'DENY'));
    await target.addAcls(acls.filter(({ permission }) => permission !== 'DENY'));
    return true;
  } catch (error) {
    problems.add('acl', '', `cannot copy the ACLs: ${errorMessageOf(error)}`);
    return error instanceof KafkaError && error.code === ErrorCode.SECURITY_DISABLED;
  }
}
