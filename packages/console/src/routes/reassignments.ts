/**
 * Routes that list, start and cancel partition reassignments, drain brokers, and pause the balancer.
 */
import { expectDefined, NumberSet } from '@jackdaw/base';
import {
  alterConfigs,
  alterReassignments,
  partitionKey,
  storageFanOut,
  type Cluster,
  type ConfigChange,
  type TopicPartition,
} from '@jackdaw/client';
import { balanceKeys, changesToCancelDrain, changesToDrain } from '@jackdaw/client/drain';
import {
  ApiError,
  badRequest,
  fieldsOf,
  isOn,
  notFound,
  textOf,
  wholeIn,
  wholeOf,
  wholesOf,
  type PartitionState,
} from '@jackdaw/http';
import { ErrorCode, int32Max } from '@jackdaw/protocol';
import type { CancelledMoves, Moves, PlannedMove, StartedMoves } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { expectAllApplied, withProgress } from '../partial-failure.ts';
import { brokerIdOf } from './configs.ts';
import { expectDrainable } from './drain-plan.ts';
import { expectSuccess, topicOf } from './topics.ts';

const anyNumber = { min: 0, max: int32Max };

export const reassignmentRoutes: readonly Route[] = [
  { method: 'GET', path: '/moves', handle: movesOf },
  {
    method: 'POST',
    path: '/moves',
    fields: ['topic', 'partitions', 'to'],
    parameters: ['dryRun'],
    handle: async (call): Promise<StartedMoves> => {
      call.rights.expectOnCluster('ALTER');
      const moves = requestedMoves(call);
      expectNotDraining(call, moves);
      if (isOn(call.query, 'dryRun')) return { moves };
      const reassignments = moves.map(({ topic, partition, to }) => ({ topic, partition, replicas: to }));
      expectAllApplied(
        await call.withClient((cluster) => alterReassignments(cluster, reassignments)),
        'reassignments were started',
      );
      return { moves };
    },
  },
  { method: 'DELETE', path: '/moves', fields: ['moves'], parameters: ['topic', 'partition'], handle: cancelMoves },
  {
    method: 'PUT',
    path: '/balance',
    fields: ['isPaused'],
    handle: async ({ withClient, body }) => {
      const { isPaused } = fieldsOf(body);
      if (typeof isPaused !== 'boolean') throw badRequest('isPaused must be true or false');
      await change(withClient, [{ key: balanceKeys.paused, operation: 'set', value: String(isPaused) }]);
      return { isPaused };
    },
  },
  {
    method: 'POST',
    path: '/brokers/:name/drain',
    handle: async (call) => {
      // Authorize before validating, because validation errors reveal topic names.
      call.rights.expectOnCluster('ALTER_CONFIGS');
      const id = brokerIdOf(call);
      await expectDrainable(call, id);
      await change(call.withClient, changesToDrain(call.host.balancer(), [id]));
      return { id };
    },
  },
  {
    method: 'POST',
    path: '/brokers/:name/restore',
    handle: async (call) => {
      call.rights.expectOnCluster('ALTER_CONFIGS');
      const id = brokerIdOf(call);
      if (!call.host.draining().includes(id)) throw notFound(`broker ${id} is not being drained`);
      const findLeaving = (): Moving[] => reassigningPartitions(call).filter(({ state }) => state.removingReplicas.includes(id));
      // Cancelling the drain's reassignments is the second step, and needs another ACL than the first.
      if (findLeaving().length > 0) call.rights.expectOnCluster('ALTER');
      await change(call.withClient, changesToCancelDrain(call.host.balancer(), [id]));
      const leaving = findLeaving();
      if (leaving.length > 0)
        await cancelReassignments(call.withClient, leaving).catch((error: unknown) => {
          throw withProgress(
            error,
            `broker ${id} is no longer being drained, but reassignments are still moving replicas off it`,
          );
        });
      return { id };
    },
  },
];

type Moving = TopicPartition & { readonly state: PartitionState };

function reassigningPartitions({ host, rights }: Pick<Call, 'host' | 'rights'>): Moving[] {
  const moving: Moving[] = [];
  for (const { name: topic, partitions } of host.cluster().topicsById.values()) {
    for (const [partition, state] of partitions) {
      if (state.addingReplicas.length === 0 && state.removingReplicas.length === 0) continue;
      if (rights.on('TOPIC', topic, 'DESCRIBE')) moving.push({ topic, partition, state });
    }
  }
  return moving;
}

async function movesOf(call: Call): Promise<Moves> {
  const { host, rights, stats, withClient } = call;
  rights.expectOnCluster('DESCRIBE');
  await stats.whenListed();
  const moving = reassigningPartitions(call);
  // Skip fenced brokers, because requests to them would have to time out.
  const { brokers } = host.cluster();
  const targets = [...new Set(moving.flatMap(({ state }) => state.addingReplicas))].filter(
    (id) => brokers.get(id)?.fenced === false,
  );
  const sizes =
    moving.length === 0
      ? new Map<number, ReadonlyMap<string, number>>()
      : await withClient((cluster) => sizesOn(cluster, targets));
  return {
    isPaused: host.areMovesPaused(),
    moves: moving.map(({ topic, partition, state: { replicas, addingReplicas, removingReplicas } }) => {
      const whole = stats.topics.partitionsOf(topic).get(partition)?.bytes ?? 0;
      const copied = addingReplicas.map((id) => Math.min(whole, sizes.get(id)?.get(partitionKey(topic, partition)) ?? 0));
      return {
        topic,
        partition,
        from: replicas.filter((id) => !addingReplicas.includes(id)),
        to: replicas.filter((id) => !removingReplicas.includes(id)),
        copied: copied.reduce((sum, bytes) => sum + bytes, 0),
        total: whole * addingReplicas.length,
      };
    }),
  };
}

