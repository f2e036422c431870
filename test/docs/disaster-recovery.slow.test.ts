/**
 * Follows docs/operate/disaster-recovery.md with three broker processes. Two are killed: one loses its disk, and one returns
 * later with its old metadata.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import { expectExit, Machines, type Finished } from './machines.ts';

test('the commands of the page recover a cluster that has lost two of its three voters', async (t) => {
  const machines = new Machines('docs/operate/disaster-recovery.md', await freePorts(6));
  t.after(() => machines.close());
  const recover = 'jackdaw server recover-quorum -c server.properties';
  const rejoin = 'jackdaw server rejoin -c server.properties';
  const yes = { extra: ['--yes'] };

  for (const id of [1, 2, 3]) void machines.start(id);
  await machines.until('jackdaw cluster ping', /3 running/);
  await machines.until('jackdaw topic create orders --partitions 1 --replication-factor 3');
  expectExit(await machines.run(1, 'jackdaw produce orders', { input: 'one\ntwo\n' }), 0, /^/);
  await machines.kill(2, 3);
  expectExit(await machines.run(1, recover, yes), 1, /DIRECTORY_IN_USE[^]*stop this node first/);
  await machines.kill(1);

  expectExit(await machines.run(1, `${recover} --dry-run`), 0, /Voters:? +1, 2, 3[^]*What may be lost[^]*nothing was changed/);
  expectExit(await machines.run(1, recover), 2, /add --yes to confirm/);
  expectExit(await machines.run(1, recover, yes), 0, /the quorum is recovered/);
  void machines.start(1);
  await machines.until('jackdaw quorum status', /Leader:? +1/);

  // The former majority returns. Both stop, and stay stopped even when the recovered node is out of reach.
  const returning = (): Promise<Finished[]> => Promise.all([machines.start(2), machines.start(3)]);
  for (const finished of await returning()) expectExit(finished, 1, /QUORUM_RECOVERED[^]*server rejoin/);
  await machines.kill(1);
  for (const finished of await returning()) expectExit(finished, 1, /QUORUM_RECOVERED/);

  expectExit(await machines.run(2, rejoin, yes), 0, /node 2 can start/);
  machines.wipe(3);
  for (const id of [1, 2, 3]) void machines.start(id);
  await machines.until('jackdaw cluster ping', /3 running/);
  await machines.until('jackdaw quorum add 2');
  await machines.until('jackdaw quorum add 3', /the voters are 1, 2, 3/);
  await machines.until('jackdaw cluster health --exit-code');
  await machines.until('jackdaw topic config set orders unclean.leader.election.enable=true');
  await machines.until('jackdaw topic config unset orders unclean.leader.election.enable');
  expectExit(await machines.run(1, 'jackdaw produce orders', { input: 'three\n' }), 0, /^/);
  assert.equal(await machines.until('jackdaw consume orders --from-beginning -n 3'), 'one\ntwo\nthree\n');
  assert.deepEqual(machines.followed, machines.documented);
});
