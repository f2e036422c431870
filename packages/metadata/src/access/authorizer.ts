/**
 * Implements the semantics of Kafka's StandardAuthorizer, with an index that finds the ACLs that apply to a request.
 *
 * Super users are always allowed. DENY takes precedence over ALLOW. If a resource has no ACLs for any principal,
 * `allow.everyone.if.no.acl.found` decides; otherwise a matching ALLOW is required. Allowing READ, WRITE, DELETE or ALTER
 * implies DESCRIBE, and allowing ALTER_CONFIGS implies DESCRIBE_CONFIGS. A DENY implies nothing else.
 *
 * Unlike in Kafka, a subject can have groups. Their ACLs and `super.users` entries count like the subject's own.
 */

import { AclOperation, AclPattern, AclPermission, AclResource, auditTopic } from '@jackdaw/protocol';
import { anyPrincipal, anyResource, groupPrincipalPrefix, unknownGroups, type AclEntry } from './acl.ts';
import { hostPattern, matchesHost, type ClientHost, type HostPattern } from './host-pattern.ts';
import { PrefixTree } from './prefix-tree.ts';

/** The principal and host that a request comes from. */
export interface Subject {
  /** For example, `User:alice`. */
  readonly principal: string;
  readonly host: ClientHost;
  /** The user's groups, without the `Group:` prefix. */
  readonly groups?: readonly string[];
}

/** The operation and resource type to authorize. */
export interface Action {
  readonly operation: number;
  readonly resourceType: number;
}

export interface Decision {
  readonly isAllowed: boolean;
  readonly because: 'superUser' | 'acl' | 'noAclOfResource' | 'noMatchingAcl';
  /** The ACL that determined the decision, if any. */
  readonly acl: AclEntry | null;
}

export interface AuthorizerSettings {
  /** The principals in `super.users`, such as `User:alice`. */
  readonly superUsers: ReadonlySet<string>;
  /** `allow.everyone.if.no.acl.found` */
  readonly allowsWithoutAcl: boolean;
  /** Returns false if the topic with the audit topic's name belongs to a user. */
  readonly hasAuditTopic?: () => boolean;
}

/** Parses `super.users`, a semicolon-separated list of principals. */
export function superUsersOf(text: string | null): string[] {
  const names = (text ?? '').split(';').map((name) => name.trim());
  return names.filter((name) => name !== '');
}

/** An ACL, preprocessed for fast matching. */
interface Rule {
  readonly acl: AclEntry;
  readonly host: HostPattern;
  /** A bit mask: bit n is set if the rule covers AclOperation n. */
  readonly operations: number;
  readonly isDenial: boolean;
  /** Preallocated, so that authorizing a request allocates nothing. */
  readonly decision: Decision;
}

/** The rules of one pattern, by principal. */
type Rules = Map<string, Rule[]>;

interface Patterns {
  readonly literal: Map<string, Rules>;
  readonly prefixed: PrefixTree<Rules>;
  /** The rules for the wildcard resource name `*`. */
  readonly any: Rules;
  /** All rules of this resource type, indexed by principal, for checks that name no resource. */
  readonly byPrincipal: Map<string, Set<Rule>>;
}

interface Membership {
  /** For example, `Group:sales`. */
  readonly principals: ReadonlySet<string>;
  readonly isSuperUser: boolean;
  /** Set if the subject may be in any group whose principal has this prefix. Only the DENY rules of those groups apply. */
  readonly unknownPrefix: string | undefined;
}

const noMembership: Membership = { principals: new Set(), isSuperUser: false, unknownPrefix: undefined };
const superUser: Decision = { isAllowed: true, because: 'superUser', acl: null };
const denied: Decision = { isAllowed: false, because: 'noMatchingAcl', acl: null };
/** A resource name that no ACL mentions, used to probe the default decision (`authorizeByResourceType`). */
const noSuchName = '\0';

export class Authorizer {
  readonly #settings: AuthorizerSettings;
  readonly #withoutAcl: Decision;
  /** Keyed by resource type. */
  readonly #patterns = new Map<number, Patterns>();
  readonly #rules = new Map<string, Rule>();
  readonly #matching: Rules[] = [];
  /** Keyed by a subject's list of groups, so that a connection's later requests allocate nothing. */
  readonly #memberships = new WeakMap<readonly string[], Membership>();

  constructor(settings: AuthorizerSettings) {
    this.#settings = settings;
    this.#withoutAcl = { isAllowed: settings.allowsWithoutAcl, because: 'noAclOfResource', acl: null };
  }

  get aclCount(): number {
    return this.#rules.size;
  }

  /** Adds a committed ACL, or removes it if `acl` is null. */
  update(id: string, acl: AclEntry | null): void {
    const before = this.#rules.get(id);
    if (before !== undefined) this.#remove(before);
    if (acl !== null) this.#add(ruleOf(acl));
  }

