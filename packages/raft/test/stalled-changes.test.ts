/** Tests voter changes in which a node is too slow, or a message is lost at the last moment. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommand } from './script/commands.ts';
import { Environment } from './script/environment.ts';
import { parseScript } from './script/parse.ts';

/** Elects node 1, and returns a function that runs script commands and returns their output. */
function newQuorum(...nodes: string[]): (...lines: string[]) => string {
  const environment = new Environment();
  const run = (...lines: string[]): string => {
    for (const { commands } of parseScript(`${lines.join('\n')}\n----\n`)) {
      for (const command of commands) runCommand(environment, command);
    }
    return String(environment.takeOutput());
  };
  run(...nodes, 'campaign 1', 'stabilize', 'tick 1 times=2', 'stabilize', 'keep-voters', 'stabilize');
  return run;
}

test('E8: a node that never catches up with the log is not added as a voter', () => {
  const run = newQuorum('nodes voters=(1,2) observers=(3) maxMessageBytes=1 maxInflightMessages=1');
  run('tick 3 times=5', 'stabilize');
  for (let entry = 0; entry < 15; entry++) run('propose 1 backlog', 'stabilize 1 2');
  run('add 1 voter=3');
  // Node 3 fetches one entry per tick, which is as fast as the log grows.
  let output = '';
  for (let tick = 0; tick < 200; tick++) output += run('tick 1', 'propose 1 more', 'stabilize 3', 'stabilize 1 2');
  assert.match(output, /change 1 tooSlow/);
  assert.match(run('status 1'), /^1 leader .* voters 1=d1 2=d2$/m);
});

test('E8: a removed leader steps down even if its successor never gets the order to take over', () => {
  const run = newQuorum('nodes voters=(1,2)');
  run('remove 1 voter=1', 'stabilize 1', 'stabilize 2');
  assert.match(run('stabilize 1', 'status 1'), /change 1 committed[^]*^1 leader /m);
  for (let tick = 0; tick < 12; tick++) run('deliver 2 drop=(timeoutNow)', 'stabilize 2', 'tick 1', 'stabilize 1');
  assert.match(run('status 1'), /^1 observer t1 no leader/);
  run('tick 2 times=20', 'stabilize');
  assert.match(run('status 2'), /^2 leader t2 .* voters 2=d2$/m);
});
