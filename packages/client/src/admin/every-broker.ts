/** Sends a Jackdaw-specific request to every registered broker, and reports the brokers whose part is missing. */
import type { Cluster } from '../cluster.ts';
import { expectSuccess, UnsupportedError } from '../errors.ts';
import { askBrokers } from './broker-fan-out.ts';
import { describeCluster } from './cluster-info.ts';

export type OnBroker<T> = T & { readonly brokerId: number };

export interface BrokerResponses<Body> {
  readonly bodies: readonly OnBroker<Body>[];
  /** Brokers that are fenced or did not respond. */
  readonly unreachableBrokers: readonly number[];
}

/** Throws UnsupportedError with the text in `unsupported` if the cluster is Apache Kafka. */
export async function askEveryBroker<Body extends { readonly errorCode: number }>(
  cluster: Cluster,
  send: (nodeId: number) => Promise<Body>,
  { what, unsupported }: { readonly what: string; readonly unsupported: string },
): Promise<BrokerResponses<Body>> {
  const ask = async (nodeId: number): Promise<Body> => {
    try {
      const body = await send(nodeId);
      expectSuccess(body.errorCode);
      return body;
    } catch (error) {
      throw error instanceof UnsupportedError ? new UnsupportedError(unsupported, { cause: error }) : error;
    }
  };
  const unreachableBrokers: number[] = [];
  const onSilent = (nodeId: number): void => void unreachableBrokers.push(nodeId);
  // Unlike Metadata, DescribeCluster includes the fenced brokers.
  const nodeIds = (await describeCluster(cluster)).brokers.map(({ nodeId }) => nodeId);
  const responses = await askBrokers(cluster, nodeIds, { ask, what, onSilent });
  return { bodies: Array.from(responses, ([brokerId, body]) => ({ ...body, brokerId })), unreachableBrokers };
}