  decide(subject: Subject, { operation, resourceType }: Action, resourceName: string): Decision {
    const membership = this.#membershipOf(subject);
    if (membership.isSuperUser || this.#settings.superUsers.has(subject.principal)) return superUser;
    const patterns = this.#patterns.get(resourceType);
    if (patterns === undefined) return this.#decideWithoutAcl(operation, resourceType, resourceName);
    const matching = this.#findMatchingRules(patterns, resourceName);
    let allowing: Decision | null = null;
    for (const rules of matching) {
      const rule = strongest(rules, subject, membership, 1 << operation);
      if (rule?.isDenial === true) return rule.decision;
      allowing ??= rule?.decision ?? null;
    }
    return allowing ?? (matching.length > 0 ? denied : this.#decideWithoutAcl(operation, resourceType, resourceName));
  }

  /** Returns the group, such as `Group:sales`, whose ACL or `super.users` entry allows the action. Null if none does. */
  grantingGroup(subject: Subject, action: Action, resourceName: string): string | null {
    const { superUsers } = this.#settings;
    const { principals } = this.#membershipOf(subject);
    if (principals.size === 0 || superUsers.has(subject.principal)) return null;
    const { isAllowed, because, acl } = this.decide(subject, action, resourceName);
    if (because === 'superUser') return [...principals].find((principal) => superUsers.has(principal)) ?? null;
    return isAllowed && acl !== null && principals.has(acl.principal) ? acl.principal : null;
  }

  /** `allow.everyone.if.no.acl.found` does not open the audit trail to everyone. */
  #decideWithoutAcl(operation: number, resourceType: number, resourceName: string): Decision {
    const readsTrail = resourceName === auditTopic && resourceType === AclResource.TOPIC && operation === AclOperation.READ;
    return readsTrail && this.#settings.hasAuditTopic?.() !== false ? denied : this.#withoutAcl;
  }

  /** Whether the subject is authorized for at least one resource of the type, existing or not (`authorizeByResourceType`). */
  isAllowedSomewhere(subject: Subject, action: Action): boolean {
    if (this.decide(subject, action, noSuchName).isAllowed) return true;
    const byPrincipal = this.#patterns.get(action.resourceType)?.byPrincipal;
    const principals = [subject.principal, anyPrincipal, ...this.#membershipOf(subject).principals];
    const own = principals.flatMap((principal) => [...(byPrincipal?.get(principal) ?? [])]);
    // As in Kafka, implied operations do not count here.
    const applies = ({ acl, host }: Rule): boolean =>
      (acl.operation === action.operation || acl.operation === AclOperation.ALL) && matchesHost(host, subject.host);
    const rules = own.filter(applies);
    const denials = rules.filter(({ isDenial }) => isDenial).map(({ acl }) => acl);
    const isDenied = ({ resourceName, patternType }: AclEntry): boolean =>
      denials.some((denial) => {
        if (denial.patternType === AclPattern.PREFIXED) return resourceName.startsWith(denial.resourceName);
        if (denial.resourceName === anyResource) return true;
        return patternType === AclPattern.LITERAL && denial.resourceName === resourceName;
      });
    return rules.some(({ isDenial, acl }) => !isDenial && !isDenied(acl));
  }

  /** Whether the group is in `super.users` or has an ACL for this resource type. Otherwise it affects no such decision. */
  namesGroup(group: string, resourceType: number): boolean {
    const principal = groupPrincipalPrefix + group;
    return this.#settings.superUsers.has(principal) || this.#patterns.get(resourceType)?.byPrincipal.has(principal) === true;
  }

  #membershipOf({ groups }: Subject): Membership {
    if (groups === undefined || groups.length === 0) return noMembership;
    let membership = this.#memberships.get(groups);
    if (membership === undefined) {
      const principals = groups.map((group) => groupPrincipalPrefix + group);
      const isSuperUser = principals.some((principal) => this.#settings.superUsers.has(principal));
      const unknownPrefix = principals.find((principal) => principal.endsWith(unknownGroups))?.slice(0, -unknownGroups.length);
      membership = { principals: new Set(principals), isSuperUser, unknownPrefix };
      this.#memberships.set(groups, membership);
    }
    return membership;
  }

  /** Returns the rules of every pattern that matches the name. The array is reused to avoid an allocation per decision. */
  #findMatchingRules({ literal, any, prefixed }: Patterns, resourceName: string): readonly Rules[] {
    const found = this.#matching;
    found.length = 0;
    const own = literal.get(resourceName);
    if (own !== undefined) found.push(own);
    if (any.size > 0) found.push(any);
    let node = prefixed.next(prefixed.root, resourceName);
    while (node !== undefined) {
      if (node.value !== null) found.push(node.value);
      node = prefixed.next(node, resourceName);
    }
    return found;
  }

  #add(rule: Rule): void {
    const { id, resourceType, principal } = rule.acl;
    this.#rules.set(id, rule);
    let patterns = this.#patterns.get(resourceType);
    if (patterns === undefined) {
      patterns = { literal: new Map(), prefixed: new PrefixTree(), any: new Map(), byPrincipal: new Map() };
      this.#patterns.set(resourceType, patterns);
    }
    const rules = rulesOf(patterns, rule.acl) ?? newRules(patterns, rule.acl);
    rules.set(principal, [...(rules.get(principal) ?? []), rule]);
    const principalRules = patterns.byPrincipal.get(principal);
    if (principalRules === undefined) patterns.byPrincipal.set(principal, new Set([rule]));
    else principalRules.add(rule);
  }

