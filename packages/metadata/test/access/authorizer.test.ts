/**
 * Compares the authorizer with a simple model that scans every ACL as Kafka's documentation describes, for random ACL changes
 * and requests.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AclOperation, AclPattern, AclPermission, AclResource } from '@jackdaw/protocol';
import * as fc from 'fast-check';
import { Authorizer, clientHost, type AclEntry, type Action, type AuthorizerSettings, type Subject } from '../../src/index.ts';

const { ALL, READ, WRITE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS } = AclOperation;
const { TOPIC, GROUP } = AclResource;
const { LITERAL, PREFIXED } = AclPattern;
const { ALLOW, DENY } = AclPermission;

/** Uses a small alphabet, so that names and prefixes often match. */
const name = fc.string({ unit: fc.constantFrom('a', 'b', '*'), minLength: 1, maxLength: 4 });
const user = fc.constantFrom('User:alice', 'User:bob', 'User:*', 'Group:a', 'Group:b', 'Group:alice', 'Group:*');
const hosts = ['10.0.0.1', '10.1.0.1', '::1'];

const entry = fc.record({
  resourceType: fc.constantFrom(TOPIC, GROUP),
  resourceName: name,
  patternType: fc.constantFrom(LITERAL, PREFIXED),
  principal: user,
  host: fc.constantFrom('*', '*', '10.0.0.1', '10.0.0.0/16', '0:0:0:0:0:0:0:1', '::/0'),
  operation: fc.constantFrom(ALL, READ, WRITE, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS),
  permissionType: fc.constantFrom(ALLOW, ALLOW, ALLOW, DENY),
});
const request = fc.record({
  principal: fc.constantFrom('User:alice', 'User:bob', 'User:root'),
  host: fc.constantFrom(...hosts),
  groups: fc.oneof({ arbitrary: fc.subarray(['A', 'a', 'b', 'root']), weight: 9 }, fc.constant<string[]>(['admins'])),
  operation: fc.constantFrom(READ, WRITE, DESCRIBE, DESCRIBE_CONFIGS, ALTER),
  resourceType: fc.constantFrom(TOPIC, GROUP),
  resourceName: name,
});
type AuthorizationRequest = typeof request extends fc.Arbitrary<infer Q> ? Q : never;

function isAllowedByModel(acls: readonly AclEntry[], query: AuthorizationRequest, settings: AuthorizerSettings): boolean {
  const principals = [query.principal, ...query.groups.map((group) => `Group:${group}`)];
  if (principals.some((principal) => settings.superUsers.has(principal))) return true;
  const ofResource = acls.filter((acl) => {
    if (acl.resourceType !== query.resourceType) return false;
    if (acl.patternType === PREFIXED) return query.resourceName.startsWith(acl.resourceName);
    return acl.resourceName === '*' || acl.resourceName === query.resourceName;
  });
  if (ofResource.length === 0) return settings.allowsWithoutAcl;
  const own = ofResource.filter((acl) => {
    const isHost = {
      '*': true,
      '10.0.0.1': query.host === '10.0.0.1',
      '10.0.0.0/16': query.host === '10.0.0.1',
      '0:0:0:0:0:0:0:1': query.host === '::1',
      '::/0': query.host === '::1',
    }[acl.host];
    return isHost === true && (acl.principal === 'User:*' || principals.includes(acl.principal));
  });
  const speaks = (acl: AclEntry): boolean => acl.operation === ALL || acl.operation === query.operation;
  const implies = (acl: AclEntry): boolean => {
    if (query.operation === DESCRIBE) return [READ, WRITE, DELETE, ALTER].some((operation) => operation === acl.operation);
    return query.operation === DESCRIBE_CONFIGS && acl.operation === ALTER_CONFIGS;
  };
  if (own.some((acl) => acl.permissionType === DENY && speaks(acl))) return false;
  return own.some((acl) => acl.permissionType === ALLOW && (speaks(acl) || implies(acl)));
}

function partsOf({ principal, groups, host, operation, resourceType }: AuthorizationRequest): [Subject, Action] {
  return [
    { principal, groups, host: clientHost(host) },
    { operation, resourceType },
  ];
}

