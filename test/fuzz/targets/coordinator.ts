/**
 * Fuzzes the `__consumer_offsets` records that a broker loads when it becomes a coordinator. The shard must load each record or
 * reject it with a ProtocolError. It must then handle requests and timeouts, and write a loadable snapshot.
 */
import type { Prng } from '@jackdaw/base';
import { defaultGroupConfig, GroupShard, type CoordinatorRecord, type RequestContext } from '@jackdaw/coordinator';
import {
  consumerGroupCurrentMemberAssignmentKey,
  consumerGroupCurrentMemberAssignmentValue,
  consumerGroupMemberMetadataKey,
  consumerGroupMemberMetadataValue,
  consumerGroupMetadataKey,
  consumerGroupMetadataValue,
  consumerGroupRegularExpressionKey,
  consumerGroupRegularExpressionValue,
  consumerGroupTargetAssignmentMemberKey,
  consumerGroupTargetAssignmentMemberValue,
  consumerGroupTargetAssignmentMetadataKey,
  consumerGroupTargetAssignmentMetadataValue,
  consumerProtocolSubscription,
  encodeBody,
  groupMetadataKey,
  groupMetadataValue,
  legacyOffsetCommitValue,
  type MessageSchema,
  offsetCommitKey,
  offsetCommitValue,
  ProtocolError,
  shareGroupCurrentMemberAssignmentKey,
  shareGroupCurrentMemberAssignmentValue,
  shareGroupMemberMetadataKey,
  shareGroupMemberMetadataValue,
  shareGroupMetadataKey,
  shareGroupMetadataValue,
  shareGroupStatePartitionMetadataKey,
  shareGroupStatePartitionMetadataValue,
  shareGroupTargetAssignmentMemberKey,
  shareGroupTargetAssignmentMemberValue,
  shareGroupTargetAssignmentMetadataKey,
  shareGroupTargetAssignmentMetadataValue,
} from '@jackdaw/protocol';
import type { Field } from '../engine/fields.ts';
import { kafkaFields } from '../engine/kafka-fields.ts';
import { int16, lengthPrefixed, partsMutator } from '../engine/parts.ts';
import { expect, type Outcome, type Target } from '../engine/target.ts';
import { onlyOrders, ordersId } from './no-topics.ts';
import { exerciseStreamsGroups, streamsRecords } from './streams-groups.ts';

const now = { nowMs: 1_000, wallMs: 1_700_000_000_000, trustedWallMs: 1_700_000_000_000 };
const context: RequestContext = { ...now, clientId: 'c', clientHost: '/1.2.3.4', apiVersion: 5 };
const maxRecords = 16;

function newShard(): GroupShard {
  let uuids = 0;
  return new GroupShard({
    config: defaultGroupConfig,
    newUuid: () => `u${++uuids}`,
    append: (_records, onResult) => onResult(0),
    topics: onlyOrders,
    onEvent: () => undefined,
  });
}

/** Loads an input of alternating length-prefixed keys and values. An empty value is a tombstone. */
function load(input: Uint8Array): Outcome {
  const shard = newShard();
  const parts = lengthPrefixed.split(input).slice(0, maxRecords * 2);
  let loaded = 0;
  for (let i = 0; i < parts.length; i += 2) {
    const value = parts[i + 1];
    try {
      shard.replay(parts[i] as Uint8Array, value === undefined || value.length === 0 ? null : value);
      loaded++;
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
    }
  }
  shard.onLoaded(now);
  exercise(shard);
  expectSnapshot(shard);
  return loaded > 0 ? 'accepted' : 'refused';
}

