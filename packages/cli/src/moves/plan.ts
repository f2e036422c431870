/**
 * Plans partition reassignments and validates them against the cluster's state, without I/O.
 *
 * Kafka starts a reassignment to any list of registered brokers. This module rejects one that would never complete or would
 * leave the partition unwritable, with an error that gives the value, the limit and a remedy.
 */
import type { DescribedBroker, OngoingReassignment, TopicMetadata, TopicPartition } from '@jackdaw/client';
import type { MinIsrSetting } from '@jackdaw/protocol';
import { shellQuote } from '../invocation.ts';
import { CommandError, UsageError } from '../failure.ts';

export interface Move extends TopicPartition {
  /** The replicas before the reassignment, excluding any that an earlier reassignment was still adding. */
  readonly from: readonly number[];
  /** The target replicas, with the preferred leader first. */
  readonly to: readonly number[];
}

export interface ClusterState {
  readonly topics: ReadonlyMap<string, TopicMetadata>;
  readonly brokers: readonly DescribedBroker[];
  readonly ongoing: readonly OngoingReassignment[];
  /** `min.insync.replicas` by topic. */
  readonly minIsr: ReadonlyMap<string, MinIsrSetting>;
  /** The brokers that are marked for draining, as far as the user may see that. */
  readonly draining?: readonly number[];
}

/** A parsed partition argument, such as "orders", "orders:0" or "orders:0,2". */
export interface Selection {
  readonly topic: string;
  /** Null selects all partitions. */
  readonly partitions: readonly number[] | null;
}

export function parseSelection(word: string): Selection {
  const match = /^([A-Za-z0-9._-]+)(?::(\d+(?:,\d+)*))?$/.exec(word);
  if (match === null) throw new UsageError(`"${word}" is not a valid topic or partition`, 'use TOPIC, TOPIC:0 or TOPIC:0,2');
  return { topic: match[1] as string, partitions: match[2]?.split(',').map(Number) ?? null };
}

/** Parses a list of distinct broker ids, such as "4,5,6". */
export function parseBrokers(text: string, option: string): number[] {
  const ids = text.split(',').map((id) => id.trim());
  if (!ids.every((id) => /^\d+$/.test(id)))
    throw new UsageError(`${option}: "${text}" is not a list of broker ids`, 'write 4,5,6');
  const numbers = ids.map(Number);
  const repeated = numbers.find((id, i) => numbers.indexOf(id) !== i);
  if (repeated !== undefined)
    throw new UsageError(`${option}: broker ${repeated} is listed twice`, 'a broker can hold only one replica of a partition');
  return numbers;
}

