/** Finds the job queues that keep unfinished jobs past their retention. */
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { askBrokers } from './broker-fan-out.ts';

/** Leaves out the partitions of brokers that do not respond, or that run Apache Kafka. */
export async function listOverdueQueues(cluster: Cluster): Promise<string[]> {
  const ask = async (nodeId: number): Promise<readonly string[]> => {
    const isSupported = (await cluster.connectionTo(nodeId)).versionFor(apis.listOverdueQueues) !== undefined;
    return isSupported ? (await cluster.callNode(nodeId, apis.listOverdueQueues, {})).queues : [];
  };
  const byBroker = await askBrokers(cluster, [...cluster.brokers.keys()], { ask, what: 'queues', onSilent: () => undefined });
  return [...new Set([...byBroker.values()].flat())].sort();
}

export function overdueQueueWarning(queue: string): string {
  return `queue ${queue} keeps unfinished jobs past its retention, so its topic grows; run or remove the oldest jobs`;
}
