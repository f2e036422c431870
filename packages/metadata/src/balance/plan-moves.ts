/**
 * The reassignment planner: a pure function from the current replica placement to a list of moves.
 *
 * Required moves come first (leaving brokers, missing replicas, the spread over racks and then machines). Then `filling` brokers
 * get their share of replicas, bytes and leaders, and each topic's leaders are spread. Each step runs until no move improves it,
 * so replanning after a completed plan yields no moves. No step undoes an earlier step's progress, so planning terminates.
 *
 * Lanes (`topology.ts`) influence which replicas move and where to, but nothing is copied only to put it in its lane.
 */

import type { NodeId } from '@jackdaw/base';
import type { Layout, PlannedMove } from './layout.ts';
import { replaceReplicas, separateMachines, separateRacks } from './replace-replicas.ts';
import { spreadBytes } from './spread-bytes.ts';
import { spreadLeaders } from './spread-leaders.ts';
import { spreadReplicas } from './spread-replicas.ts';
import { spreadTopicLeaders } from './spread-topic-leaders.ts';
import { finish, type Steps } from '../steps.ts';
import { WorkingLayout, type WorkingPartition, type WorkingTopic } from './working-layout.ts';

/** Returns the moves in execution order, starting with those off leaving brokers. */
export function planMoves(layout: Layout): PlannedMove[] {
  return finish(planInSteps(layout));
}

/** Like `planMoves`, but yields regularly so that it does not block the event loop. */
export function* planInSteps(layout: Layout): Steps<PlannedMove[]> {
  const working = yield* WorkingLayout.of(layout);
  for (let isChanged = true; isChanged;) {
    isChanged = false;
    // Repeat, because one step's moves may make room for another's.
    for (const step of [replaceReplicas, separateRacks, separateMachines, spreadReplicas, spreadBytes]) {
      isChanged = (yield* step(working)) || isChanged;
    }
  }
  do yield* spreadLeaders(working);
  while (yield* spreadTopicLeaders(working));
  return yield* difference(working);
}

function* difference(working: WorkingLayout): Steps<PlannedMove[]> {
  const leaving = new Set(working.brokers.filter(({ part }) => part === 'leaving').map(({ id }) => id));
  const urgent: PlannedMove[] = [];
  const others: PlannedMove[] = [];
  for (const topic of working.topics) {
    if (working.meter.isDone(topic.partitions.length)) yield;
    for (const partition of topic.partitions) {
      const move = moveOf(working, topic, partition);
      if (move !== null) (isUrgent(move, partition, leaving) ? urgent : others).push(move);
    }
  }
  return [...urgent, ...others];
}

function moveOf(
  working: WorkingLayout,
  { origin: topic }: WorkingTopic,
  { origin, replicas }: WorkingPartition,
): PlannedMove | null {
  const ids = replicas.map((number) => working.broker(number).id);
  if (ids.length === origin.replicas.length && ids.every((id, at) => id === origin.replicas[at])) return null;
  const { partitionId, sizeBytes } = origin;
  const targets = ids.filter((id) => !origin.replicas.includes(id));
  return { topicId: topic.id, topicName: topic.name, partitionId, before: origin.replicas, replicas: ids, targets, sizeBytes };
}

function isUrgent(move: PlannedMove, { origin }: WorkingPartition, leaving: ReadonlySet<NodeId>): boolean {
  return origin.replicas.some((id) => leaving.has(id) && !move.replicas.includes(id));
}
