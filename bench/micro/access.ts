/**
 * Micro-benchmarks of authorization, which runs for every topic in every request when an authorizer is configured.
 */
import { Authorizer, clientHost, type AclEntry } from '@jackdaw/metadata';
import { AclOperation, AclPattern, AclPermission, AclResource } from '@jackdaw/protocol';
import { BenchError } from '../run/bench-error.ts';
import type { Micro } from './micro-bench.ts';
import { repeat } from './wire.ts';

const aclCount = 10_000;
const users = 1_000;

export function accessMicros(): Micro[] {
  return [decision()];
}

/** Benchmarks an ACL set in which each user may write to its own topics, by literal name or prefix, and some hosts are denied. */
function decision(): Micro {
  const authorizer = new Authorizer({ superUsers: new Set(['User:admin']), allowsWithoutAcl: false });
  for (let i = 0; i < aclCount; i++) authorizer.update(String(i), entry(i));
  const subject = { principal: 'User:team-7', host: clientHost('10.1.2.3') };
  const action = { operation: AclOperation.WRITE, resourceType: AclResource.TOPIC };
  const names = Array.from({ length: 64 }, (_, i) => `team-7.orders-${i}`);
  const allowed = new Map(names.map((name) => [name, true]));
  if (!names.every((name) => authorizer.decide(subject, action, name).isAllowed)) throw new BenchError('the user is rejected');
  let next = 0;
  return {
    name: 'may a user write: 10,000 ACLs',
    limit: 'one look into a map by the topic',
    run: (calls) => repeat(calls, () => authorizer.decide(subject, action, names[next++ & 63] ?? '')),
    runLimit: (calls) => repeat(calls, () => allowed.get(names[next++ & 63] ?? '')),
  };
}

function entry(i: number): AclEntry {
  const team = `team-${i % users}`;
  const isPrefixed = i < 2 * users;
  const isDenial = i % 10 === 9;
  return {
    id: String(i),
    resourceType: AclResource.TOPIC,
    resourceName: isPrefixed ? `${team}.` : `${team}.orders-${Math.floor(i / users)}`,
    patternType: isPrefixed ? AclPattern.PREFIXED : AclPattern.LITERAL,
    principal: `User:${team}`,
    host: isDenial ? '192.0.2.0/24' : '*',
    operation: isDenial ? AclOperation.ALL : AclOperation.WRITE,
    permissionType: isDenial ? AclPermission.DENY : AclPermission.ALLOW,
  };
}
