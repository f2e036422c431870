/**
 * Decides which of the source's ACLs this cluster should have, and which copied ones it should lose.
 *
 * A mirror changes the access to its read-only copies, but never to a topic that it has promoted, because this cluster's
 * operators are in charge of that topic. Unless it copies all ACLs, it also leaves this cluster's other topics alone. A wildcard
 * or prefixed ACL that would apply to such a topic is therefore replaced by a literal ACL for each copy that it covers.
 */
import { pushAll } from '@jackdaw/base';
import type { Acl } from '@jackdaw/client';
import type { MirrorDefinition } from './definition.ts';
import { isSelected, type Selection } from './names.ts';
import type { LocalAcl } from './target.ts';

export interface AclFacts {
  readonly definition: Pick<MirrorDefinition, 'aclScope' | 'prefix' | 'topics'>;
  /** The groups whose offsets are copied. */
  readonly groups: Selection;
  /** This cluster's topics. A topic that the mirror is about to create counts as a copy. */
  readonly topics: ReadonlyMap<string, 'copy' | 'promoted' | 'unrelated'>;
  readonly local: readonly LocalAcl[];
}

export interface AclPlan {
  /** The ACLs that this cluster must have. */
  readonly required: Acl[];
  /**
   * After the first promotion, the ACLs that cover no topic here, such as those of groups. They may belong to an application that
   * has moved, so one that an operator has removed here must not return.
   */
  readonly optional: Acl[];
  /** The ACLs that cover only promoted topics. They are no longer copied. */
  readonly released: Acl[];
  /** The copied ACLs that the source has deleted, and that this cluster must delete too. */
  readonly revoked: Acl[];
  /** The copied ALLOW rules that the source has deleted, and that cover both a copy and a promoted topic. */
  readonly stuck: Acl[];
  /** How many of the source's ACLs are not copied, or only for some of the resources that they cover. */
  unselectedCount: number;
}

interface Coverage {
  readonly copies: readonly string[];
  readonly hasPromoted: boolean;
  readonly hasUnrelated: boolean;
}

export function planAcls(sourceAcls: readonly Acl[], facts: AclFacts): AclPlan {
  const { aclScope, prefix, topics: selection } = facts.definition;
  const plan: AclPlan = { required: [], optional: [], released: [], revoked: [], stuck: [], unselectedCount: 0 };
  const isPartlyPromoted = [...facts.topics.values()].includes('promoted');
  const withoutCopies = isPartlyPromoted ? plan.optional : plan.required;
  const present = new Set(facts.local.map(({ acl }) => aclKey(acl)));
  const coverageOf = coverageIn(facts.topics);
  for (const original of sourceAcls) {
    const acl = withPrefix(original, prefix);
    if (acl.resourceType !== 'TOPIC') {
      const copied = aclScope === 'all' ? [acl] : acl.resourceType === 'GROUP' ? limitedToGroups(acl, facts.groups) : [];
      pushAll(withoutCopies, copied);
      if (copied[0] !== acl) plan.unselectedCount++;
      continue;
    }
    const { copies, hasPromoted, hasUnrelated } = coverageOf(acl);
    const isInScope = aclScope === 'all' || (selectsAll(selection, original) && !hasUnrelated);
    if (copies.length > 0 && (present.has(aclKey(acl)) || (isInScope && !hasPromoted))) plan.required.push(acl);
    else if (copies.length > 0) {
      for (const resourceName of copies) plan.required.push({ ...acl, patternType: 'LITERAL', resourceName });
      if (!isInScope) plan.unselectedCount++;
    } else if (hasPromoted) {
      if (isInScope || namePrefixOf(acl) === null) plan.released.push(acl);
    } else if (isInScope) withoutCopies.push(acl);
    else plan.unselectedCount++;
  }
  for (const acl of withoutOriginal(facts.local, sourceAcls, prefix)) {
    const { copies = [], hasPromoted = false } = acl.resourceType === 'TOPIC' ? coverageOf(acl) : {};
    if (copies.length > 0 ? !hasPromoted : !isPartlyPromoted) plan.revoked.push(acl);
    else if (copies.length > 0 && acl.permission === 'ALLOW') plan.stuck.push(acl);
  }
  return plan;
}

