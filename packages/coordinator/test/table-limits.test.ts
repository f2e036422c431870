/** Tests the limits on groups and transactional ids: new ones are rejected, and existing ones keep working. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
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
  assert.equal(world.init('one-more').answer?.error, 'POLICY_VIOLATION');
  assert.equal(world.add('id-0', identity), 'NONE');
  assert.equal(world.end('id-0', identity, { isCommit: true }).answer?.error, 'NONE');
});
