/**
 * `jackdaw broker disks [ID]`: lists the log directories of one or all brokers, with size, free space, partition count and
 * state.
 */
import { describeCluster, storageFanOut, type Cluster, type LogDirDescription } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { CommandError } from '../../failure.ts';
import { formatBytes, parseInteger } from '../../input/quantities.ts';
import { brokersText } from '../../moves/obstacles.ts';
import type { Tone } from '../../output/style.ts';
import { SilentBrokers } from '../../silent-brokers.ts';

interface Disk {
  readonly broker: number;
  readonly path: string;
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** The total size of the replicas in this directory. */
  readonly usedBytes: number;
  readonly partitions: number;
  /** The number of future replicas being moved here from another of the broker's directories. */
  readonly arriving: number;
  readonly state: 'online' | 'cordoned' | 'failed' | 'unknown';
}

const tones: Readonly<Record<Disk['state'], Tone>> = { online: 'good', cordoned: 'warn', failed: 'bad', unknown: 'bad' };

export const command = defineCommand({
  build: (yargs) => yargs.positional('id', { type: 'string', describe: "The broker's node.id; default all brokers" }),
  run: async (args, context) => {
    const cluster = await context.connect();
    const ids = await brokerIds(cluster, args.id === undefined ? null : parseInteger(args.id, 'id', { min: 0 }));
    const silent = new SilentBrokers();
    const storage = await storageFanOut(cluster).ask(ids, silent.onSilent);
    if (storage.size === 0) throw new CommandError('BROKER_NOT_AVAILABLE', `${brokersText(ids)}: no response`);
    const disks = [...storage].flatMap(([id, { directories }]) => disksOf(id, directories));
    await context.out.listing({
      rows: disks,
      columns: [
        { header: 'BROKER', align: 'right', value: (disk) => disk.broker },
        { header: 'LOG DIR', value: (disk) => disk.path },
        { header: 'SIZE', align: 'right', value: (disk) => bytes(disk.totalBytes) },
        { header: 'FREE', align: 'right', value: (disk) => bytes(disk.freeBytes) },
        { header: 'DATA', align: 'right', value: (disk) => bytes(disk.usedBytes) },
        { header: 'PARTITIONS', align: 'right', value: (disk) => disk.partitions },
        { header: 'ARRIVING', align: 'right', value: (disk) => (disk.arriving === 0 ? '' : disk.arriving) },
        { header: 'STATE', value: (disk) => disk.state, tone: (disk) => tones[disk.state] },
      ],
      name: (disk) => `${disk.broker}:${disk.path}`,
    });
    return silent.report(context.out, 'their log directories');
  },
});

function bytes(count: number): string {
  return count < 0 ? '-' : formatBytes(count);
}

async function brokerIds(cluster: Cluster, requestedId: number | null): Promise<number[]> {
  const { brokers } = await describeCluster(cluster);
  const known = brokers.map(({ nodeId }) => nodeId);
  if (requestedId === null) return brokers.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId);
  if (known.includes(requestedId)) return [requestedId];
  throw new CommandError('BROKER_NOT_AVAILABLE', `broker ${requestedId} does not exist`, {
    hint: `the brokers are ${known.join(', ')}`,
  });
}

function disksOf(broker: number, directories: readonly LogDirDescription[]): Disk[] {
  return directories.map((dir) => {
    const here = dir.partitions.filter(({ isFuture }) => !isFuture);
    return {
      broker,
      path: dir.path,
      totalBytes: dir.totalBytes,
      freeBytes: dir.usableBytes,
      usedBytes: dir.partitions.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      partitions: here.length,
      arriving: dir.partitions.length - here.length,
      state: stateOf(dir),
    };
  });
}

function stateOf({ error, isCordoned }: LogDirDescription): Disk['state'] {
  if (error !== undefined) return error.codeName === 'KAFKA_STORAGE_ERROR' ? 'failed' : 'unknown';
  return isCordoned ? 'cordoned' : 'online';
}
