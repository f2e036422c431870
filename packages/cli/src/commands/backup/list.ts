/** `jackdaw backup list`: lists the newest restore points of each backup in a store. It needs neither a cluster nor the key. */
import type { BackupFolder, PointHeader } from '@jackdaw/broker';
import { configOptions, storeOptions, withSource } from '../../backup/backup-source.ts';
import { parseAt } from '../../backup/point-time.ts';
import { fromBroker } from '../../broker-package.ts';
import { defineCommand } from '../../command.ts';
import { integer } from '../../input/options.ts';
import { formatBytes } from '../../input/quantities.ts';
import type { Output } from '../../output/output.ts';

interface Row extends Omit<PointHeader, 'sequence'> {
  readonly backupId: string;
  readonly point: number;
  readonly time: string;
}

const defaultLimit = 10;

export const command = defineCommand({
  build: (yargs) =>
    storeOptions(configOptions(yargs)).option('limit', {
      ...integer('limit', `The number of points to list for each backup. The default is ${defaultLimit}`, {
        min: 1,
        max: 100_000,
      }),
      alias: 'n',
    }),
  run: (args, context) => {
    const { out } = context;
    const atMs = parseAt(args.at, { warn: (message) => out.warn(message) });
    return withSource(args, context, async ({ platform, store }) => {
      const folders = await (await fromBroker('findBackups'))(store, platform, args.backup ?? null);
      const rows: Row[] = [];
      const notes: string[] = [];
      for (const folder of folders) {
        const listed = await rowsOf(folder, { atMs, limit: args.limit ?? defaultLimit }, out);
        const oldest = await folder.firstPointFrom(0);
        for (const row of listed) rows.push(row);
        if (oldest === null) notes.push(`backup ${folder.backupId} has no restore point`);
        else if (oldest.sequence !== listed[0]?.point) {
          notes.push(
            `backup ${folder.backupId} starts with point ${oldest.sequence}, at ${new Date(oldest.timeMs).toISOString()}`,
          );
        }
      }
      await out.listing({
        rows,
        name: ({ point }) => String(point),
        whenEmpty: 'no restore points',
        columns: [
          { header: 'BACKUP', value: ({ backupId }) => backupId },
          { header: 'POINT', value: ({ point }) => point, align: 'right' },
          { header: 'TIME', value: ({ time }) => time },
          { header: 'TOPICS', value: ({ topics }) => topics, align: 'right' },
          { header: 'PARTITIONS', value: ({ partitions }) => partitions, align: 'right' },
          { header: 'SIZE', value: ({ sizeBytes }) => formatBytes(sizeBytes), align: 'right' },
          { header: 'CLUSTER', value: ({ clusterId }) => clusterId },
          { header: 'KEY', value: ({ keyId }) => keyId, wide: true },
        ],
      });
      for (const note of notes) out.note(note);
    });
  },
});

async function rowsOf(folder: BackupFolder, { atMs, limit }: { atMs: number; limit: number }, out: Output): Promise<Row[]> {
  const { backupId } = folder;
  const last = atMs === Infinity ? await folder.newestPoint() : await folder.pointAt(atMs);
  const BackupError = await fromBroker('BackupError');
  const rows: Row[] = [];
  if (last === null) return rows;
  for await (const listed of folder.points(Math.max(0, last.sequence - limit + 1))) {
    if (listed.sequence > last.sequence) break;
    const header = await folder.readHeader(listed.sequence).catch((error: unknown) => {
      if (!(error instanceof BackupError)) throw error;
      out.warn(`backup ${backupId}: ${error.message}`);
      return null;
    });
    if (header === null) continue;
    const { sequence: point, ...rest } = header;
    rows.push({ backupId, point, time: new Date(header.timeMs).toISOString(), ...rest });
  }
  return rows;
}
