/** Gives each broker a modelled network volume, which delays, limits and counts its fsyncs (network-volume.c). */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileLibrary } from '../../test/faults/preload/compile.ts';
import type { LaunchCommand } from './broker-process.ts';

const source = fileURLToPath(new URL('../../../bench/cluster/network-volume.c', import.meta.url));
const tallyFile = 'fsyncs';

export interface NetworkVolume {
  readonly syncMs: number;
  readonly syncsPerSecond: number;
}

export const volumes = {
  small: { syncMs: 4, syncsPerSecond: 250 },
  fast: { syncMs: 2, syncsPerSecond: 1_500 },
} satisfies Record<string, NetworkVolume>;

export function onVolume(command: LaunchCommand, volume: NetworkVolume | undefined, nodeDirectory: string): LaunchCommand {
  if (volume === undefined) return command;
  const environment = {
    ...command.environment,
    LD_PRELOAD: compileLibrary(source, nodeDirectory),
    // I/O through io_uring would bypass the library.
    UV_USE_IO_URING: '0',
    VOLUME_SYNC_US: String(volume.syncMs * 1_000),
    VOLUME_SYNCS_PER_S: String(volume.syncsPerSecond),
    VOLUME_TALLY: join(nodeDirectory, tallyFile),
  };
  return { ...command, environment };
}

/** The number of fsyncs that a node has started, in all its runs. */
export function syncCountOf(nodeDirectory: string): number {
  return statSync(join(nodeDirectory, tallyFile)).size;
}
