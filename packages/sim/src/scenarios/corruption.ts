/**
 * Scenarios that flip bits in specific places: in an index, in a batch's leader epoch, or in records whose other replicas are
 * currently unavailable. As with all injected corruption, only one machine per run (the victim) loses records, and it loses
 * only records that other replicas also have (faults/atlas.ts).
 */
import { sometimes } from '@jackdaw/base';
import { batchSizeInBytes } from '@jackdaw/protocol';
import type { TopicPlan } from '../cluster/plan.ts';
import { isCovered, victimOf } from '../faults/atlas.ts';
import { pick, type FaultContext } from '../faults/context.ts';
import { batchesIn, damageWhenAllowed, flipInEveryFile } from '../faults/damage-faults.ts';
import { cutAllPower } from '../faults/process-faults.ts';
import { block, isolated, logOf, pickPartition, readAll, when, type PickedPartition } from '../faults/steps.ts';
import type { SimNode } from '../node/sim-node.ts';
import {
  busy,
  fastFailover,
  faultsOf,
  noCheckpoints,
  redundant,
  scripted,
  topicsOf,
  type Scenario,
  type Settings,
} from './scenario.ts';

const rebalancing: Settings = { 'auto.leader.rebalance.enable': 'true', 'leader.imbalance.check.interval.seconds': '1' };

export const rottenIndexes: Scenario = {
  name: 'corruption/index',
  reaches: ['fault: bits of indexes flip in a stopped broker'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['rot-index', 'any', 1_000, 1_400],
      ['rot-index', 'any', 2_000, 2_500],
      ['rot-index', 'any', 3_000, 3_500],
    ]),
    settings: {
      ...fastFailover,
      ...redundant,
      'log.index.interval.bytes': '0',
      'log.index.size.max.bytes': '256',
      ...rebalancing,
    },
    workload: { ...busy, readers: 2 },
  })),
};

/**
 * Flips bits in a broker's index files after a clean shutdown, so that recovery does not rebuild the indexes. Any broker may be
 * chosen.
 */
export function rotIndex(context: FaultContext): void {
  const { cluster, prng, book } = context;
  const running = cluster.nodes.filter(({ id, isBroker, broker }) => isBroker && broker !== null && !book.isHeld(id));
  if (running.length === 0) return;
  const node = pick(prng, running);
  book.hold(node.id);
  node.stop();
  when(context, {
    isDue: () => !node.isRunning,
    onDue: () => {
      const indexes = node.disk.files().filter(({ path, sizeBytes }) => path.endsWith('.index') && sizeBytes > 0);
      for (const { path, sizeBytes } of indexes) {
        // Flip a low bit of a file position, so that the entries stay in order. Otherwise the broker would detect the damage on
        // loading the index.
        const entry = prng.below(Math.max(1, sizeBytes >> 3));
        if (prng.chance(0.8)) node.disk.flipBit(path, Math.min(8 * entry + 7, sizeBytes - 1) * 8 + prng.below(5));
      }
      for (const { path, sizeBytes } of node.disk.files()) {
        if (/\.(timeindex|txnindex)$/.test(path) && sizeBytes > 0 && prng.chance(0.5))
          node.disk.flipBit(path, prng.below(sizeBytes * 8));
      }
      if (indexes.length > 0) sometimes('fault: bits of indexes flip in a stopped broker');
      cluster.note(node.host, `bits flip in ${indexes.length} indexes`);
      book.undoAfter(context.action.durationMs, () => book.release(node.id));
      readLater(context, node);
    },
    otherwise: () => book.release(node.id),
  });
}

/** After the broker is back, reads one of the partitions that it leads in small fetches, which exercise the index. */
function readLater(context: FaultContext, node: SimNode): void {
  const { loop, network } = context.cluster.world;
  const callback = (): void => {
    const picked = pickPartition(context, ({ leader }) => leader === node.id);
    if (picked !== null && !network.isHealed) readAll(context, picked);
  };
  loop.after(context.action.durationMs + rebalancedMs, { owner: null, label: 'read later', callback });
}

/** The time that a restarted broker needs to register, catch up and be elected as the preferred leader. */
const rebalancedMs = 1_300;

