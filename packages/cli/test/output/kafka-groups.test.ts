/**
 * Tests that `-o kafka` matches the output of kafka-consumer-groups.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GroupView } from '../../src/group-view.ts';
import { kafkaGroupList, kafkaGroupMembers, kafkaGroupOffsets, kafkaGroupState } from '../../src/output/kafka-groups.ts';

const view: GroupView = {
  coverage: { countedPartitions: 3, omittedPartitions: 0 },
  group: {
    groupId: 'g',
    type: 'classic',
    state: 'Stable',
    groupEpoch: null,
    assignmentEpoch: null,
    protocolType: 'consumer',
    protocol: 'range',
    coordinatorId: 2,
    members: [
      {
        memberId: 'm-1',
        groupInstanceId: null,
        clientId: 'c',
        host: '/10.0.0.1',
        partitions: [{ topic: 't', partition: 0 }],
        assigned: null,
      },
    ],
  },
  coordinator: 'h:9092',
  rows: [
    {
      group: 'g',
      topic: 't',
      partition: 0,
      currentOffset: 5,
      leaderEpoch: 3,
      logStartOffset: 0,
      logEndOffset: 7,
      lag: 2,
      consumerId: 'm-1',
      host: '/10.0.0.1',
      clientId: 'c',
    },
    {
      group: 'g',
      topic: 't',
      partition: 1,
      currentOffset: null,
      leaderEpoch: null,
      logStartOffset: 0,
      logEndOffset: 7,
      lag: 7,
      consumerId: 'm-1',
      host: '/10.0.0.1',
      clientId: 'c',
    },
    {
      group: 'g',
      topic: 't',
      partition: 2,
      currentOffset: null,
      leaderEpoch: null,
      logStartOffset: 0,
      logEndOffset: 9,
      lag: 9,
      consumerId: null,
      host: null,
      clientId: null,
    },
  ],
};

test('the offsets table matches kafka-consumer-groups, with dashes for unknown values and no extra rows', () => {
  const lines = kafkaGroupOffsets(view, { isVerbose: false });
  // Kafka's widths: 15 for names, hosts and offsets, 10 for the partition; the last column is not padded.
  const row = (...cells: string[]): string => cells.map((cell, i) => (i === 8 ? cell : cell.padEnd(i === 2 ? 10 : 15))).join(' ');
  const header = ['GROUP', 'TOPIC', 'PARTITION', 'CURRENT-OFFSET', 'LOG-END-OFFSET', 'LAG', 'CONSUMER-ID', 'HOST', 'CLIENT-ID'];
  assert.deepEqual(lines.slice(1), [
    row(...header),
    row('g', 't', '0', '5', '7', '2', 'm-1', '/10.0.0.1', 'c'),
    row('g', 't', '1', '-', '7', '-', 'm-1', '/10.0.0.1', 'c'),
  ]);
  assert.match(kafkaGroupOffsets(view, { isVerbose: true })[1] as string, /PARTITION {2}LEADER-EPOCH {4}CURRENT-OFFSET/);
});

test('the members table, state table and empty-group message match kafka-consumer-groups', () => {
  assert.match(kafkaGroupMembers(view, { isVerbose: false })[2] as string, /^g {15}m-1 {13}\/10\.0\.0\.1 {7}c {15}1 /);
  assert.deepEqual(kafkaGroupState(view, { isVerbose: false }).slice(1), [
    'GROUP           COORDINATOR (ID)          ASSIGNMENT-STRATEGY  STATE                #MEMBERS',
    'g               h:9092  (2)               range                Stable               1',
  ]);
  const empty = { ...view, group: { ...view.group, state: 'Empty', members: [] } };
  assert.equal(kafkaGroupOffsets(empty, { isVerbose: false })[1], "Consumer group 'g' has no active members.");
});

test('verbose output shows epochs and target assignments for consumer protocol groups', () => {
  const [member] = view.group.members;
  assert.ok(member !== undefined);
  const targetPartitions = [2, 0].map((partition) => ({ topic: 't', partition }));
  const assigned = { memberEpoch: 4, rackId: null, subscribedTopics: ['t'], subscribedRegex: null, targetPartitions };
  const group: GroupView['group'] = {
    ...view.group,
    type: 'consumer',
    state: 'Reconciling',
    groupEpoch: 6,
    assignmentEpoch: 5,
    members: [{ ...member, assigned }],
  };
  const [, warning, , header, row] = kafkaGroupMembers({ ...view, group }, { isVerbose: true });
  assert.equal(warning, "Warning: Consumer group 'g' is rebalancing.");
  assert.match(header ?? '', /#PARTITIONS {5}CURRENT-EPOCH {3}CURRENT-ASSIGNMENT {3}TARGET-EPOCH {4}TARGET-ASSIGNMENT/);
  assert.match(row ?? '', / 1 {15}4 {15}t:0 {18}5 {15}t:0,2 /);
  assert.match(kafkaGroupState({ ...view, group }, { isVerbose: true })[2] ?? '', /Reconciling {10}6 {15}5 {25}1$/);
});

test('the group list shows states and types only on request', () => {
  const groups = [{ groupId: 'a-group-with-a-name', type: 'consumer', state: 'Stable' }];
  const listed = (hasTypes: boolean, hasStates: boolean, isOfShares = false): string[] =>
    kafkaGroupList(groups, { hasTypes, hasStates, isOfShares });
  assert.deepEqual(listed(false, false), ['a-group-with-a-name']);
  assert.deepEqual(listed(false, true), [
    'GROUP                         STATE               ',
    'a-group-with-a-name           Stable              ',
  ]);
  assert.deepEqual(listed(true, true), [
    'GROUP                         TYPE                 STATE               ',
    'a-group-with-a-name           Consumer             Stable              ',
  ]);
  assert.deepEqual(listed(true, true, true), ['GROUP               STATE', 'a-group-with-a-name Stable']);
  assert.deepEqual(listed(true, false, true), ['a-group-with-a-name']);
});
