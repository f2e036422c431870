/** Tests the limits on groups, their conversion and transactional ids: more is rejected, and what exists keeps working. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { ClassicConsumer } from './script/classic-consumer.ts';
import { groupCommands } from './script/group-commands.ts';
import { offsetCommands } from './script/offset-commands.ts';
import { parseCommand } from './script/parse.ts';
import { worldCommands } from './script/world-commands.ts';
import { World } from './script/world.ts';
import { identityOf, TransactionWorld } from './transactions/world.ts';

test('F3: a new group beyond the limit is rejected, and existing groups keep working', () => {
  const world = new World();
  world.config = { ...world.config, maxGroups: 10 };
  const run = (line: string): string => {
    world.output = [];
    const command = parseCommand(line);
    for (const commands of [worldCommands, groupCommands, offsetCommands]) commands.get(command.verb)?.(world, command);
    return world.output.join('\n');
  };
  run('topics orders:1');
  for (let i = 0; i < 10; i++) assert.match(run(`commit - group=g${i} orders-0=1`), /orders-0 ok/);
  assert.match(run('commit - group=another orders-0=1'), /POLICY_VIOLATION/);
  assert.match(run('join b group=one-more version=3'), /POLICY_VIOLATION/);
  assert.match(run('commit - group=g1 orders-0=2'), /orders-0 ok/);
  assert.equal(world.shard.counts().groups, 10);
});

test('F3: a new transactional id beyond the limit is rejected, and existing ids keep working', () => {
  const world = new TransactionWorld({ maxTransactionalIds: 10 });
  const [identity] = Array.from({ length: 10 }, (_, i) => identityOf(world.init(`id-${i}`)));
  assert.ok(identity !== undefined);
  assert.equal(world.init('one-more').response?.error, 'POLICY_VIOLATION');
  assert.equal(world.add('id-0', identity), 'NONE');
  assert.equal(world.end('id-0', identity, { isCommit: true }).response?.error, 'NONE');
});

test('a classic group with more than 100,000 subscribed topic names is not converted to a consumer group', () => {
  const convert = (topicsPerMember: number): string => {
    const world = new World();
    world.config = { ...world.config, initialRebalanceDelayMs: 0 };
    const names = Array.from({ length: topicsPerMember }, (_, i) => `t${i}`);
    const consumers = [new ClassicConsumer('a', names), new ClassicConsumer('b', names)];
    while (consumers.some(({ phase }) => phase !== 'stable')) for (const consumer of consumers) consumer.step(world, 'g');
    const request = {
      groupId: 'g',
      memberId: 'new',
      memberEpoch: 0,
      instanceId: null,
      rackId: null,
      rebalanceTimeoutMs: 10_000,
      subscribedTopicNames: ['t0'],
      subscribedTopicRegex: null,
      serverAssignor: null,
      topicPartitions: [],
    };
    let outcome = 'no response';
    world.shard.consumerGroupHeartbeat(request, world.context('new', 1), ({ errorCode, errorMessage }) => {
      outcome = errorCode === ErrorCode.NONE ? 'converted' : `${errorMessage}`;
    });
    return outcome;
  };
  assert.equal(convert(50_000), 'converted');
  assert.match(convert(50_001), /100002 topic names, but at most 100000 can be converted; stop its classic members first/);
});
