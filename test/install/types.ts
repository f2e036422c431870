// Type-checked against the installed package with each of TypeScript's module resolution modes (testing.sh). It is never run.
import { freePorts, startCluster, TestCluster, testDefaults, type ClusterOptions, type ReadRecord } from '@jackdaw/testing';

const options: ClusterOptions = { brokers: 3, topics: { orders: { partitions: 3 } }, config: { 'num.partitions': 3 } };

export async function use(): Promise<unknown[]> {
  const cluster: TestCluster = await startCluster(options);
  const records: ReadRecord[] = await cluster.messages('orders', { count: 1 });
  const values: (string | null)[] = await cluster.values('orders');
  const nodeId: number | undefined = cluster.broker(1).broker?.nodeId;
  const leader: number | undefined = (await (await cluster.client()).topic('orders')).partitions[0]?.leaderId;
  const user: string | undefined = cluster.login?.username;
  const ports: number[] = await freePorts(2);
  await cluster[Symbol.asyncDispose]();
  await (await TestCluster.start()).stop();
  return [records, values, nodeId, leader, user, ports, testDefaults['admin.port']];
}

/** Fails to compile if TypeScript did not find the package's types, because `keyof any` then includes every name. */
export const hasTypes: 'broker' extends keyof ClusterOptions ? false : true = true;