export function aclKey(acl: Record<keyof Acl, string>): string {
  const { resourceType, resourceName, patternType, principal, host, operation, permission } = acl;
  return JSON.stringify([resourceType, resourceName, patternType, principal, host, operation, permission]);
}

type Pattern = Readonly<Record<'patternType' | 'resourceName', string>>;

export function covers(pattern: Pattern, name: string): boolean {
  const start = namePrefixOf(pattern);
  return start === null ? name === pattern.resourceName : name.startsWith(start);
}

/** Returns the start of all the names that an ACL covers, or null if it covers a single name. */
function namePrefixOf({ patternType, resourceName }: Pattern): string | null {
  if (patternType === 'PREFIXED') return resourceName;
  return resourceName === '*' ? '' : null;
}

/** Without the prefix, a DENY rule would not cover the copy of its topic, and an ALLOW rule would open an unrelated topic. */
function withPrefix(acl: Acl, prefix: string): Acl {
  if (prefix === '' || acl.resourceType !== 'TOPIC') return acl;
  return namePrefixOf(acl) === ''
    ? { ...acl, patternType: 'PREFIXED', resourceName: prefix }
    : { ...acl, resourceName: prefix + acl.resourceName };
}

/** Returns a function that finds the topics that an ACL covers. Many ACLs share a pattern, so it caches those results. */
function coverageIn(topics: AclFacts['topics']): (acl: Acl) => Coverage {
  const coverageOf = (names: readonly string[]): Coverage => ({
    copies: names.filter((name) => topics.get(name) === 'copy'),
    hasPromoted: names.some((name) => topics.get(name) === 'promoted'),
    hasUnrelated: names.some((name) => topics.get(name) === 'unrelated'),
  });
  const all = [...topics.keys()];
  const byPrefix = new Map<string, Coverage>();
  return (acl) => {
    const start = namePrefixOf(acl);
    if (start === null) return coverageOf([acl.resourceName]);
    return byPrefix.getOrInsertComputed(start, () => coverageOf(all.filter((name) => name.startsWith(start))));
  };
}

/** Whether the selection includes every name that the ACL covers. An exclusion counts only against a literal ACL. */
function selectsAll(selection: Selection, acl: Acl): boolean {
  const start = namePrefixOf(acl);
  if (start === null) return isSelected(acl.resourceName, selection);
  return selection.included.some((pattern) => pattern.endsWith('*') && isSelected(start, { included: [pattern], excluded: [] }));
}

/** Returns the ACLs that do the same as a group ACL, but only for the selected groups. */
function limitedToGroups(acl: Acl, selection: Selection): Acl[] {
  if (selectsAll(selection, acl)) return [acl];
  if (namePrefixOf(acl) === null) return [];
  return selection.included.flatMap((pattern): Acl[] => {
    const [start = '', ...rest] = pattern.split('*');
    if (rest.length === 0) return covers(acl, start) ? [{ ...acl, patternType: 'LITERAL', resourceName: start }] : [];
    // No ACL can express a pattern such as `*-eu`. Denying too much is safe, but allowing too much is not.
    if (start === '' || rest.join('') !== '') return acl.permission === 'DENY' ? [acl] : [];
    return covers(acl, start) ? [{ ...acl, patternType: 'PREFIXED', resourceName: start }] : [];
  });
}

/** Returns the copied ACLs for which the source has neither the same ACL, nor a wider one that they may stand in for. */
function withoutOriginal(local: readonly LocalAcl[], sourceAcls: readonly Acl[], prefix: string): Acl[] {
  const originals = sourceAcls.map((acl) => withPrefix(acl, prefix));
  const keys = new Set(originals.map(aclKey));
  const grantOf = (acl: Acl): string => aclKey({ ...acl, patternType: '', resourceName: '' });
  const patterns = Map.groupBy(
    originals.filter((acl) => namePrefixOf(acl) !== null),
    grantOf,
  );
  const hasOriginal = (acl: Acl): boolean =>
    keys.has(aclKey(acl)) || (patterns.get(grantOf(acl)) ?? []).some((wider) => covers(wider, acl.resourceName));
  return local.filter(({ acl, isCopied }) => isCopied && !hasOriginal(acl)).map(({ acl }) => acl);
}
