/**
 * Runs an admin script against a side's first broker, and waits until the brokers have applied each change.
 */
import { alterQuotas, Cluster } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { apis } from '@jackdaw/protocol';
import type { ClusterShape, Outcome, ScriptName, ScriptSide } from '../scenario.ts';

type Normalize = (stdout: string) => string;
/** A string is split at its spaces. */
type Compare = (commandLine: string | readonly string[], normalize?: Normalize) => Promise<Outcome>;

export interface AdminTool {
  /** Compares an invocation that changes nothing. */
  readonly read: Compare;
  /** Compares an invocation, and waits until its change is visible on all brokers. */
  readonly write: Compare;
}

export const threeBrokers: ClusterShape = { brokerIds: [1, 2, 3], settings: { 'broker.rack': 'zone-a' } };

/** A loopback address that no client uses. */
const markerEntity = { ip: '127.0.0.99' };

export function adminTool(side: ScriptSide, script: ScriptName, defaultNormalize: Normalize = (stdout) => stdout): AdminTool {
  const read: Compare = (commandLine, normalize = defaultNormalize) => {
    const args = typeof commandLine === 'string' ? commandLine.split(' ') : commandLine;
    return side.compare(script, [...args, '--bootstrap-server', side.bootstrap], { normalize });
  };
  const write: Compare = async (commandLine, normalize) => {
    const outcome = await read(commandLine, normalize);
    await whenMetadataApplied(side);
    return outcome;
  };
  return { read, write };
}

export function withoutTopicIds(stdout: string): string {
  return stdout.replaceAll(/TopicId: [\w-]{22}\t/g, 'TopicId: ID\t');
}

/** Sets a quota and removes it again. Brokers apply metadata in order, so one that shows this has all earlier changes. */
async function whenMetadataApplied({ bootstrap }: ScriptSide): Promise<void> {
  const cluster = await Cluster.connect({ bootstrapServers: bootstrap });
  const request = { components: [{ entityType: 'ip', matchType: 0, match: markerEntity.ip }], strict: true };
  try {
    for (const rate of [1, null]) {
      const { error } = await alterQuotas(cluster, markerEntity, { connection_creation_rate: rate });
      if (error !== undefined) throw error;
      for (const id of cluster.brokers.keys()) {
        const isApplied = async (): Promise<boolean> =>
          (await cluster.callNode(id, apis.describeClientQuotas, request)).entries?.length === (rate === null ? 0 : 1);
        await until(`broker ${id} has the latest metadata`, isApplied, { timeoutMs: 60_000, intervalMs: 10 });
      }
    }
  } finally {
    await cluster.close();
  }
}
