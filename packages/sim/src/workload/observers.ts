/**
 * Clients that do not consume records. One polls end offsets, one sends the probe requests in prober.ts, and one commits
 * offsets for a group that no other client uses.
 */
import { listOffsets } from '@jackdaw/client';
import { commitOnce, readGroupOffsets } from './group-offsets.ts';
import { leadershipOf } from './leaders.ts';
import type { SimClient } from '../node/sim-client.ts';
import { pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';
import { probe, type ProbeTarget } from './prober.ts';

const meanPauseMs = 250;
const committerGroup = 'committer-group';
/** The number of commits between two reads of the committed offset. */
const readEvery = 4;

export function startObservers(context: WorkloadContext): void {
  const { hasEndObserver, hasCommitter, hasProber } = context.plan.workload;
  if (hasEndObserver) repeat(context, 'end-observer', observeEnd);
  if (hasProber) repeat(context, 'prober', probe);
  if (hasCommitter) startCommitter(context);
}

/** Starts a client that repeatedly sends a request about a random partition. */
function repeat(
  context: WorkloadContext,
  name: string,
  send: (context: WorkloadContext, client: SimClient, query: ProbeTarget) => Promise<void>,
): void {
  const client = context.newClient(name, singleAttempt);
  context.run(client, 'ask', async () => {
    const cluster = await context.connect(client);
    while (!context.isDraining) {
      try {
        await send(context, client, { cluster, about: pick(client.prng, context.partitions) });
      } catch (error) {
        context.recordError(name, error, 'ask');
        await cluster.fetchMetadata(context.topics.map((topic) => topic.name)).catch(() => undefined);
      }
      await client.sleep(pauseOf(client.prng, meanPauseMs));
    }
    await cluster.close();
  });
}

async function observeEnd(
  context: WorkloadContext,
  { name: process }: SimClient,
  { cluster, about }: ProbeTarget,
): Promise<void> {
  const { key, topic, partition } = about;
  context.recorder.add({ op: 'end', type: 'invoke', process });
  const [found] = await listOffsets(cluster, [{ topic, partition, at: 'latest' }]);
  if (found === undefined) return;
  const { offset, leaderEpoch } = found;
  const isReplaced = leadershipOf(context.cluster, topic, partition)?.epoch !== leaderEpoch;
  context.recorder.add({ op: 'end', type: 'ok', process, key, offset, leaderEpoch, isReplaced });
}

/** Commits increasing offsets for one partition without joining the group, and periodically reads them back. */
function startCommitter(context: WorkloadContext): void {
  const client = context.newClient('committer', singleAttempt);
  const about = pick(client.prng, context.partitions);
  const member = { memberId: '', generationId: -1, groupInstanceId: null };
  context.run(client, 'commit', async () => {
    const cluster = await context.connect(client);
    const query = { cluster, process: client.name, group: committerGroup, partitions: [about] };
    for (let offset = 1; !context.isDraining; offset++) {
      const { topic, partition } = about;
      await commitOnce(context, { ...query, offsets: [{ topic, partition, offset }], member });
      if (offset % readEvery === 0) await readGroupOffsets(context, query);
      await client.sleep(pauseOf(client.prng, context.plan.workload.commitPauseMs ?? meanPauseMs));
    }
    await cluster.close();
  });
}