/** Exercises a loaded shard: lists and describes its groups, and advances time until sessions and offsets expire. */
function exercise(shard: GroupShard): void {
  const { groups } = shard.listGroups({ statesFilter: [], typesFilter: [] }, context);
  const idsOf = (type: string): string[] => groups.filter(({ groupType }) => groupType === type).map(({ groupId }) => groupId);
  exerciseConsumerGroups(shard, idsOf('consumer'));
  share(shard, idsOf('share'));
  exerciseStreamsGroups(shard, idsOf('streams'), context);
  for (const group of shard.describeGroups(idsOf('classic'), context)) {
    expect(group.errorCode === 0, `the listed group ${group.groupId} is described with error ${group.errorCode}`);
    for (const { memberId } of group.members.slice(0, 3)) {
      shard.heartbeat({ groupId: group.groupId, generationId: 1, memberId, groupInstanceId: null }, context, () => undefined);
    }
  }
  const pending = shard.counts().pendingAppends;
  expect(pending === 0, `${pending} appends wait although each was committed`);
  for (const laterMs of [7_000, 60_000, 2_000_000, 700_000_000]) {
    const wallMs = now.wallMs + laterMs;
    shard.tick({ nowMs: now.nowMs + laterMs, wallMs, trustedWallMs: wallMs });
  }
}

/** Sends heartbeats for the loaded members of consumer groups, and lets a new member join. */
function exerciseConsumerGroups(shard: GroupShard, ids: readonly string[]): void {
  const commonFields = {
    instanceId: null,
    rackId: null,
    subscribedTopicNames: ['orders'],
    subscribedTopicRegex: null,
    serverAssignor: null,
  };
  for (const { groupId, errorCode, members } of shard.describeConsumerGroups(ids, context)) {
    expect(errorCode === 0, `the listed group ${groupId} is described with error ${errorCode}`);
    const known = members.slice(0, 3).map(({ memberId, memberEpoch }) => ({ memberId, memberEpoch }));
    for (const { memberId, memberEpoch } of [...known, { memberId: 'new', memberEpoch: 0 }, ...known]) {
      const request = { ...commonFields, groupId, memberId, memberEpoch, rebalanceTimeoutMs: 1_000, topicPartitions: [] };
      shard.consumerGroupHeartbeat(request, { ...context, apiVersion: 1 }, () => undefined);
    }
  }
}

function share(shard: GroupShard, ids: readonly string[]): void {
  for (const { groupId, errorCode, members } of shard.describeShareGroups(ids, context)) {
    expect(errorCode === 0, `the listed group ${groupId} is described with error ${errorCode}`);
    const known = members.slice(0, 3).map(({ memberId, memberEpoch }) => ({ memberId, memberEpoch }));
    for (const member of [...known, { memberId: 'new', memberEpoch: 0 }, ...known]) {
      const request = { ...member, groupId, rackId: null, subscribedTopicNames: ['orders'] };
      shard.shareGroupHeartbeat(request, { ...context, apiVersion: 1 }, () => undefined);
    }
  }
}

function expectSnapshot(shard: GroupShard): void {
  const again = newShard();
  for (const { key, value } of shard.snapshotRecords()) again.replay(key, value);
  again.onLoaded(now);
  const counts = shard.counts();
  expect(again.counts().offsets === counts.offsets, 'a snapshot has all offsets');
}

/** Encodes a record value as its version followed by the body. */
function valueOf(version: number, schema: MessageSchema, draft: unknown): Uint8Array {
  return Buffer.concat([int16(version), encodeBody(schema, version, draft)]);
}

/** Encodes a record key as its record type followed by a version 0 body. */
function keyOf(recordType: number, schema: MessageSchema, draft: unknown): Uint8Array {
  return Buffer.concat([int16(recordType), encodeBody(schema, 0, draft)]);
}