const onlyCopies: readonly TopicPlan[] = [{ name: 't1', partitions: 6, replicationFactor: 1, minInsyncReplicas: 1, configs: {} }];

export const rottenEpochs: Scenario = {
  name: 'corruption/epoch',
  reaches: ['log: batch proved wrong by a later one'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['rot-epoch', 'any', 500, 1_000],
      ['rot-epoch', 'any', 1_800, 2_200],
      ['rot-epoch', 'any', 3_000, 3_500],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: prng.chance(0.3) ? onlyCopies : topicsOf(prng, 2),
    workload: { ...busy, hasTrimmer: false },
  })),
};

/** The position of the leader epoch in a batch. The CRC does not cover it. */
const epochByte = 12;

/**
 * Corrupts the leader epoch of one batch while the broker is down. The target is a random batch, the last batch of a partition
 * that the broker will lead next, or the last batch of an unreplicated partition. Sometimes the auxiliary files are corrupted
 * instead.
 */
export function rotEpoch(context: FaultContext): void {
  if (rotOnlyCopy(context)) return;
  if (context.prng.chance(0.75)) {
    whenLeading(context, {
      isFit: ({ replicas }, others) => replicas.length > 1 && mayBeAway(context, others),
      onDue: (node, picked) => rotLastEpoch(context, node, picked),
    });
    return;
  }
  when(context, {
    isDue: () => isCovered(context.cluster, victim(context)?.id ?? -1),
    onDue: () => {
      const node = victim(context);
      if (node === null) return;
      const damage = (): void => (context.prng.chance(0.5) ? flipEpoch : flipInEveryFile)(context, node);
      damageWhenAllowed(context, { node, isAllowed: () => true, damage });
      if (context.prng.chance(0.3)) cutAllPower(context);
    },
  });
}

function victim({ cluster, book }: FaultContext): SimNode | null {
  const id = victimOf(cluster.plan);
  return id !== null && book.isPresent(id) && !book.isHeld(id) ? cluster.node(id) : null;
}

/**
 * Corrupts a leader epoch in an unreplicated partition. Returns false if the broker that was chosen for corruption does not
 * lead such a partition.
 */
function rotOnlyCopy(context: FaultContext): boolean {
  const node = victim(context);
  if (node === null || node.broker === null) return false;
  const picked = pickPartition(context, ({ leader, replicas }) => leader === node.id && replicas.length === 1);
  if (picked === null || batchCount(node, picked) === 0) return false;
  const directory = logOf(node, picked)?.directory ?? '';
  sometimes('fault: the epoch of a batch is damaged in the only copy');
  // Raising the epoch does not lose records, so it is safe on a partition's only replica. Lowering it would cause the batch to
  // be truncated.
  const damage = (): void => flipEpoch(context, node, { directory, isUpwards: true });
  damageWhenAllowed(context, { node, isAllowed: () => true, damage });
  return true;
}

function rotLastEpoch(context: FaultContext, node: SimNode, picked: PickedPartition): void {
  const { cluster, action, book } = context;
  const others = othersOf(context, node, picked.state);
  const undo = isolated(context, ...others);
  const directory = logOf(node, picked)?.directory ?? '';
  when(context, {
    isDue: () => others.every(({ id }) => cluster.image?.brokers.get(id)?.fenced !== false),
    onDue: () => {
      damageWhenAllowed(context, {
        node,
        // Do not wait for the cluster to reach a state that allows the corruption. There may be no quorum without this node,
        // so the cluster's state may not change until the node is back.
        isAllowed: () => true,
        damage: () => flipEpoch(context, node, { directory }),
      });
      book.undoAfter(action.durationMs + 2_000, undo);
    },
    otherwise: undo,
  });
}

interface Flip {
  /** The log whose last batch is corrupted. By default, a random batch of any log is chosen. */
  readonly directory?: string;
  /** Whether to make the epoch higher than any real epoch in the run. */
  readonly isUpwards?: boolean;
}

