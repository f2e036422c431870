/**
 * Sets each numeric field of the admin requests that become metadata records to boundary values. The request gets a response
 * without an internal error, and the broker keeps serving and restarts. FUZZ_SEED selects the order.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { alterConfigs, alterQuotas, type Cluster, type QuotaEntity } from '@jackdaw/client';
import { ipQuotaKeys, userQuotaKeys } from '@jackdaw/metadata';
import { apis, encodeBatch, encodeBody } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import { errorsIn, ProbedBroker, seed } from './boundary-probe.ts';

const boundaries = [7, 15, 31].flatMap((bits) => [-(2 ** bits), 2 ** bits - 1]);
const numbers = [...boundaries, -2, -1, 0, 1, 2, 2 ** 31, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER];
const ownToken = { ownerPrincipalType: null, ownerPrincipalName: null, renewers: [] };
const secret = new Uint8Array(32).fill(7);

/** Returns a copy of `value` for each number in it and each boundary value. */
function variantsOf(value: unknown): unknown[] {
  if (typeof value === 'number') return numbers;
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  if (Array.isArray(value))
    return value.flatMap((item, i) => variantsOf(item).map((variant) => (value as unknown[]).with(i, variant)));
  return Object.entries(value).flatMap(([name, member]) => variantsOf(member).map((variant) => ({ ...value, [name]: variant })));
}

/** Keeps one variant of each encoding, because a number that exceeds its field wraps around. */
function distinctVariants({ request }: typeof apis.metadata, valid: object): unknown[] {
  const encode = (draft: unknown) => Buffer.from(encodeBody(request, request.versions[1], draft as never)).toString('hex');
  return [
    ...new Map(
      variantsOf(valid)
        .toReversed()
        .map((draft) => [encode(draft), draft]),
    ).values(),
  ];
}

test('no number in an admin request stops the broker', async (context) => {
  context.diagnostic(`FUZZ_SEED=${seed}`);
  const prng = new Prng(seed);
  const config = { 'authorizer.class.name': 'StandardAuthorizer' };
  const broker = await ProbedBroker.start(context, { secure: true, config });
  const { cluster } = broker;
  const source = await startCluster({ topics: ['events'] });
  context.after(() => source.stop());
  const mirror = Object.entries({ 'bootstrap.servers': source.bootstrapServers, topics: 'events' });
  const changes = mirror.map(([key, value]) => ({ key, value, operation: 'set' as const }));
  assert.ifError((await alterConfigs(await cluster.client(), { type: 'mirror', name: 'old' }, changes)).error);
  await cluster.waitForLeader('events', 0);
  await cluster.createTopic('growing');
  const { hmac } = await (await cluster.client()).callAny(apis.createDelegationToken, { ...ownToken, maxLifetimeMs: -1 });
  const timeoutMs = 5_000;
  const credential = { mechanism: 1, iterations: 4_096, salt: secret };
  const acl = {
    resourceType: 2,
    resourceName: 'a',
    resourcePatternType: 3,
    principal: 'User:a',
    host: '*',
    operation: 3,
    permissionType: 3,
  };
  const assignments = [{ partitionIndex: 0, brokerIds: [1] }];
  const requests: [api: unknown, valid: object][] = [
    [
      apis.createTopics,
      { timeoutMs, topics: [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }] },
    ],
    [
      apis.createTopics,
      { timeoutMs, topics: [{ name: 'new', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }] },
    ],
    [apis.createPartitions, { timeoutMs, validateOnly: false, topics: [{ name: 'orders', count: 2, assignments: null }] }],
    [
      apis.createPartitions,
      { timeoutMs, validateOnly: false, topics: [{ name: 'growing', count: 2, assignments: [{ brokerIds: [1] }] }] },
    ],
    [
      apis.alterPartitionReassignments,
      { timeoutMs, topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas: [1] }] }] },
    ],
    [apis.electLeaders, { timeoutMs, electionType: 0, topicPartitions: [{ topic: 'orders', partitions: [0] }] }],
    [apis.alterUserScramCredentials, { deletions: [], upsertions: [{ name: 'a', ...credential, saltedPassword: secret }] }],
    [apis.alterUserScramCredentials, { upsertions: [], deletions: [{ name: 'a', mechanism: 1 }] }],
    [
      apis.importUsers,
      {
        replaces: true,
        validateOnly: false,
        users: [{ name: 'b', credentials: [{ ...credential, storedKey: secret, serverKey: secret }] }],
      },
    ],
    [apis.createAcls, { creations: [acl] }],
    [apis.createDelegationToken, { ...ownToken, maxLifetimeMs: 1_000 }],
    [apis.renewDelegationToken, { hmac, renewPeriodMs: 1_000 }],
    [apis.expireDelegationToken, { hmac, expiryTimePeriodMs: 1_000 }],
    ...['jackdaw.version', 'metadata.version', 'kraft.version', 'group.version', 'share.version', 'transaction.version'].map(
      (feature): [unknown, object] => [
        apis.updateFeatures,
        { featureUpdates: [{ feature, maxVersionLevel: 1, upgradeType: 1 }] },
      ],
    ),
    [apis.alterMirrorTopics, { mirror: 'old', action: 0, topics: [{ name: 'events', promotionId: 0, copiedEndOffsets: [0] }] }],
    [apis.sidelineBroker, { brokerId: 2, isSidelined: true }],
    [apis.unregisterBroker, { brokerId: 2 }],
    [apis.removeRaftVoter, { clusterId: null, voterId: 2, voterDirectoryId: 'AQEBAQEBAQEBAQEBAQEBAQ' }],
  ];
  let latest = '';
  let count = 0;
  context.after(() => context.diagnostic(`the last request was ${latest}`));
  for (const [api, valid] of requests as [typeof apis.metadata, object][]) {
    for (const draft of prng.shuffled(distinctVariants(api, valid))) {
      const what = `${api.name} ${JSON.stringify(draft)}`;
      latest = what;
      // Each CreateTopics request gets a name of its own, and the topics stay for the restart.
      const { topics } = draft as { topics?: object[] };
      const renamed = { topics: topics?.map((topic) => ({ ...topic, name: `new-${count++}` })) };
      const named = Object.is(api, apis.createTopics) ? { ...(draft as object), ...renamed } : draft;
      const client = await cluster.client();
      const errors = errorsIn(await client.callNode(1, api, named as never));
      assert.ok(!errors.includes('UNKNOWN_SERVER_ERROR'), what);
      // As in Kafka, a running broker that is unregistered serves again only after a restart.
      if (Object.is(api, apis.unregisterBroker) && errors.length === 0) await broker.restart('kill');
      await broker.exercise(what);
    }
    await broker.expectServing(api.name);
    await broker.restart(prng.chance(0.5) ? 'kill' : 'stop');
    await broker.expectServing(`${api.name} and a restart`);
  }
});

