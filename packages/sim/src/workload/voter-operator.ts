/**
 * An operator who adds and removes voters of the metadata quorum, one at a time (E8).
 *
 * A static voter set is first upgraded to `kraft.version` 1. No individual change has to succeed: the quorum rejects one that
 * would lose its majority, and a new voter may fail before it catches up. checks/raft-identities.ts verifies each entry.
 */
import { addVoter, describeQuorum, KafkaError, removeVoter, updateFeatures, type Cluster } from '@jackdaw/client';
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { SimClient } from '../node/sim-client.ts';
import { rpcPort } from '../node/sim-node.ts';
import { pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';

const meanPauseMs = 300;
const fewestVoters = 1;

export function startVoterOperator(context: WorkloadContext): void {
  if (context.plan.workload.changesVoters !== true) return;
  const client = context.newClient('voter-operator', singleAttempt);
  context.run(client, 'change voters', async () => {
    const cluster = await context.connect(client);
    while (!context.isDraining) {
      try {
        await act(context, client, cluster);
      } catch (error) {
        // The quorum returns INVALID_REQUEST for a change that would leave it without a majority.
        const isRejection = error instanceof KafkaError && error.code === ErrorCode.INVALID_REQUEST;
        if (!isRejection) context.recordError(client.name, error, 'change voters');
      }
      await client.sleep(pauseOf(client.prng, meanPauseMs));
    }
    await cluster.close();
  });
}

async function act({ plan, cluster: simulated }: WorkloadContext, { prng, name }: SimClient, cluster: Cluster): Promise<void> {
  const isInLog = (simulated.image?.features.get('kraft.version') ?? 0) > 0;
  if (!isInLog) return updateFeatures(cluster, [{ name: 'kraft.version', level: 1 }]);
  const { voters, observers } = await describeQuorum(cluster);
  const controllers = plan.nodes.filter(({ roles }) => roles !== 'broker').map(({ id }) => id);
  const candidates = observers.filter(({ replicaId }) => controllers.includes(replicaId));
  const known = voters.filter(({ directoryId }) => directoryId !== zeroUuid);
  if (voters.length > fewestVoters && known.length > 0 && (candidates.length === 0 || prng.chance(0.5))) {
    const { replicaId: nodeId, directoryId } = pick(prng, known);
    simulated.note(name, `removes voter ${nodeId}`);
    return removeVoter(cluster, { nodeId, directoryId });
  }
  if (candidates.length === 0) return;
  const { replicaId: nodeId, directoryId } = pick(prng, candidates);
  simulated.note(name, `adds voter ${nodeId}`);
  await addVoter(cluster, { nodeId, directoryId, listeners: [{ name: 'CONTROLLER', host: `node${nodeId}`, port: rpcPort }] });
}