function flipEpoch({ cluster, prng }: FaultContext, node: SimNode, { directory, isUpwards = false }: Flip = {}): void {
  const isThere = (path: string): boolean =>
    path.endsWith('.log') && (directory === undefined || path.startsWith(`${directory}/`));
  const logs = node.disk.files().filter(({ path, sizeBytes }) => isThere(path) && sizeBytes > 0);
  const candidates = logs
    .map(({ path }) => ({ path, batches: batchesIn(node.disk, path) }))
    .filter(({ batches }) => batches.length > 0);
  if (candidates.length === 0) return;
  const { path, batches } = directory === undefined ? pick(prng, candidates) : (candidates.at(-1) as (typeof candidates)[number]);
  const position = directory !== undefined || prng.chance(0.3) ? (batches.at(-1) as number) : pick(prng, batches);
  sometimes('fault: the epoch of a batch is damaged');
  cluster.note(node.host, `the epoch of the batch at ${position} of ${path} is damaged`);
  // An epoch close to the correct value would look plausible, so a partition's only replica could not detect the corruption.
  const bit = isUpwards ? prng.between(8, 15) : prng.below(16);
  node.disk.flipBit(path, (position + epochByte) * 8 + bit);
}

function batchCount(node: SimNode, picked: PickedPartition): number {
  const log = logOf(node, picked);
  const logs = node.disk.files().filter(({ path }) => log !== null && path.startsWith(`${log.directory}/`));
  return logs.reduce((count, { path }) => count + (path.endsWith('.log') ? batchesIn(node.disk, path).length : 0), 0);
}

interface Opportunity<Fit> {
  readonly isFit: Fit;
  readonly onDue: (node: SimNode, picked: PickedPartition) => void;
}

type FitOfPartition = (state: PickedPartition['state'], others: readonly SimNode[]) => boolean;

/**
 * Waits until the broker that was chosen for corruption leads a suitable partition, and every record on its disk also exists on
 * another replica.
 */
function whenLeading(context: FaultContext, { isFit, onDue }: Opportunity<FitOfPartition>): void {
  whenFound(context, {
    find: () => {
      const node = victim(context);
      if (node === null || node.broker === null || !isCovered(context.cluster, node.id)) return null;
      const picked = pickPartition(context, (state) => state.leader === node.id && isFit(state, othersOf(context, node, state)));
      return picked === null ? null : { node, picked };
    },
    onDue,
  });
}

interface Found {
  readonly node: SimNode;
  readonly picked: PickedPartition;
}

interface Search extends Pick<Opportunity<unknown>, 'onDue'> {
  readonly find: () => Found | null;
}

function whenFound(context: FaultContext, { find, onDue }: Search): void {
  let found: Found | null = null;
  when(context, {
    isDue: () => (found = find()) !== null,
    onDue: () => {
      if (found !== null) onDue(found.node, found.picked);
    },
  });
}

function othersOf({ cluster }: FaultContext, node: SimNode, { replicas }: PickedPartition['state']): SimNode[] {
  return replicas.filter((id) => id !== node.id).map((id) => cluster.node(id));
}

/** Whether the controller and a majority of the voters would still be available if these nodes were down. */
function mayBeAway({ cluster }: FaultContext, away: readonly SimNode[]): boolean {
  const { voters } = cluster.plan;
  if (cluster.controller === null || away.includes(cluster.controller)) return false;
  const left = cluster.running.filter((node) => voters.includes(node.id) && !away.includes(node));
  return left.length * 2 > voters.length;
}

export const rottenOnlyCopies: Scenario = {
  name: 'corruption/only-available-copy',
  reaches: ['fault: the only copy at hand is damaged'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['rot-alone', 'any', 500, 1_000],
      ['rot-alone', 'any', 2_000, 2_500],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 2),
    workload: busy,
    isBuggy: true,
  })),
};

/** The position of the first byte in a batch that the CRC covers. */
const coveredByte = 21;

/**
 * Corrupts some of a leader's records while all other replicas are isolated, so that the leader has to keep serving the records
 * that are still intact.
 */
export function rotAlone(context: FaultContext): void {
  whenLeading(context, {
    isFit: ({ replicas }, others) => replicas.length > 1 && mayBeAway(context, others),
    onDue: (node, picked) => cutOffAndRot(context, node, picked),
  });
}

