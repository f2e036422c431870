/**
 * Routes that list, start and cancel partition reassignments, drain brokers, and pause the balancer.
 */
import { NumberSet } from '@jackdaw/base';
import {
  alterConfigs,
  alterReassignments,
  partitionKey,
  storageFanOut,
  type Cluster,
  type ConfigChange,
  type Reassignment,
  type TopicPartition,
} from '@jackdaw/client';
import { balanceKeys, changesToCancelDrain, changesToDrain } from '@jackdaw/client/drain';
import { badRequest, fieldsOf, notFound, textOf, wholeIn, wholesOf, type PartitionState } from '@jackdaw/http';
import { int32Max } from '@jackdaw/protocol';
import type { Moves } from '../contract.ts';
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
    handle: async (call) => {
      const moves = requestedReassignments(call);
      const outcomes = await call.withClient((cluster) => alterReassignments(cluster, moves));
      expectAllApplied(outcomes, 'reassignments were started');
      return { moves: moves.map(({ topic, partition, replicas }) => ({ topic, partition, to: replicas })) };
    },
  },
  {
    method: 'DELETE',
    path: '/moves',
    parameters: ['topic', 'partition'],
    handle: async (call) => {
      const { query, withClient } = call;
      const topic = query.get('topic');
      const partition = query.has('partition') ? wholeIn(query, 'partition', { ...anyNumber, fallback: 0 }) : null;
      const isMeant = (one: TopicPartition): boolean =>
        (topic === null || one.topic === topic) && (partition === null || one.partition === partition);
      const moving = reassigningPartitions(call).filter(isMeant);
      if (moving.length === 0) throw notFound('none of these partitions is being reassigned');
      await cancelReassignments(withClient, moving);
      return { cancelled: moving.map(({ topic: name, partition: number }) => ({ topic: name, partition: number })) };
    },
  },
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
      await change(call.withClient, changesToCancelDrain(call.host.balancer(), [id]));
      const leaving = reassigningPartitions(call).filter(({ state }) => state.removingReplicas.includes(id));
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
function requestedReassignments(call: Call): Reassignment[] {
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
  const distinct = new Set(chosen);
  return Array.from(distinct, (partition) => {
    const first = distinct.size === 1 ? 0 : partition % to.length;
    return { topic, partition, replicas: [...to.slice(first), ...to.slice(0, first)] };
  });
}

async function cancelReassignments(withClient: Call['withClient'], moving: readonly TopicPartition[]): Promise<void> {
  const cancellations = moving.map(({ topic, partition }) => ({ topic, partition, replicas: null }));
  expectAllApplied(await withClient((cluster) => alterReassignments(cluster, cancellations)), 'reassignments were cancelled');
}

async function change(withClient: Call['withClient'], changes: readonly ConfigChange[]): Promise<void> {
  expectSuccess([await withClient((cluster) => alterConfigs(cluster, { type: 'broker', name: '' }, changes))]);
}
