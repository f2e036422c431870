/**
 * Lists all workloads in execution order, starting with those that use the shared warm cluster.
 */
import type { RowId, Workload } from '../run/workload.ts';
import { consolePages } from './console.ts';
import { lanes } from './lanes.ts';
import { loadSweep } from './load-sweep.ts';
import { produce1Kib } from './p01-p02-produce-1kib.ts';
import { produce100B } from './p03-produce-100b.ts';
import { singleRecords } from './p04-single-records.ts';
import { smallBatches } from './p04-small-batches.ts';
import { consume1Kib, consumeAfterRestart } from './p05-consume.ts';
import { acks1Followers } from './p06-acks1-followers.ts';
import { acks1Latency } from './p06-acks1-latency.ts';
import { latency } from './p06-latency.ts';
import { manyPartitions, manyPartitionsOnOneBroker } from './p07-many-partitions.ts';
import { startUp } from './p08-start.ts';
import { crashRestart } from './p09-crash-restart.ts';
import { failover } from './p10-failover.ts';
import { memory } from './p11-memory.ts';
import { groups } from './p12-groups.ts';
import { growth } from './p13-growth.ts';
import { moves, movesWithPriority } from './p14-moves.ts';
import { transactions } from './p15-transactions.ts';
import { encrypted } from './p16-encrypted.ts';
import { smallAppends } from './p17-small-appends.ts';
import { largeGroup } from './p18-large-group.ts';
import { shareGroup } from './p19-share-group.ts';
import { tailReaders } from './p20-tail-readers.ts';
import { manyTopics } from './p21-many-topics.ts';
import { idle } from './p22-idle.ts';
import { compressedJson } from './p23-compressed.ts';
import { cheapClient } from './p24-cheap-client.ts';
import { networkVolumes } from './p25-network-volumes.ts';
import { cleanup } from './p26-cleanup.ts';
import { shapes } from './p26-shapes.ts';
import { defaultSizes, largeClusters } from './p27-large-cluster.ts';
import { severalBrokers } from './several-brokers.ts';

export const works: readonly Workload[] = [
  produce1Kib,
  produce100B,
  compressedJson,
  ...cheapClient,
  smallBatches,
  singleRecords,
  latency,
  acks1Latency,
  ...acks1Followers,
  groups,
  ...transactions,
  loadSweep,
  consume1Kib,
  tailReaders,
  consumeAfterRestart,
  encrypted,
  startUp,
  memory,
  manyPartitions,
  manyPartitionsOnOneBroker,
  smallAppends,
  ...networkVolumes,
  ...shapes,
  ...cleanup,
  largeGroup,
  shareGroup,
  manyTopics,
  ...largeClusters(defaultSizes),
  idle,
  crashRestart,
  failover,
  growth,
  moves,
  movesWithPriority,
  severalBrokers,
  lanes,
  consolePages,
];

export const rowIds: readonly RowId[] = [
  'P1',
  'P2',
  'P3',
  'P4',
  'P5',
  'P6',
  'P7',
  'P8',
  'P9',
  'P10',
  'P11',
  'P12',
  'P13',
  'P14',
  'P15',
  'P16',
  'P17',
  'P18',
  'P19',
  'P20',
  'P21',
  'P22',
  'P23',
  'P24',
  'P25',
  'P26',
  'P27',
  'load',
  'cores',
  'console',
];

/** Returns the workloads that match a row id or a workload name. The result is empty for an unknown argument. */
export function worksFor(selector: string): Workload[] {
  const row = rowIds.find((id) => id.toLowerCase() === selector.toLowerCase());
  return works.filter((work) => work.name === selector || (row !== undefined && work.rows.includes(row)));
}
