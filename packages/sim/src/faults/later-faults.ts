/**
 * Fails a broker at a chosen step of a delayed delivery: a delayed partition's leader while its visible end advances, or the
 * leader of a schedule partition or its target at each step of a round. The broker is killed, loses power, pauses or is
 * isolated.
 */
import { sometimes } from '@jackdaw/base';
import type { Partition } from '@jackdaw/broker';
import { batchBaseOffset, isControlBatch } from '@jackdaw/protocol';
import { readNote, type RoundNote, type ScheduleNote } from '@jackdaw/schedule';
import { batchesOnDisk } from '../checks/committed-batches.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimNode } from '../node/sim-node.ts';
import { leadershipOf } from '../workload/leaders.ts';
import { delayedTopic, laterTopics } from '../workload/plan.ts';
import { pick, type FaultContext } from './context.ts';
import { holdDown } from './process-faults.ts';
import { isolated, when } from './scheme.ts';

interface Led {
  readonly node: SimNode;
  readonly hosted: Partition;
}

/** The last control record in a schedule partition, and the most recent round. */
interface Tail {
  readonly logEndOffset: number;
  readonly offset: number;
  readonly kind: ScheduleNote['kind'] | null;
  readonly round: RoundNote | null;
}

const closelyMs = 0.25;
const releaseSteps = ['due', 'stored', 'shown'] as const;
const roundSteps = ['written', 'round appended', 'round committed', 'at the target', 'settled', 'taking over'] as const;
type RoundStep = (typeof roundSteps)[number];

export function failInRelease(context: FaultContext): void {
  const { cluster, prng } = context;
  const step = pick(prng, releaseSteps);
  const hitsLeader = prng.chance(0.8);
  const visible = new Map<Partition, number>();
  const isThere = ({ hosted }: Led): boolean => {
    const { dueOffset = 0, visibleOffset = 0 } = hosted.deliveryEnds ?? {};
    const before = visible.get(hosted) ?? visibleOffset;
    visible.set(hosted, visibleOffset);
    if (step === 'shown') return visibleOffset > before;
    return (step === 'due' ? dueOffset : hosted.storedDueOffset) > visibleOffset;
  };
  let found: Led | undefined;
  when(context, {
    pollMs: closelyMs,
    isDue: () => (found = ledPartitions(cluster, [delayedTopic]).find(isThere)) !== undefined,
    onDue: () => {
      sometimes('fault: a broker fails while a visible end moves');
      hit(context, hitsLeader && found !== undefined ? found.node : pick(prng, cluster.running));
    },
  });
}

export function failInRound(context: FaultContext): void {
  const { cluster, prng } = context;
  const wanted = pick(prng, roundSteps);
  const hitsTarget = prng.chance(0.35);
  const tails = new Map<Partition, Tail>();
  const tailOf = (led: Led): Tail => {
    const known = tails.get(led.hosted);
    const tail = known !== undefined && known.logEndOffset === led.hosted.log?.logEndOffset ? known : readTail(led);
    tails.set(led.hosted, tail);
    return tail;
  };
  const strikeAt = (step: RoundStep): void => {
    let found: Led | undefined;
    const isThere = (led: Led): boolean => isAt(cluster, step, { led, tail: tailOf(led) });
    when(context, {
      pollMs: closelyMs,
      isDue: () => (found = ledPartitions(cluster, [laterTopics.schedules, laterTopics.retries]).find(isThere)) !== undefined,
      onDue: () => {
        if (found === undefined) return;
        const target = hitsTarget && step === wanted ? targetsOf(cluster, tailOf(found).round)[0] : undefined;
        if (target === undefined) sometimes('fault: the leader of a schedule fails in a round');
        else sometimes('fault: the leader of a target fails in a round');
        cluster.note(found.hosted.name, `is at the step '${step}'`);
        hit(context, (target ?? found).node);
        if (step !== wanted) strikeAt(wanted);
      },
    });
  };
  // A takeover happens only after a leader has failed, so cause a failure first.
  strikeAt(wanted === 'taking over' ? 'at the target' : wanted);
}

function isAt(cluster: SimCluster, step: RoundStep, { led, tail }: { readonly led: Led; readonly tail: Tail }): boolean {
  const isCommitted = tail.offset < led.hosted.highWatermark;
  switch (step) {
    case 'written':
    case 'settled':
      return tail.kind === step && !isCommitted;
    case 'round appended':
      return tail.kind === 'round' && !isCommitted;
    case 'round committed':
      return tail.kind === 'round' && isCommitted;
    case 'at the target':
      return tail.kind === 'round' && isCommitted && targetsOf(cluster, tail.round).some(isAppending);
    case 'taking over':
      return led.hosted.leader?.isHighWatermarkReady === false;
  }
}

function isAppending({ hosted }: Led): boolean {
  return hosted.highWatermark < (hosted.log?.logEndOffset ?? 0);
}

function readTail({ node, hosted }: Led): Tail {
  const logEndOffset = hosted.log?.logEndOffset ?? 0;
  const notes = batchesOnDisk(node, hosted, logEndOffset - 10).flatMap((batch) => {
    const note = isControlBatch(batch, 0) ? readNote(batch) : null;
    return note === null ? [] : [{ note, offset: batchBaseOffset(batch, 0) }];
  });
  const round = notes.map(({ note }) => note).findLast((note) => note.kind === 'round') ?? null;
  return { logEndOffset, offset: notes.at(-1)?.offset ?? -1, kind: notes.at(-1)?.note.kind ?? null, round };
}

function targetsOf(cluster: SimCluster, round: RoundNote | null): Led[] {
  if (round === null) return [];
  return round.shipments.flatMap(({ partition }) => {
    const led = leadershipOf(cluster, round.topic, partition);
    const node = led === null ? null : cluster.node(led.nodeId);
    const hosted = node?.services?.replicas.get(round.topic, partition);
    return node === null || hosted === undefined ? [] : [{ node, hosted }];
  });
}

function ledPartitions({ running }: SimCluster, topics: readonly string[]): Led[] {
  const led: Led[] = [];
  for (const node of running) {
    for (const topic of topics) {
      for (const hosted of node.services?.replicas.ofTopic(topic) ?? []) if (hosted.leader !== null) led.push({ node, hosted });
    }
  }
  return led;
}

function hit(context: FaultContext, node: SimNode): void {
  const { cluster, prng, action, book } = context;
  const how = pick(prng, ['killed', 'killed', 'killed', 'power', 'paused', 'cut off'] as const);
  cluster.note(node.host, `is ${how}`);
  // Pause or isolate the broker for long enough that it loses its leadership.
  if (how === 'paused') node.pause(3 * action.durationMs);
  else if (how === 'cut off') book.undoAfter(3 * action.durationMs, isolated(context, node));
  else {
    holdDown(context, node);
    node.kill(how, how === 'power' ? 'random' : 'processOnly');
  }
}
