/** Reads how close the brokers are to their limits. */
import { formatAmount, type LimitUnit } from '@jackdaw/base';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, UnsupportedError } from '../errors.ts';
import { askBrokers } from './broker-fan-out.ts';

export interface BrokerLimit {
  readonly brokerId: number;
  /** The broker config that changes the limit. */
  readonly key: string;
  readonly description: string;
  readonly unit: string;
  readonly used: number;
  readonly limit: number;
  /** A sentence that names the clients that use the most, or empty if the broker does not know them. */
  readonly cause: string;
}

/** A limit counts as nearly reached from this fraction on. */
const warningShare = 0.8;

/** Returns the limits that are nearly reached, or null if there are none but a broker could not be asked. */
export async function findNearLimits(cluster: Cluster, brokerIds: readonly number[]): Promise<BrokerLimit[] | null> {
  const ask = async (brokerId: number): Promise<BrokerLimit[]> => {
    try {
      const { errorCode, limits } = await cluster.callNode(brokerId, apis.describeLimits, {});
      expectSuccess(errorCode);
      return limits.filter(({ used, limit }) => used > 0 && used >= warningShare * limit).map((one) => ({ brokerId, ...one }));
    } catch (error) {
      // Apache Kafka reports no limits.
      if (error instanceof UnsupportedError) return [];
      throw error;
    }
  };
  const silent: number[] = [];
  const onSilent = (brokerId: number): void => void silent.push(brokerId);
  const found = [...(await askBrokers(cluster, brokerIds, { ask, what: 'describe the limits', onSilent })).values()].flat();
  return found.length === 0 && silent.length > 0 ? null : found;
}

export function nearLimitWarning({ brokerId, key, description, unit, used, limit, cause }: BrokerLimit): string {
  const [usedText, limitText] = [used, limit].map((amount) => formatAmount(amount, unit as LimitUnit));
  const warning = `broker ${brokerId}, ${description}: ${usedText} of ${limitText}. Raise ${key} to allow more`;
  return cause === '' ? warning : `${warning}. ${cause}`;
}