function cutOffAndRot(context: FaultContext, node: SimNode, picked: PickedPartition): void {
  const { cluster, action, book } = context;
  const others = othersOf(context, node, picked.state);
  const undo = isolated(context, ...others);
  when(context, {
    isDue: () => others.every(({ id }) => cluster.image?.brokers.get(id)?.fenced !== false),
    onDue: () => {
      sometimes('fault: the only copy at hand is damaged');
      damageBatches(context, node, { picked, fromOffset: 0 });
      readAll(context, picked);
      book.undoAfter(action.durationMs + 500, undo);
    },
    otherwise: undo,
  });
}

interface Damage {
  readonly picked: PickedPartition;
  readonly fromOffset: number;
}

/**
 * Flips one bit in each of a limited number of batches, starting at `fromOffset`. Skips the last batch of a segment, because
 * corruption there could look like a torn write.
 */
function damageBatches({ cluster, prng }: FaultContext, node: SimNode, { picked, fromOffset }: Damage): void {
  const log = logOf(node, picked);
  if (log === null) return;
  cluster.damaged.add(node.id);
  let left = maxDamaged;
  for (const { path } of node.disk.files().toReversed()) {
    if (!path.startsWith(`${log.directory}/`) || !path.endsWith('.log')) continue;
    const bytes = node.disk.contentOf(path) ?? new Uint8Array(0);
    for (const position of batchesIn(node.disk, path).slice(0, -1).toReversed()) {
      const baseOffset = Number(Buffer.from(bytes.subarray(position, position + 8)).readBigInt64BE());
      if (baseOffset < fromOffset || left-- <= 0) return;
      const sizeBytes = batchSizeInBytes(bytes, position);
      node.disk.flipBit(path, (position + coveredByte) * 8 + prng.below((sizeBytes - coveredByte) * 8));
    }
  }
  cluster.note(node.host, `${maxDamaged - left} batches of ${picked.topic}-${picked.partition} are damaged`);
}

const maxDamaged = 30;

export const rotBehindFollowers: Scenario = {
  name: 'corruption/unreplicated',
  reaches: ['fault: records are damaged before a follower has them'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['rot-behind', 'any', 500, 1_000],
      ['rot-behind', 'any', 2_000, 2_500],
    ]),
    settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '500', 'replica.fetch.max.bytes': '200' },
    topics: topicsOf(prng, 3, 3),
    workload: { ...busy, maxRecords: 400 },
    isBuggy: true,
  })),
};

/** Corrupts a leader's records before a follower that was down has fetched them. */
export function rotBehind(context: FaultContext): void {
  whenLeading(context, {
    isFit: ({ isr }, others) => isr.length > 2 && others.some((other) => mayBeAway(context, [other])),
    onDue: (node, picked) => rotUnfetched(context, node, picked),
  });
}

function rotUnfetched(context: FaultContext, node: SimNode, picked: PickedPartition): void {
  const { prng, book } = context;
  const follower = pick(
    prng,
    othersOf(context, node, picked.state).filter((other) => mayBeAway(context, [other])),
  );
  const from = endOn(follower, picked);
  // Kill the follower rather than isolate it, or the data already sent to it would still arrive.
  book.hold(follower.id);
  follower.kill('killed', 'processOnly');
  when(context, {
    // Wait until the records are committed without the follower, so that another replica has them.
    isDue: () => (node.services?.replicas.getById(picked.topicId, picked.partition)?.highWatermark ?? 0) > from + unfetched,
    onDue: () => {
      sometimes('fault: records are damaged before a follower has them');
      damageBatches(context, node, { picked, fromOffset: from });
      book.undoAfter(prng.between(0, 100), () => book.release(follower.id));
    },
    otherwise: () => book.release(follower.id),
  });
}

/** The number of records that the follower should miss. */
const unfetched = 10;

function endOn(node: SimNode, picked: PickedPartition): number {
  return logOf(node, picked)?.logEndOffset ?? 0;
}

export const rotAndSecondCrash: Scenario = {
  name: 'corruption/second-crash',
  reaches: ['fault: a broker dies between truncating corruption and registering'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['rot-twice', 'any', 500, 900],
      ['rot-twice', 'any', 2_400, 2_800],
    ]),
    settings: { ...fastFailover, ...redundant, ...noCheckpoints },
    topics: topicsOf(prng, 2, 4),
    workload: { ...busy, hasTrimmer: false },
    isControllerApart: true,
  })),
};

