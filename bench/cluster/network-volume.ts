/**
 * Gives each broker a modelled network volume, which delays, limits and counts its fsyncs. Bandwidth and background write-back
 * are not modelled.
 */
import { buildMisbehaviour, misbehave, struckOf, underMisbehaviour } from '../../test/faults/preload/misbehave.ts';
import type { LaunchCommand } from './broker-process.ts';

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
  // The volume is the node's whole directory, so that it includes the fsyncs of the data directory itself.
  const disk = { dataDir: nodeDirectory };
  const { env } = underMisbehaviour(buildMisbehaviour(nodeDirectory), disk, { ...command, env: command.environment ?? {} });
  misbehave(disk, [{ call: 'sync', delayMs: [volume.syncMs, volume.syncMs], maxPerSecond: volume.syncsPerSecond }]);
  return { ...command, environment: env };
}

/** The number of fsyncs that a node has started, in all its runs. */
export function syncCountOf(nodeDirectory: string): number {
  return struckOf({ dataDir: nodeDirectory });
}