/** Fetches the replica sizes on the given brokers. Unresponsive brokers are omitted. */
async function sizesOn(cluster: Cluster, brokers: readonly number[]): Promise<Map<number, ReadonlyMap<string, number>>> {
  const responses = await storageFanOut(cluster).ask(brokers, () => undefined);
  return new Map(
    [...responses].map(([id, { directories }]) => {
      const partitions = directories.flatMap((directory) => directory.partitions);
      return [id, new Map(partitions.map(({ topic, partition, sizeBytes }) => [partitionKey(topic, partition), sizeBytes]))];
    }),
  );
}

/** Parses the requested reassignments. With several partitions, the replica list is rotated to spread the preferred leaders. */
function requestedMoves(call: Call): StartedMoves['moves'] {
  const fields = fieldsOf(call.body);
  const { name: topic, partitions } = topicOf(call, textOf(fields, 'topic'));
  const to = wholesOf(fields, 'to', anyNumber);
  const chosen = fields['partitions'] === undefined ? [...partitions.keys()] : wholesOf(fields, 'partitions', anyNumber);
  const wrong = chosen.find((partition) => !partitions.has(partition));
  if (wrong !== undefined) throw notFound(`${topic} has no partition ${wrong}; its partition count is ${partitions.size}`);
  if (to.length === 0 || new NumberSet(to).size < to.length)
    throw badRequest('"to" must be a list of distinct broker ids, such as [1,2,3]');
  const brokerCount = call.host.cluster().brokers.size;
  if (to.length > brokerCount) throw badRequest(`"to" lists ${to.length} brokers, but the cluster has only ${brokerCount}`);
  const unknown = to.find((id) => !call.host.cluster().brokers.has(id));
  if (unknown !== undefined) {
    const known = [...call.host.cluster().brokers.keys()].join(', ');
    throw new ApiError(400, 'INVALID_REPLICA_ASSIGNMENT', `broker ${unknown} is not registered; the brokers are ${known}`);
  }
  const distinct = new Set(chosen);
  return Array.from(distinct, (partition) => {
    const first = distinct.size === 1 ? 0 : partition % to.length;
    const { replicas, addingReplicas } = expectDefined(partitions.get(partition), 'the chosen partitions exist');
    const from = replicas.filter((id) => !addingReplicas.includes(id));
    return { topic, partition, from, to: [...to.slice(first), ...to.slice(0, first)] };
  });
}

/** The balancer would move a new replica off a draining broker again. */
function expectNotDraining({ host }: Call, moves: StartedMoves['moves']): void {
  const id = host.draining().find((one) => moves.some(({ from, to }) => to.includes(one) && !from.includes(one)));
  if (id === undefined) return;
  const remedy = 'choose another broker, or cancel its drain first';
  throw new ApiError(409, 'BROKER_DRAINING', `broker ${id} is marked for draining, and cannot receive replicas; ${remedy}`);
}

async function cancelMoves(call: Call): Promise<CancelledMoves> {
  const { query, withClient } = call;
  call.rights.expectOnCluster('ALTER');
  const topic = query.get('topic');
  const partition = query.has('partition') ? wholeIn(query, 'partition', { ...anyNumber, fallback: 0 }) : null;
  const shown = shownMovesOf(call);
  const moving = reassigningPartitions(call).filter((one) => {
    const to = one.state.replicas.filter((id) => !one.state.removingReplicas.includes(id));
    const isSelected = (topic ?? one.topic) === one.topic && (partition ?? one.partition) === one.partition;
    return isSelected && (shown?.has(keyOf({ ...one, to })) ?? true);
  });
  if (moving.length === 0 && shown === null) throw notFound('none of these partitions is being reassigned');
  return { cancelled: moving.length === 0 ? [] : await cancelReassignments(withClient, moving) };
}

/** Returns the keys of the reassignments that the user has seen, or null if the request names none. */
function shownMovesOf({ body }: Call): ReadonlySet<string> | null {
  const { moves } = fieldsOf(body ?? {});
  if (moves === undefined) return null;
  if (!Array.isArray(moves)) throw badRequest('moves must be a list of {"topic", "partition", "to"}');
  const keys = moves.map((move: unknown) => {
    const fields = fieldsOf(move, 'a move');
    const partition = wholeOf(fields, 'partition', anyNumber);
    return keyOf({ topic: textOf(fields, 'topic'), partition, to: wholesOf(fields, 'to', anyNumber) });
  });
  return new Set(keys);
}

function keyOf({ topic, partition, to }: PlannedMove): string {
  return JSON.stringify([topic, partition, to]);
}

/** Returns the partitions whose reassignments were cancelled. The others have ended in the meantime. */
async function cancelReassignments(withClient: Call['withClient'], moving: readonly TopicPartition[]): Promise<TopicPartition[]> {
  const cancellations = moving.map(({ topic, partition }) => ({ topic, partition, replicas: null }));
  const outcomes = (await withClient((cluster) => alterReassignments(cluster, cancellations))).filter(
    ({ error }) => error?.code !== ErrorCode.NO_REASSIGNMENT_IN_PROGRESS,
  );
  expectAllApplied(outcomes, 'reassignments were cancelled');
  return outcomes.map(({ topic, partition }) => ({ topic, partition }));
}

async function change(withClient: Call['withClient'], changes: readonly ConfigChange[]): Promise<void> {
  expectSuccess([await withClient((cluster) => alterConfigs(cluster, { type: 'broker', name: '' }, changes))]);
}