/**
 * Kills a broker after recovery has truncated its corrupt log, but before the broker has reported the data loss. On the next
 * start, the log is valid but incomplete, and the only other replica is unreachable. The broker must not become the leader.
 */
export function rotTwice(context: FaultContext): void {
  whenOneOfTwo(context, {
    isFit: (others) => mayBeAway(context, others),
    onDue: (node, picked) => rotAndKill(context, node, picked),
  });
}

/**
 * Waits until the broker that was chosen for corruption is one of a partition's two in-sync replicas and holds a few batches.
 * All of those batches must also exist on other replicas.
 */
function whenOneOfTwo(context: FaultContext, { isFit, onDue }: Opportunity<(others: readonly SimNode[]) => boolean>): void {
  const { cluster } = context;
  whenFound(context, {
    find: () => {
      const node = victim(context);
      if (node === null || node.broker === null || !isCovered(cluster, node.id)) return null;
      const picked = pickPartition(context, (state) => {
        const others = othersOf(context, node, state);
        return state.replicas.includes(node.id) && state.isr.length === 2 && others.length === 1 && isFit(others);
      });
      return picked !== null && batchCount(node, picked) >= fewBatches ? { node, picked } : null;
    },
    onDue,
  });
}

/** Enough batches that the first corrupt one is not near the log end. */
const fewBatches = 4;

function rotAndKill(context: FaultContext, node: SimNode, picked: PickedPartition): void {
  const { book } = context;
  damageBatches(context, node, { picked, fromOffset: 0 });
  const unheard = isolated(context, node);
  book.hold(node.id);
  node.kill('killed', 'processOnly');
  book.release(node.id);
  when(context, {
    pollMs: 1,
    isDue: () => (node.services?.logManager.damagedLogs ?? 0) > 0,
    onDue: () => {
      sometimes('fault: a broker dies between truncating corruption and registering');
      book.hold(node.id);
      node.kill('killed', 'processOnly');
      comeBackAlone(context, node, picked);
      unheard();
      book.release(node.id);
    },
    otherwise: unheard,
  });
}

/**
 * Blocks the link from the restarting node to the other replica, and fully isolates that replica once the node has registered.
 */
function comeBackAlone(context: FaultContext, node: SimNode, { state }: PickedPartition): void {
  const { cluster, book } = context;
  const others = othersOf(context, node, state);
  const hear = block(
    context,
    others.flatMap(({ host }) => [[host, node.host] as const, [node.host, host] as const]),
  );
  const { starts } = node;
  when(context, {
    isDue: () => node.starts > starts && node.services !== null && cluster.image?.brokers.get(node.id)?.fenced === false,
    onDue: () => {
      const reach = isolated(context, ...others);
      book.undoAfter(aloneMs, () => {
        reach();
        hear();
      });
    },
    otherwise: hear,
  });
}

/** Long enough for the controller to fence the other replica. */
const aloneMs = 1_200;

/** Corrupts a broker's records during a brief outage. */
export const rotWhileDown: Scenario = {
  name: 'corruption/while-down',
  reaches: ['fault: records are damaged in a broker that is down for a moment'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['rot-down', 'any', 500, 900],
      ['rot-down', 'any', 2_400, 2_800],
    ]),
    settings: { ...fastFailover, ...redundant, ...noCheckpoints },
    topics: topicsOf(prng, 2, 4),
    workload: { ...busy, hasTrimmer: false },
    isControllerApart: true,
  })),
};

/**
 * Corrupts a broker's records during an outage that is too short to remove the broker from the ISR or ELR. The broker must
 * report the data loss when it registers.
 */
export function rotDown(context: FaultContext): void {
  const { book, prng } = context;
  whenOneOfTwo(context, {
    isFit: () => true,
    onDue: (node, picked) => {
      sometimes('fault: records are damaged in a broker that is down for a moment');
      damageBatches(context, node, { picked, fromOffset: 0 });
      book.hold(node.id);
      node.kill('killed', 'processOnly');
      book.undoAfter(prng.between(0, 300), () => book.release(node.id));
    },
  });
}

export const oldImages: Scenario = {
  name: 'corruption/old-image',
  reaches: ['fault: a machine comes back with an old image of its disks'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['old-image', 'any', 300, 700],
      ['old-image', 'any', 2_500, 2_800],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3),
    workload: busy,
  })),
};
