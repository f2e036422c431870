/** A development cluster has no config file, so a restore into it reads the store's settings and the key from its saved state. */
import { describeCluster } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { clusterDirectory } from '../dev/find-cluster.ts';
import { readState } from '../dev/state.ts';
import { connectForRestore } from './restore-topic.ts';

/** Returns `key=value` settings. It returns none unless the command is connected to the development cluster. */
export async function devBackupSettings(directory: string | undefined, context: Context): Promise<string[]> {
  const state = readState(clusterDirectory(directory, context));
  const settings = state?.sets.filter((set) => /^jackdaw\.(store|backup\.encryption)\./.test(set)) ?? [];
  if (settings.length === 0) return [];
  const { clusterId } = await describeCluster(await connectForRestore(context));
  return clusterId === state?.clusterId ? settings : [];
}
