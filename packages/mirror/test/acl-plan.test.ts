/** Tests which ACLs a mirror copies and deletes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Acl } from '@jackdaw/client';
import { planAcls, type AclFacts } from '../src/acl-plan.ts';

/** Parses a text such as `TOPIC shop-*`, in which a star after a name makes the ACL a prefixed one. */
function aclOf(text: string): Acl {
  const [resourceType, name = '', permission = 'ALLOW'] = text.split(' ');
  const isPrefixed = name.length > 1 && name.endsWith('*');
  const pattern = { patternType: isPrefixed ? 'PREFIXED' : 'LITERAL', resourceName: isPrefixed ? name.slice(0, -1) : name };
  return { resourceType, ...pattern, principal: 'User:alice', host: '*', operation: 'READ', permission } as Acl;
}

interface Case {
  readonly source: readonly string[];
  readonly topics: Readonly<Record<string, 'copy' | 'promoted' | 'unrelated'>>;
  readonly included?: readonly string[];
  readonly groups?: readonly string[];
  readonly copied?: readonly string[];
  readonly aclScope?: AclFacts['definition']['aclScope'];
}

function expectPlan(given: Case, expected: Partial<Record<'required' | 'optional' | 'revoked' | 'stuck', string[]>>): void {
  const { included = ['*'], groups = ['*'], copied = [], aclScope = 'selected' } = given;
  const plan = planAcls(given.source.map(aclOf), {
    definition: { aclScope, prefix: '', topics: { included, excluded: [] } },
    groups: { included: groups, excluded: [] },
    topics: new Map(Object.entries(given.topics)),
    local: copied.map((text) => ({ acl: aclOf(text), isCopied: true })),
  });
  for (const key of ['required', 'optional', 'revoked', 'stuck'] as const)
    assert.deepEqual(plan[key], (expected[key] ?? []).map(aclOf), key);
}

test('a pattern is copied as it is if the mirror selects everything that it covers', () => {
  const source = ['TOPIC *', 'TOPIC shop-eu*'];
  expectPlan({ source, topics: { 'shop-eu': 'copy' } }, { required: source });
  expectPlan({ source, topics: { 'shop-eu': 'copy' }, included: ['shop*'] }, { required: ['TOPIC shop-eu', 'TOPIC shop-eu*'] });
});

test("no ACL is copied onto this cluster's other topics, unless the mirror copies all ACLs", () => {
  const given = {
    source: ['TOPIC * DENY', 'TOPIC local', 'CLUSTER kafka-cluster'],
    topics: { orders: 'copy', local: 'unrelated' },
  } as const;
  expectPlan(given, { required: ['TOPIC orders DENY'] });
  expectPlan({ ...given, aclScope: 'all' }, { required: [...given.source] });
});

test('a pattern that was removed after a promotion returns only for the copies', () => {
  const given = {
    source: ['TOPIC *', 'GROUP billing'],
    topics: { orders: 'promoted', payments: 'copy' },
    aclScope: 'all',
  } as const;
  expectPlan(given, { required: ['TOPIC payments'], optional: ['GROUP billing'] });
  expectPlan({ ...given, copied: ['TOPIC *'] }, { required: ['TOPIC *'], optional: ['GROUP billing'] });
});

test('a deletion at the source is followed, except where it could affect an application that has moved', () => {
  const copied = ['TOPIC orders', 'TOPIC payments', 'TOPIC *', 'GROUP billing'];
  expectPlan({ source: [], copied, topics: { orders: 'copy', payments: 'copy' } }, { revoked: copied });
  expectPlan(
    { source: [], copied, topics: { orders: 'promoted', payments: 'copy' } },
    { revoked: ['TOPIC payments'], stuck: ['TOPIC *'] },
  );
  expectPlan({ source: [], copied, topics: { orders: 'promoted', payments: 'promoted' } }, {});
});

test('a literal ACL that stands in for a pattern stays as long as the pattern does', () => {
  const given = { copied: ['TOPIC orders'], topics: { orders: 'copy' }, included: ['orders'] } as const;
  expectPlan({ ...given, source: ['TOPIC ord*'] }, { required: ['TOPIC orders'] });
  expectPlan({ ...given, source: ['TOPIC pay*'] }, { revoked: ['TOPIC orders'] });
});

test('a group ACL is limited to the selected groups', () => {
  const source = ['GROUP *', 'GROUP other'];
  expectPlan({ source, topics: {}, groups: ['billing', 'shop*'] }, { required: ['GROUP billing', 'GROUP shop*'] });
  expectPlan({ source: ['GROUP *', 'GROUP * DENY'], topics: {}, groups: ['*-eu'] }, { required: ['GROUP * DENY'] });
});
