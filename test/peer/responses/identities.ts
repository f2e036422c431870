/**
 * The client identities for runs with ACLs. They differ in their source address and their permissions.
 *
 * No client authenticates, so all have the same principal, and host-specific ACLs distinguish them. All addresses are loopback.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  clusterResourceName,
  createAclsRequest,
  describeAclsRequest,
  type AclOperationName,
  type AclResourceName,
  type Body,
  type createAclsResponse,
  type describeAclsResponse,
} from '@jackdaw/protocol';
import type { Side } from './side.ts';

const hourMs = 3_600_000;

export const aclSettings = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  // Until ACLs exist, allow everything, so that the brokers can start and the clusters can be prepared.
  'allow.everyone.if.no.acl.found': 'true',
  // The run takes minutes. A member that expired during it would not leave both clusters at the same request.
  ...Object.fromEntries(
    ['consumer', 'share', 'streams'].flatMap((type) => [
      [`group.${type}.session.timeout.ms`, String(hourMs)],
      [`group.${type}.max.session.timeout.ms`, String(hourMs)],
    ]),
  ),
};

/** An ACL: resource type, name and operation. The kind `prefix` makes it a prefixed pattern, and `not` makes it a DENY rule. */
type Rule = readonly [resource: AclResourceName, name: string, operation: AclOperationName, kind?: 'prefix' | 'not'];

export interface Identity {
  readonly name: string;
  readonly address: string;
  readonly rules: readonly Rule[];
}

const everything: readonly Rule[] = [
  ['CLUSTER', clusterResourceName, 'ALL'],
  ['TOPIC', '*', 'ALL'],
  ['GROUP', '*', 'ALL'],
  ['TRANSACTIONAL_ID', '*', 'ALL'],
  ['DELEGATION_TOKEN', '*', 'ALL'],
  ['USER', '*', 'ALL'],
];

/**
 * The identity of the brokers and the setup code. Its ACLs are created first, because the first ACL locks out all other hosts.
 */
const brokers: Identity = { name: 'brokers', address: '127.0.0.1', rules: everything };

export const identities: readonly Identity[] = [
  { name: 'nobody', address: '127.0.0.2', rules: [] },
  {
    name: 'reader',
    address: '127.0.0.3',
    rules: [
      ['TOPIC', '*', 'READ'],
      ['GROUP', '*', 'READ'],
    ],
  },
  {
    name: 'writer',
    address: '127.0.0.4',
    rules: [
      ['TOPIC', '*', 'WRITE'],
      ['TRANSACTIONAL_ID', '*', 'WRITE'],
    ],
  },
  {
    name: 'viewer',
    address: '127.0.0.5',
    rules: [
      ['CLUSTER', clusterResourceName, 'DESCRIBE'],
      ['TOPIC', '*', 'DESCRIBE'],
      ['GROUP', '*', 'DESCRIBE'],
      ['TRANSACTIONAL_ID', '*', 'DESCRIBE'],
    ],
  },
  {
    name: 'owner of led',
    address: '127.0.0.6',
    rules: [
      ['TOPIC', 'led', 'ALL'],
      ['GROUP', 'busy', 'ALL'],
      ['TRANSACTIONAL_ID', 'x', 'ALL'],
    ],
  },
  {
    name: 'denied led',
    address: '127.0.0.7',
    rules: [
      ...everything,
      ['TOPIC', 'led', 'ALL', 'not'],
      ['GROUP', 'busy', 'READ', 'not'],
      ['TRANSACTIONAL_ID', 'x', 'ALL', 'not'],
    ],
  },
  {
    name: 'owner of le…',
    address: '127.0.0.8',
    rules: [
      ['TOPIC', 'le', 'ALL', 'prefix'],
      ['GROUP', 'b', 'ALL', 'prefix'],
      ['TOPIC', 'new', 'CREATE', 'prefix'],
    ],
  },
  {
    name: 'configurer',
    address: '127.0.0.9',
    rules: [
      ['CLUSTER', clusterResourceName, 'ALTER_CONFIGS'],
      ['TOPIC', '*', 'ALTER_CONFIGS'],
      ['GROUP', '*', 'ALTER_CONFIGS'],
    ],
  },
];

const timeoutMs = 60_000;
const version = 3;

/** Creates all identities' ACLs and waits until every broker has them. */
export async function createIdentityAcls(side: Side): Promise<void> {
  for (const { address, rules } of [brokers, ...identities]) {
    const creations = rules.map(([resource, resourceName, operation, kind]) => ({
      resourceType: AclResource[resource],
      resourceName,
      resourcePatternType: kind === 'prefix' ? AclPattern.PREFIXED : AclPattern.LITERAL,
      principal: 'User:ANONYMOUS',
      host: address,
      operation: AclOperation[operation],
      permissionType: kind === 'not' ? AclPermission.DENY : AclPermission.ALLOW,
    }));
    const response = await side.request(1, { request: createAclsRequest, version, body: { creations } });
    const { results } = response as Body<typeof createAclsResponse>;
    const failed = results.find(({ errorCode }) => errorCode !== 0);
    if (failed !== undefined) throw new Error(`${side.title} takes no entry for ${address}: ${JSON.stringify(failed)}`);
  }
  const expectedCount = [brokers, ...identities].reduce((sum, { rules }) => sum + rules.length, 0);
  const deadline = performance.now() + timeoutMs;
  for (const broker of side.ports.keys()) {
    while ((await countAt(side, broker + 1)) < expectedCount) {
      if (performance.now() > deadline) throw new Error(`${side.title}: broker ${broker + 1} does not learn of the entries`);
      await sleep(100);
    }
  }
}

async function countAt(side: Side, broker: number): Promise<number> {
  const body = {
    resourceTypeFilter: AclResource.ANY,
    resourceNameFilter: null,
    patternTypeFilter: AclPattern.ANY,
    principalFilter: null,
    hostFilter: null,
    operation: AclOperation.ANY,
    permissionType: AclPermission.ANY,
  };
  const response = await side.request(broker, { request: describeAclsRequest, version, body });
  const { resources } = response as Body<typeof describeAclsResponse>;
  return resources.reduce((sum, { acls }) => sum + acls.length, 0);
}
