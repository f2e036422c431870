/** An operator's requests to a simulated cluster. */
import assert from 'node:assert/strict';
import { nodeCodecs } from '@jackdaw/broker';
import { addVoter, describeQuorum, removeVoter, type Cluster } from '@jackdaw/client';
import type { SimCluster } from '../../src/cluster/sim-cluster.ts';
import { SimClient } from '../../src/node/sim-client.ts';
import { rpcPort } from '../../src/node/sim-node.ts';
import type { Simulation } from './world.ts';

export function clientOf(cluster: SimCluster, name: string): SimClient {
  const { world, bootstrap } = cluster;
  return new SimClient({ name, world, seed: 5, bootstrap, settings: { codecs: nodeCodecs } });
}

/** Runs one admin operation to completion and asserts that it succeeds. */
export function operate({ cluster, until }: Simulation, what: string, work: (connection: Cluster) => Promise<unknown>): void {
  const client = clientOf(cluster, what);
  let outcome: unknown = null;
  client.spawn(
    async () => {
      await work(await client.connect());
      outcome = 'done';
    },
    (error) => void (outcome = error),
  );
  until(what, () => outcome !== null);
  assert.equal(outcome, 'done', what);
}

/** Makes the same requests as `jackdaw quorum add`. */
export function addVoterById(simulation: Simulation, nodeId: number): void {
  operate(simulation, `add voter ${nodeId}`, async (connection) => {
    const { observers } = await describeQuorum(connection);
    const { directoryId } = observers.find(({ replicaId }) => replicaId === nodeId) ?? assert.fail('not an observer');
    const listeners = [{ name: 'CONTROLLER', host: `node${nodeId}`, port: rpcPort }];
    await addVoter(connection, { nodeId, directoryId, listeners });
  });
}

/** Makes the same requests as `jackdaw quorum remove`. */
export function removeVoterById(simulation: Simulation, nodeId: number): void {
  operate(simulation, `remove voter ${nodeId}`, async (connection) => {
    const { voters } = await describeQuorum(connection);
    const { directoryId } = voters.find(({ replicaId }) => replicaId === nodeId) ?? assert.fail('not a voter');
    await removeVoter(connection, { nodeId, directoryId });
  });
}
