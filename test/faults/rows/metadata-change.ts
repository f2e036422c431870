/**
 * Makes a harmless topic config change, which forces every quorum node to write to disk.
 */
import { alterConfigs } from '@jackdaw/client';
import type { FaultRun } from '../fault-run.ts';

const minRetentionMs = 10_000_000_000;
let changes = 0;

export async function changeMetadata({ cluster, topic }: FaultRun): Promise<void> {
  const change = { key: 'retention.ms', operation: 'set' as const, value: String(minRetentionMs + changes++) };
  const { error } = await alterConfigs(await cluster.client(), { type: 'topic', name: topic }, [change]);
  if (error !== undefined) throw error;
}