function records(): CoordinatorRecord[] {
  const key = keyOf(1, offsetCommitKey, { group: 'g', topic: 'orders', partition: 1 });
  const offset = { offset: 5, leaderEpoch: 1, metadata: 'm', commitTimestamp: now.wallMs, expireTimestamp: -1, topicId: null };
  const versions = [1, 2, 3, 4].map((version) =>
    valueOf(version, offsetCommitValue, { ...offset, topicId: 'AAAAAAAAAAAAAAAAAAAAAQ' }),
  );
  const subscription = valueOf(0, consumerProtocolSubscription, { topics: ['orders'], userData: null });
  const member = {
    memberId: 'member-1',
    groupInstanceId: null,
    clientId: 'c',
    clientHost: '/h',
    rebalanceTimeout: 10_000,
    sessionTimeout: 10_000,
    subscription,
    assignment: new Uint8Array(8),
  };
  const members = [member, { ...member, memberId: 'member-2', groupInstanceId: 'static' }];
  const group = {
    protocolType: 'consumer',
    generation: 3,
    protocol: 'range',
    leader: 'member-1',
    currentStateTimestamp: now.wallMs,
  };
  const groupKey = keyOf(2, groupMetadataKey, { group: 'g' });
  return [
    ...versions.map((value) => ({ key, value })),
    { key, value: null },
    { key: Buffer.concat([int16(0), key.subarray(2)]), value: valueOf(0, legacyOffsetCommitValue, { ...offset }) },
    ...[0, 1, 2, 3].map((version) => ({ key: groupKey, value: valueOf(version, groupMetadataValue, { ...group, members }) })),
    { key: groupKey, value: valueOf(3, groupMetadataValue, { ...group, protocol: null, leader: null, members: [] }) },
    { key: groupKey, value: null },
    { key: int16(99), value: new Uint8Array(3) },
    ...consumerRecords(),
    ...shareRecords(),
    ...streamsRecords(newShard, context),
  ];
}

function consumerRecords(): CoordinatorRecord[] {
  const ofGroup = { groupId: 'g' };
  const ofMember = { groupId: 'g', memberId: 'member-1' };
  const topicPartitions = [{ topicId: ordersId, partitions: [0, 1], assignmentEpochs: [2, 3] }];
  const member = { instanceId: 'static', rackId: 'r', clientId: 'c', clientHost: '/h', rebalanceTimeoutMs: 1_000 };
  const subscription = { subscribedTopicNames: ['orders'], subscribedTopicRegex: 'o.*', serverAssignor: 'range' };
  const protocols = [{ name: 'range', metadata: Uint8Array.of(0, 0, 0, 0, 0, 0, 255, 255, 255, 255) }];
  const classicMemberMetadata = { sessionTimeoutMs: 1_000, supportedProtocols: protocols };
  const progress = { memberEpoch: 3, previousMemberEpoch: 2, state: 1 };
  return [
    {
      key: keyOf(5, consumerGroupMemberMetadataKey, ofMember),
      value: valueOf(0, consumerGroupMemberMetadataValue, { ...member, ...subscription }),
    },
    {
      key: keyOf(5, consumerGroupMemberMetadataKey, { ...ofMember, memberId: 'member-2' }),
      value: valueOf(0, consumerGroupMemberMetadataValue, {
        ...member,
        ...subscription,
        instanceId: null,
        classicMemberMetadata,
      }),
    },
    {
      key: keyOf(3, consumerGroupMetadataKey, ofGroup),
      value: valueOf(0, consumerGroupMetadataValue, { epoch: 3, metadataHash: 5 }),
    },
    {
      key: keyOf(7, consumerGroupTargetAssignmentMemberKey, ofMember),
      value: valueOf(0, consumerGroupTargetAssignmentMemberValue, { topicPartitions }),
    },
    {
      key: keyOf(6, consumerGroupTargetAssignmentMetadataKey, ofGroup),
      value: valueOf(0, consumerGroupTargetAssignmentMetadataValue, { assignmentEpoch: 3, assignmentTimestamp: now.wallMs }),
    },
    {
      key: keyOf(8, consumerGroupCurrentMemberAssignmentKey, ofMember),
      value: valueOf(0, consumerGroupCurrentMemberAssignmentValue, {
        ...progress,
        assignedPartitions: topicPartitions,
        partitionsPendingRevocation: topicPartitions,
      }),
    },
    {
      key: keyOf(16, consumerGroupRegularExpressionKey, { ...ofGroup, regularExpression: 'o.*' }),
      value: valueOf(0, consumerGroupRegularExpressionValue, { topics: ['orders'], version: 7, timestamp: now.wallMs }),
    },
    { key: keyOf(5, consumerGroupMemberMetadataKey, ofMember), value: null },
    { key: keyOf(3, consumerGroupMetadataKey, ofGroup), value: null },
  ];
}

