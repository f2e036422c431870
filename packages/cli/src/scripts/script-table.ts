/**
 * The scripts by name, without `.sh`. A script's module is loaded only when it runs.
 */
import type { KafkaScript } from './script.ts';

type Load = () => Promise<{ readonly script: KafkaScript }>;

export const scripts: ReadonlyMap<string, Load> = new Map<string, Load>([
  // Scripts that run a node. `kafka-server-start` is only a launcher (installed-files.ts).
  ['kafka-server-stop', () => import('./kafka-server-stop.ts')],
  ['kafka-storage', () => import('./kafka-storage.ts')],
  ['kafka-metadata-quorum', () => import('./kafka-metadata-quorum.ts')],
  // Scripts that manage a cluster.
  ['kafka-topics', () => import('./kafka-topics.ts')],
  ['kafka-configs', () => import('./kafka-configs/script.ts')],
  ['kafka-acls', () => import('./kafka-acls/script.ts')],
  ['kafka-cluster', () => import('./kafka-cluster.ts')],
  ['kafka-broker-api-versions', () => import('./kafka-broker-api-versions.ts')],
  // Scripts for records and their consumers.
  ['kafka-console-producer', () => import('./console/kafka-console-producer.ts')],
  ['kafka-console-consumer', () => import('./console/kafka-console-consumer.ts')],
  ['kafka-consumer-groups', () => import('./groups/kafka-consumer-groups.ts')],
]);
