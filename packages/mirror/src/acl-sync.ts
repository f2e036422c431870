/**
 * Copies the source's ACLs, if the mirror is configured to.
 */
import { errorMessageOf } from '@jackdaw/base';
import { KafkaError } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { aclsToCopy } from './acl-names.ts';
import type { SyncContext } from './topic-sync.ts';

/** Returns false if the source may have ACLs that should be here and are not. */
export async function syncAcls({ source, target, definition, problems }: SyncContext): Promise<boolean> {
  if (!definition.copiesAcls) return true;
  try {
    const acls = await aclsToCopy(source, definition.prefix);
    // A failure halfway must not leave an ALLOW rule without the DENY rules that restrict it.
    await target.addAcls(acls.filter(({ permission }) => permission === 'DENY'));
    await target.addAcls(acls.filter(({ permission }) => permission !== 'DENY'));
    return true;
  } catch (error) {
    problems.add('acl', '', `cannot copy the ACLs: ${errorMessageOf(error)}`);
    return error instanceof KafkaError && error.code === ErrorCode.SECURITY_DISABLED;
  }
}