/** Resolves the selections to partitions and their current replicas. */
export function select(selections: readonly Selection[], situation: ClusterState): Omit<Move, 'to'>[] {
  return selections.flatMap(({ topic: name, partitions: numbers }) => {
    const topic = situation.topics.get(name);
    if (topic === undefined || topic.errorCode !== 0) {
      throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} does not exist`, { hint: 'see `jackdaw topic list`' });
    }
    const unknown = numbers?.find((number) => !topic.partitions.some(({ partition }) => partition === number));
    if (unknown !== undefined) {
      const message = `${name} has no partition ${unknown}: it has ${topic.partitions.length} partition(s), numbered from 0`;
      throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', message);
    }
    const chosen = topic.partitions.filter(({ partition }) => numbers === null || numbers.includes(partition));
    return chosen.map(({ partition, replicas }) => {
      const adding = situation.ongoing.find((one) => one.topic === name && one.partition === partition)?.adding ?? [];
      return { topic: name, partition, from: replicas.filter((id) => !adding.includes(id)) };
    });
  });
}

/**
 * Assigns every partition to all of the given brokers. For a single partition, the first broker is the preferred leader. For
 * several, the list is rotated per partition to spread the leaders.
 */
export function moveTo(partitions: readonly Omit<Move, 'to'>[], brokers: readonly number[]): Move[] {
  return partitions.map((partition) => {
    const first = partitions.length === 1 ? 0 : partition.partition % brokers.length;
    return { ...partition, to: [...brokers.slice(first), ...brokers.slice(0, first)] };
  });
}

/**
 * Replaces replicas on the `from` brokers with `to` brokers, keeping their positions in the replica list. Other partitions are
 * omitted.
 */
export function replaceBrokers(
  partitions: readonly Omit<Move, 'to'>[],
  { from, to }: { readonly from: readonly number[]; readonly to: readonly number[] },
): Move[] {
  const given = new Map(to.map((id) => [id, 0]));
  return partitions
    .filter((partition) => partition.from.some((id) => from.includes(id)))
    .map((partition) => {
      const replicas = [...partition.from];
      for (const [at, id] of replicas.entries()) {
        if (!from.includes(id)) continue;
        // Pick the eligible broker that has received the fewest replicas so far.
        const free = [...given].filter(([candidate]) => !replicas.includes(candidate)).sort((a, b) => a[1] - b[1])[0];
        if (free === undefined) throw noEligibleTargetError(partition, to);
        given.set(free[0], free[1] + 1);
        replicas[at] = free[0];
      }
      return { ...partition, to: replicas };
    });
}

function noEligibleTargetError({ topic, partition, from }: Omit<Move, 'to'>, to: readonly number[]): CommandError {
  const message = `${topic}-${partition} is on ${from.join(', ')}, so broker ${to.join(' or ')} already has a replica`;
  return new CommandError('INVALID_REPLICA_ASSIGNMENT', message, { hint: 'choose another broker with --to' });
}

export interface CheckOptions {
  /** Whether an ongoing reassignment may be given a new target. */
  readonly mayReplace: boolean;
}

/** Validates the moves and returns those that change something. Throws for a move that could not complete safely. */
export function checkMoves(moves: readonly Move[], situation: ClusterState, { mayReplace }: CheckOptions): Move[] {
  const { ongoing } = situation;
  const isOngoing = ({ topic, partition }: Move): boolean =>
    ongoing.some((one) => one.topic === topic && one.partition === partition);
  const effective = moves.filter((move) => isOngoing(move) || move.from.join() !== move.to.join());
  expectLiveBrokers(effective, situation);
  for (const move of effective) expectEnoughReplicas(move, situation.minIsr.get(move.topic) ?? 1);
  const moving = effective.find(isOngoing);
  if (moving === undefined || mayReplace) return effective;
  const { replicas = [], removing = [] } =
    ongoing.find(({ topic, partition }) => topic === moving.topic && partition === moving.partition) ?? {};
  const target = replicas.filter((id) => !removing.includes(id)).join(',');
  throw new CommandError(
    'REASSIGNMENT_IN_PROGRESS',
    `${moving.topic}-${moving.partition} is already being reassigned to ${target}`,
    {
      hint: 'see `jackdaw partition list`; use --replace to change the target, or --cancel to cancel the reassignment',
    },
  );
}

function expectLiveBrokers(moves: readonly Move[], { brokers, draining = [] }: ClusterState): void {
  const newcomers = new Set(moves.flatMap(({ from, to }) => to.filter((id) => !from.includes(id))));
  const known = new Map(brokers.map((broker) => [broker.nodeId, broker]));
  const live = brokers.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId);
  for (const id of newcomers) {
    if (!known.has(id)) {
      const message = `broker ${id} is not registered; the brokers are ${[...known.keys()].join(', ')}`;
      throw new CommandError('BROKER_ID_NOT_REGISTERED', message, { hint: 'see `jackdaw broker list`' });
    }
    if (known.get(id)?.isFenced === true) {
      const hint = `start it first, or choose from ${live.join(', ')}`;
      throw new CommandError('BROKER_NOT_AVAILABLE', `broker ${id} is down and cannot receive replicas`, { hint });
    }
    if (draining.includes(id)) {
      const hint = `choose another broker, or cancel the drain with \`jackdaw broker drain ${id} --cancel\``;
      throw new CommandError('BROKER_DRAINING', `broker ${id} is marked for draining, and cannot receive replicas`, { hint });
    }
  }
}

function expectEnoughReplicas({ topic, partition, from, to }: Move, minIsr: MinIsrSetting): void {
  if (minIsr === 'unset') return;
  // A partition that is already below min.insync.replicas may move as long as it loses no replicas.
  if (to.length >= Math.min(minIsr, from.length)) return;
  const message = `${topic}-${partition} would have ${to.length} replica(s), but min.insync.replicas is ${minIsr}`;
  const lower = `\`jackdaw topic config set ${shellQuote(topic)} min.insync.replicas=${to.length}\``;
  throw new CommandError('NOT_ENOUGH_REPLICAS', message, {
    hint: `specify at least ${minIsr} brokers, or lower it with ${lower}`,
  });
}
