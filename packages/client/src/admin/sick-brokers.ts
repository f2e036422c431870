/** Admin functions for sick and sidelined brokers. Apache Kafka does not support them. */
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';

/** For a query that a broker holds while it has no controller. The signal ends the retries. */
export interface ControllerQueryOptions {
  readonly lane?: string;
  readonly signal?: AbortSignal;
}

export interface BrokerFault {
  /** `disk`, `link`, `silent`, `slow`, `catching-up` or `operator`. A newer release may add more. */
  readonly reason: string;
  /** A clause that names the disk or link, such as "fsyncs in /data take 300 ms". Empty if the user may not see it. */
  readonly detail: string;
  /** Milliseconds since the epoch. */
  readonly sinceMs: number;
}

/** The optional fields are known only to the controller. */
export interface SickBroker extends BrokerFault {
  readonly brokerId: number;
  readonly isSidelined: boolean;
  /** Why the controller has not sidelined the broker. */
  readonly obstacle?: string | null;
  /** The number of partitions whose ISR cannot spare the broker, and the names of the first few. */
  readonly keptPartitionCount?: number;
  readonly keptPartitions?: readonly string[];
  /** The rest of the probation, or null if none is running. */
  readonly readmitInMs?: number | null;
}

/** Lists the brokers that are sidelined, or that the controller has found to hold up writes. */
export function describeSickBrokers(cluster: Cluster, options: ControllerQueryOptions = {}): Promise<SickBroker[]> {
  return cluster.retrying(
    async () => {
      const { errorCode, errorMessage, brokers } = await cluster.callAny(apis.describeSickBrokers, {}, options);
      expectSuccess(errorCode, errorMessage);
      return brokers.map((broker) => ({ ...broker, readmitInMs: broker.readmitInMs < 0 ? null : broker.readmitInMs }));
    },
    { ...options, what: 'describe the sick brokers' },
  );
}

/** Sidelines a broker until it is readmitted. Returns false if an operator had already sidelined it. */
export function sidelineBroker(cluster: Cluster, brokerId: number): Promise<boolean> {
  return setSidelined(cluster, brokerId, true);
}

/** Readmits a broker, whatever it was sidelined for. Returns false if it was not sidelined. */
export function readmitBroker(cluster: Cluster, brokerId: number): Promise<boolean> {
  return setSidelined(cluster, brokerId, false);
}

function setSidelined(cluster: Cluster, brokerId: number, isSidelined: boolean): Promise<boolean> {
  return cluster.retrying(
    async () => {
      const { errorCode, errorMessage, isChanged } = await cluster.callAny(apis.sidelineBroker, { brokerId, isSidelined });
      expectSuccess(errorCode, errorMessage);
      return isChanged;
    },
    { what: `${isSidelined ? 'sideline' : 'readmit'} broker ${brokerId}` },
  );
}
