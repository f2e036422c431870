/**
 * A fault row that replaces one broker per cycle, including voters, while other brokers are killed. After as many cycles as
 * there are brokers, none of the original ones is left.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '@jackdaw/base';
import {
  addVoter,
  alterReassignments,
  apis,
  describeQuorum,
  listReassignments,
  removeVoter,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import type { FaultRun } from '../fault-run.ts';
import type { FaultRow, ActiveFaultHandle } from '../row.ts';
import { anyBroker, controllerNow, leaderNow } from './victims.ts';

const maxBeforeKillMs = 300;
const maxDownMs = 1_000;
const changeTimeoutMs = 60_000;

export const replacementRows: readonly FaultRow[] = [
  {
    name: 'replace-brokers',
    family: 'process',
    fault: 'a broker joins, becomes a voter and takes the place of another one, which leaves; a broker is killed meanwhile',
    expected: 'nothing acknowledged is lost, moved, changed, repeated or reordered; the cluster ends up with other brokers',
    statements: ['A24', 'E8', 'A14', 'A19', 'A20', 'A21', 'F13'],
    cycles: 6,
    sides: ['jackdaw'],
    limits: [{ figure: 'gapMs', of: 'p50', atMost: 2_000 }],
    // Disable the balancer, which would start reassignments that conflict with this row's.
    prepare: () => ({ cluster: { settings: ['jackdaw.balance.mode=off'] }, inject }),
  },
];

async function inject(run: FaultRun, prng: Prng): Promise<ActiveFaultHandle> {
  const { cluster } = run;
  const [leaving = 0] = cluster.nodeIds;
  const coming = await cluster.join();
  await changeVoters(run, coming, 'add');
  await moveAll(run, leaving, coming);
  await sleep(prng.between(0, maxBeforeKillMs));
  const victim = await pick(run, prng);
  await cluster.kill(victim);
  const heal = async (): Promise<void> => {
    await sleep(prng.between(0, maxDownMs));
    cluster.start(victim);
    await retryUntil('every partition has moved', () => hasMoved(run, leaving), { timeoutMs: changeTimeoutMs });
    await changeVoters(run, leaving, 'remove');
    await cluster.leave(leaving);
    await (await cluster.client()).callAny(apis.unregisterBroker, { brokerId: leaving });
  };
  return { text: `broker ${coming} replaces ${leaving}, broker ${victim} killed`, victims: [victim], heal };
}

async function pick(run: FaultRun, prng: Prng): Promise<number> {
  const kind = prng.below(3);
  if (kind === 0) return leaderNow(run, prng);
  return kind === 1 ? controllerNow(run) : anyBroker(run, prng);
}

/** Adds or removes a voter. Retries until the quorum shows the change, because a controller failure can lose the response. */
async function changeVoters({ cluster }: FaultRun, nodeId: number, change: 'add' | 'remove'): Promise<void> {
  const check = async (): Promise<true | undefined> => {
    const client = await cluster.client();
    const { voters, observers, nodes } = await describeQuorum(client);
    const voter = voters.find(({ replicaId }) => replicaId === nodeId);
    if ((voter !== undefined) === (change === 'add')) return true;
    if (voter !== undefined) await removeVoter(client, { nodeId, directoryId: voter.directoryId });
    const observer = observers.find(({ replicaId }) => replicaId === nodeId);
    const listeners = nodes.find((node) => node.nodeId === nodeId)?.listeners ?? [];
    if (observer !== undefined) await addVoter(client, { nodeId, directoryId: observer.directoryId, listeners });
    return undefined;
  };
  await retryUntil(`${change} voter ${nodeId}`, check, { timeoutMs: changeTimeoutMs });
}

/** Reassigns all replicas from one broker to another. */
async function moveAll({ cluster }: FaultRun, from: number, to: number): Promise<void> {
  const check = async (): Promise<true | undefined> => {
    const client = await cluster.client();
    // A partition whose reassignment has started already lists both brokers.
    const left = (await replicasOf(client, from)).filter(({ replicas }) => !replicas.includes(to));
    const reassignments = left.map(({ topic, partition, replicas }) => ({
      topic,
      partition,
      replicas: replicas.map((id) => (id === from ? to : id)),
    }));
    const outcomes = await alterReassignments(client, reassignments);
    return outcomes.every(({ error }) => error === undefined) ? true : undefined;
  };
  await retryUntil('the moves are begun', check, { timeoutMs: changeTimeoutMs });
}

async function hasMoved({ cluster }: FaultRun, from: number): Promise<true | undefined> {
  const client = await cluster.client();
  if ((await listReassignments(client)).length > 0) return undefined;
  return (await replicasOf(client, from)).length === 0 ? true : undefined;
}

async function replicasOf(client: Cluster, nodeId: number) {
  const { topics } = await client.fetchMetadata(null);
  return topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ replicas }) => replicas.includes(nodeId))
      .map(({ partition, replicas }) => ({ topic: name, partition, replicas: [...replicas] })),
  );
}
