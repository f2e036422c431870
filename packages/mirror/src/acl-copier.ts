/**
 * Copies the source's ACLs and follows their changes, if the mirror is configured to. Rounds run sequentially, so that a slow
 * round cannot bring back an ACL that a later one has deleted.
 */
import { abridged, errorMessageOf, rethrowIfAssertion } from '@jackdaw/base';
import { aclText, KafkaError, listAcls, type Acl } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { aclKey, planAcls, type AclFacts } from './acl-plan.ts';
import type { MirrorDefinition } from './definition.ts';
import { groupSelectionOf } from './group-listing.ts';
import { needingClusterAcl } from './source-denials.ts';
import type { TargetCluster } from './target.ts';
import type { SyncContext } from './topic-sync.ts';

export const unenforcedAcls =
  'this cluster has no authorizer, so copied ACLs are not enforced and any client can read the copies';
export const enableAuthorizer = 'set authorizer.class.name=StandardAuthorizer and super.users on all brokers';

export class AclCopier {
  /** The keys of the ACLs that the previous round selected, or null before the first round on this broker. */
  #previous: ReadonlySet<string> | null = null;
  #round: Promise<unknown> = Promise.resolve();

  /**
   * Runs a round after the previous one. `selectedTopics` are the local names of the topics that the mirror may create next.
   * Resolves to false if some ACLs that should be copied may still be missing.
   */
  copy(context: SyncContext, selectedTopics: readonly string[] = []): Promise<boolean> {
    if (!context.definition.copiesAcls) return Promise.resolve(true);
    const round = this.#round.then(() => this.#copyAll(context, selectedTopics));
    this.#round = round.catch(() => undefined);
    return round;
  }

  async #copyAll({ source, target, definition, problems }: SyncContext, selectedTopics: readonly string[]): Promise<boolean> {
    try {
      const sourceAcls = await needingClusterAcl('DESCRIBE', listAcls(source));
      const facts = aclFactsOf(target, definition, selectedTopics);
      const { required, optional, revoked, stuck } = planAcls(sourceAcls, facts);
      const isCopying = [...facts.topics.values()].includes('copy');
      const newAtSource = optional.filter((acl) => isCopying && this.#previous?.has(aclKey(acl)) === false);
      const present = new Set(facts.local.map(({ acl }) => aclKey(acl)));
      const missing = [...required, ...newAtSource].filter((acl) => !present.has(aclKey(acl)));
      // Restrict first, so that a failure halfway never allows more than the source did before or after its change.
      await target.addAcls(missing.filter(isDenial));
      await target.removeAcls(revoked.filter((acl) => !isDenial(acl)));
      await target.addAcls(missing.filter((acl) => !isDenial(acl)));
      await target.removeAcls(revoked.filter(isDenial));
      this.#previous = new Set([...required, ...optional].map(aclKey));
      if (stuck.length > 0) {
        const reason = 'are deleted at the source, but kept here because they also cover a promoted topic';
        problems.add('acl-revoked', '', `${stuck.length} ACL(s) ${reason}: ${abridged(stuck.map(aclText))}`);
      }
      return true;
    } catch (error) {
      rethrowIfAssertion(error);
      // A source without an authorizer has no ACLs to follow. Those that were copied earlier are kept.
      if (error instanceof KafkaError && error.code === ErrorCode.SECURITY_DISABLED) return true;
      problems.add('acl', '', `cannot copy the ACLs: ${errorMessageOf(error)}`);
      return false;
    }
  }
}

/** A missing authorizer does not stop the copy, because the operator may want the ACLs in place before enabling it. */
export function reportMissingAuthorizer({ target, definition, problems }: SyncContext): void {
  if (!definition.copiesAcls || target.hasAuthorizer) return;
  const remedy = `${enableAuthorizer}, or run \`jackdaw mirror alter ${definition.name} --no-acls\``;
  problems.add('acl', 'authorizer', `${unenforcedAcls}; ${remedy}`);
}

export function aclFactsOf(
  target: TargetCluster,
  definition: MirrorDefinition,
  selectedTopics: readonly string[] = [],
): AclFacts {
  const topics = new Map<string, 'copy' | 'promoted' | 'unrelated'>(selectedTopics.map((name) => [name, 'copy']));
  for (const name of target.topicNames()) topics.set(name, 'unrelated');
  for (const { name } of target.copiesOf(definition.name)) topics.set(name, 'copy');
  for (const { name } of target.promotedTopicsOf(definition.name)) topics.set(name, 'promoted');
  return { definition, groups: groupSelectionOf(definition, target), topics, local: target.acls() };
}

function isDenial({ permission }: Acl): boolean {
  return permission === 'DENY';
}