test('the authorizer agrees with a linear-scan model after any ACL additions and removals', async () => {
  const run = (
    [drafts, removed]: [Omit<AclEntry, 'id'>[], boolean[]],
    requests: AuthorizationRequest[],
    isOpen: boolean,
  ): void => {
    const settings = { superUsers: new Set(['User:root', 'Group:admins']), allowsWithoutAcl: isOpen };
    const authorizer = new Authorizer(settings);
    const acls = drafts.map((draft, i) => ({ id: String(i), ...draft }));
    for (const acl of acls) authorizer.update(acl.id, acl);
    const left = acls.filter((_, i) => removed[i] !== true);
    for (const [i, acl] of acls.entries()) if (removed[i] === true) authorizer.update(acl.id, null);
    assert.equal(authorizer.aclCount, left.length);
    for (const query of requests) {
      const decision = authorizer.decide(...partsOf(query), query.resourceName);
      assert.equal(decision.isAllowed, isAllowedByModel(left, query, settings), JSON.stringify({ left, asked: query, decision }));
    }
  };
  const property = fc.property(
    fc.tuple(fc.array(entry, { maxLength: 30 }), fc.array(fc.boolean(), { maxLength: 30 })),
    fc.array(request, { minLength: 1, maxLength: 20 }),
    fc.boolean(),
    run,
  );
  await fc.assert(property, { numRuns: 2_000 });
});

test('authorizing by resource type succeeds only if some resource of that type is allowed', () => {
  const literal = (resourceName: string, permissionType: number, patternType: number = LITERAL): Omit<AclEntry, 'id'> => {
    return {
      resourceType: TOPIC,
      resourceName,
      patternType,
      principal: 'User:alice',
      host: '*',
      operation: WRITE,
      permissionType,
    };
  };
  const may = (...drafts: Omit<AclEntry, 'id'>[]): boolean => {
    const authorizer = new Authorizer({ superUsers: new Set(), allowsWithoutAcl: false });
    for (const [i, draft] of drafts.entries()) authorizer.update(String(i), { id: String(i), ...draft });
    const subject = { principal: 'User:alice', groups: ['a'], host: clientHost('10.0.0.1') };
    return authorizer.isAllowedSomewhere(subject, { operation: WRITE, resourceType: TOPIC });
  };
  assert.equal(may(), false);
  assert.equal(may({ ...literal('a', ALLOW), principal: 'Group:a' }), true);
  assert.equal(may(literal('a', ALLOW), { ...literal('a', DENY), principal: 'Group:a' }), false);
  assert.equal(may(literal('a', ALLOW)), true);
  assert.equal(may(literal('*', ALLOW)), true);
  assert.equal(may(literal('a', ALLOW), literal('a', DENY)), false);
  assert.equal(may(literal('a', ALLOW), literal('*', DENY)), false);
  assert.equal(may(literal('abc', ALLOW), literal('ab', DENY, PREFIXED)), false);
  // Denying one name leaves other names with the allowed prefix.
  assert.equal(may(literal('a', ALLOW, PREFIXED), literal('a', DENY)), true);
  assert.equal(may(literal('a', ALLOW, PREFIXED), literal('ab', DENY, PREFIXED)), true);
  assert.equal(may({ ...literal('a', ALLOW), host: '10.9.0.0/16' }), false);
  assert.equal(may({ ...literal('a', ALLOW), host: '10.0.0.0/16' }), true);
});

test('a decision includes the ACL that determined it', () => {
  const authorizer = new Authorizer({ superUsers: new Set(['User:root']), allowsWithoutAcl: false });
  const acl: AclEntry = {
    id: 'a',
    resourceType: TOPIC,
    resourceName: 'orders',
    patternType: LITERAL,
    principal: 'User:alice',
    host: '*',
    operation: READ,
    permissionType: ALLOW,
  };
  authorizer.update(acl.id, acl);
  const ask = (principal: string, operation: number, resource: string) =>
    authorizer.decide({ principal, host: clientHost('::1') }, { operation, resourceType: TOPIC }, resource);
  assert.deepEqual(ask('User:alice', DESCRIBE, 'orders'), { isAllowed: true, because: 'acl', acl });
  assert.deepEqual(ask('User:alice', WRITE, 'orders'), { isAllowed: false, because: 'noMatchingAcl', acl: null });
  assert.deepEqual(ask('User:alice', READ, 'other'), { isAllowed: false, because: 'noAclOfResource', acl: null });
  assert.deepEqual(ask('User:root', WRITE, 'orders'), { isAllowed: true, because: 'superUser', acl: null });
});