function shareRecords(): CoordinatorRecord[] {
  const ofGroup = { groupId: 's' };
  const ofMember = { groupId: 's', memberId: 'member-1' };
  const topicPartitions = [{ topicId: ordersId, partitions: [0, 1] }];
  const topics = [{ ...topicPartitions[0], topicName: 'orders' }];
  const member = { rackId: null, clientId: 'c', clientHost: '/h', subscribedTopicNames: ['orders'] };
  const progress = { memberEpoch: 3, previousMemberEpoch: 2, state: 0, assignedPartitions: topicPartitions };
  const kept = {
    initializingTopics: topics,
    initializedTopics: topics,
    deletingTopics: [{ topicId: ordersId, topicName: 'orders' }],
  };
  const epoch = { assignmentEpoch: 3, assignmentTimestamp: now.wallMs };
  const rows: readonly (readonly [type: number, key: MessageSchema, value: MessageSchema, body: unknown])[] = [
    [10, shareGroupMemberMetadataKey, shareGroupMemberMetadataValue, member],
    [11, shareGroupMetadataKey, shareGroupMetadataValue, { epoch: 3, metadataHash: 5 }],
    [12, shareGroupTargetAssignmentMetadataKey, shareGroupTargetAssignmentMetadataValue, epoch],
    [13, shareGroupTargetAssignmentMemberKey, shareGroupTargetAssignmentMemberValue, { topicPartitions }],
    [14, shareGroupCurrentMemberAssignmentKey, shareGroupCurrentMemberAssignmentValue, progress],
    [15, shareGroupStatePartitionMetadataKey, shareGroupStatePartitionMetadataValue, kept],
  ];
  return rows.map(([type, key, value, body]) => ({
    key: keyOf(type, key, [11, 12, 15].includes(type) ? ofGroup : ofMember),
    value: valueOf(0, value, body),
  }));
}

function seeds(_prng: Prng): Uint8Array[] {
  const parts = records().map(({ key, value }) => [key, value ?? new Uint8Array(0)]);
  return [...parts, parts.flat()].map((list) => lengthPrefixed.join(list));
}

/** Locates the fields of a key or value, whose first two bytes are its type or version. */
function fieldsOf(part: Uint8Array): Field[] {
  if (part.length < 2) return [];
  const first = Buffer.from(part).readInt16BE(0);
  const head: Field = { start: 0, end: 2, form: 'fixed', contentBytes: -1, bias: 0 };
  const candidates = [
    kafkaFields(groupMetadataValue, Math.min(Math.max(first, 0), 3), { bytes: part, start: 2 }),
    kafkaFields(offsetCommitValue, Math.min(Math.max(first, 0), 4), { bytes: part, start: 2 }),
    kafkaFields(first === 2 ? groupMetadataKey : offsetCommitKey, 0, { bytes: part, start: 2 }),
  ];
  // Choose the schema that consumes the part exactly.
  const exact = candidates.find((fields) => {
    const last = fields.at(-1);
    return last !== undefined && last.end + Math.max(0, last.contentBytes) === part.length;
  });
  return [head, ...(exact ?? candidates[0] ?? [])];
}

export const coordinatorTargets: readonly Target[] = [
  {
    name: 'coordinator-records',
    what: 'records of __consumer_offsets, loaded by a coordinator that then lives on',
    seeds,
    run: load,
    mutate: partsMutator({ ...lengthPrefixed, fieldsOf }),
    dictionary: ['member-1', 'member-2', 'consumer', 'range', 'orders', '__proto__'],
    maxInputBytes: 4_096,
    cost: 3,
  },
];