test('no quota stops the broker or blocks its own removal', async (context) => {
  const prng = new Prng(seed);
  const broker = await ProbedBroker.start(context);
  const { cluster } = broker;
  const { topicId } = await (await cluster.client()).topic('orders');
  const records = [{ key: null, value: new Uint8Array(1_000_000), timestamp: Date.now(), headers: [] }];
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 2_000_000 }];
  let count = 0;
  // A throttled connection is muted, so each request has its own. Three megabytes at one byte per second overflow an int32.
  const calls = [
    ...[1, 2, 3].map(() => (client: Cluster, lane: string) => {
      const topicData = [{ topicId, partitionData: [{ index: 0, records: encodeBatch({ records }) }] }];
      return client.callNode(1, apis.produce, { acks: 1, timeoutMs: 5_000, topicData }, { lane });
    }),
    (client: Cluster, lane: string) =>
      client.callNode(1, apis.fetch, { maxWaitMs: 0, minBytes: 0, topics: [{ topicId, partitions }] }, { lane }),
    ...[1, 2].map(() => (client: Cluster, lane: string) => {
      const topics = [{ name: `topic-${count++}`, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
      return client.callNode(1, apis.createTopics, { topics }, { lane });
    }),
  ];
  const quotas: [QuotaEntity, string][] = [
    ...[...userQuotaKeys.keys()].map((key): [QuotaEntity, string] => [{ user: null }, key]),
    ...[...ipQuotaKeys.keys()].map((key): [QuotaEntity, string] => [{ ip: null }, key]),
  ];
  for (const [entity, key] of quotas) {
    for (const value of prng.shuffled([Number.NaN, -1, 0, 5e-324, 1e-7, 1, 2 ** 31 - 1, 2 ** 63, 1e308, Infinity])) {
      const what = `${key}=${value}`;
      const { error } = await alterQuotas(await cluster.client(), entity, { [key]: value });
      if (error !== undefined) {
        assert.ok(error.message.includes(key), `${what}: ${error.message}`);
        continue;
      }
      const responses = await broker.withNewClient((client) => Promise.all(calls.map((call, i) => call(client, `lane-${i}`))));
      assert.ok(!errorsIn(responses).includes('UNKNOWN_SERVER_ERROR'), what);
      for (const { throttleTimeMs } of responses) assert.ok(throttleTimeMs >= 0, what);
      await broker.restart(prng.chance(0.5) ? 'kill' : 'stop');
      assert.ifError((await broker.withNewClient((client) => alterQuotas(client, entity, { [key]: null }))).error);
      await broker.expectServing(what);
    }
  }
});