  #remove(rule: Rule): void {
    const { id, resourceType, principal } = rule.acl;
    this.#rules.delete(id);
    const patterns = this.#patterns.get(resourceType);
    const rules = patterns === undefined ? null : rulesOf(patterns, rule.acl);
    if (patterns === undefined || rules === null) return;
    const left = (rules.get(principal) ?? []).filter((other) => other !== rule);
    if (left.length > 0) rules.set(principal, left);
    else rules.delete(principal);
    if (rules.size === 0) dropRules(patterns, rule.acl);
    const principalRules = patterns.byPrincipal.get(principal);
    principalRules?.delete(rule);
    if (principalRules?.size === 0) patterns.byPrincipal.delete(principal);
  }
}

/** Returns the deciding rule of a pattern: a matching DENY if there is one, otherwise a matching ALLOW. */
function strongest(rules: Rules, subject: Subject, { principals: groups, unknownPrefix }: Membership, bit: number): Rule | null {
  let found = strongestOf(null, rules.get(subject.principal), subject, bit);
  found = strongestOf(found, rules.get(anyPrincipal), subject, bit);
  if (groups.size === 0) return found;
  // A user can have hundreds of groups, and a pattern thousands of principals, so iterate over whichever are fewer.
  for (const principal of groups.size < rules.size ? groups : rules.keys()) {
    if (groups.has(principal)) found = strongestOf(found, rules.get(principal), subject, bit);
  }
  if (unknownPrefix === undefined || found?.isDenial === true) return found;
  for (const [principal, ofPrincipal] of rules) {
    const rule = principal.startsWith(unknownPrefix) ? strongestOf(null, ofPrincipal, subject, bit) : null;
    if (rule?.isDenial === true) return rule;
  }
  return found;
}

function strongestOf(found: Rule | null, rules: readonly Rule[] | undefined, subject: Subject, bit: number): Rule | null {
  if (rules === undefined || found?.isDenial === true) return found;
  let allowing = found;
  for (const rule of rules) {
    if ((rule.operations & bit) === 0 || !matchesHost(rule.host, subject.host)) continue;
    if (rule.isDenial) return rule;
    allowing ??= rule;
  }
  return allowing;
}

function rulesOf({ literal, prefixed, any }: Patterns, { patternType, resourceName }: AclEntry): Rules | null {
  if (patternType === AclPattern.PREFIXED) return prefixed.get(resourceName);
  return resourceName === anyResource ? any : (literal.get(resourceName) ?? null);
}

function newRules({ literal, prefixed }: Patterns, { patternType, resourceName }: AclEntry): Rules {
  const rules: Rules = new Map();
  if (patternType === AclPattern.PREFIXED) prefixed.set(resourceName, rules);
  else literal.set(resourceName, rules);
  return rules;
}

function dropRules({ literal, prefixed }: Patterns, { patternType, resourceName }: AclEntry): void {
  if (patternType === AclPattern.PREFIXED) prefixed.delete(resourceName);
  else literal.delete(resourceName);
}

const { ALL, READ, WRITE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS } = AclOperation;
const impliedBy: ReadonlyMap<number, number> = new Map([
  [READ, DESCRIBE],
  [WRITE, DESCRIBE],
  [DELETE, DESCRIBE],
  [ALTER, DESCRIBE],
  [ALTER_CONFIGS, DESCRIBE_CONFIGS],
]);

function ruleOf(acl: AclEntry): Rule {
  const isDenial = acl.permissionType === AclPermission.DENY;
  const decision: Decision = { isAllowed: !isDenial, because: 'acl', acl };
  return { acl, host: hostPattern(acl.host), operations: operationBits(acl.operation, isDenial), isDenial, decision };
}

function operationBits(operation: number, isDenial: boolean): number {
  if (operation === ALL) return -1;
  const implied = impliedBy.get(operation);
  return (1 << operation) | (implied === undefined || isDenial ? 0 : 1 << implied);
}
