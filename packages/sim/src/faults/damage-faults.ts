/**
 * Faults that destroy durable data by wiping, rolling back or corrupting a disk. They affect only the run's victim, the one
 * machine that is allowed to lose data. Each fault waits until the cluster is required to tolerate the damage (see atlas.ts).
 * If the wait times out, the node simply restarts.
 */
import { sometimes } from '@jackdaw/base';
import type { MemoryFs } from '@jackdaw/log';
import { batchSizeInBytes } from '@jackdaw/protocol';
import type { SimNode } from '../node/sim-node.ts';
import { kindOfFile } from '../sweep/file-kinds.ts';
import { isCovered, isDispensable, isIdentityKnown, isPromiseKeptByOthers, victimOf } from './atlas.ts';
import { pick, type FaultContext } from './context.ts';

/** How often to check whether the disk may be corrupted yet, and how long to keep checking, in virtual ms. */
const pollMs = 50;
const timeoutMs = 4_000;

/** A corruption to apply to a stopped node once `isAllowed` returns true. */
export interface Damage {
  readonly node: SimNode;
  readonly isAllowed: () => boolean;
  readonly damage: () => void;
}

export function wipe(context: FaultContext): void {
  const node = victim(context);
  if (node === null || !isIdentityKnown(context.cluster, node.id)) return;
  const isSafeAtOnce = isCovered(context.cluster, node.id);
  if (isSafeAtOnce) sometimes('fault: a disk is wiped while its replicas are in sync');
  damageWhenAllowed(context, {
    node,
    // Check again at the time of the wipe that the cluster can lose this disk, because a partition may have been added or min ISR
    // lowered in the meantime.
    isAllowed: () => (isSafeAtOnce && isCovered(context.cluster, node.id)) || isDispensable(context.cluster, node.id),
    damage: () => {
      if (context.cluster.plan.voters.includes(node.id)) sometimes('fault: the disk of a voter is wiped');
      wipeDisks(node);
    },
  });
}

/** Restarts the machine from an older image of its disks. */
export function oldImage(context: FaultContext): void {
  const { cluster, prng } = context;
  const node = victim(context);
  if (node === null || !node.isRunning) return;
  const image = { disk: node.disk.cloneDurable(), database: node.database.image() };
  cluster.note(node.host, 'an image of its disks is taken');
  const killAfterMs = prng.between(50, 1_500);
  const restore = (): void => {
    const promisedTerm = node.services?.quorum.status.term ?? Infinity;
    damageWhenAllowed(context, {
      node,
      isAllowed: () => isDispensable(cluster, node.id) && isPromiseKeptByOthers(cluster, node.id, promisedTerm),
      damage: () => {
        sometimes('fault: a machine comes back with an old image of its disks');
        node.replaceDisks(image.disk, image.database);
      },
    });
  };
  cluster.world.loop.after(killAfterMs, { owner: null, label: 'old image', callback: restore });
}

/** Corrupts the quorum's database so that the node cannot start, and later wipes the disk as an operator would. */
export function damagedDatabase(context: FaultContext): void {
  const { cluster, action, book } = context;
  const node = victim(context);
  if (node === null || !isIdentityKnown(cluster, node.id)) return;
  damageWhenAllowed(context, {
    node,
    isAllowed: () => isDispensable(cluster, node.id),
    damage: () => {
      sometimes('fault: the database of the quorum is damaged');
      node.database.isDamaged = true;
      book.undoAfter(action.durationMs, () => {
        if (node.isRunning) node.kill('killed', 'processOnly');
        wipeDisks(node);
      });
    },
  });
}

/**
 * Flips bits in the files of the one machine that is allowed to lose data in this run. Its broker may be either running or
 * stopped.
 */
export function bitRot(context: FaultContext): void {
  const { cluster, prng } = context;
  const node = victim(context);
  if (node === null) return;
  const damage = (): void => (prng.chance(0.5) ? flipBits : flipInEveryFile)(context, node);
  if (!isCovered(cluster, node.id)) {
    damageWhenAllowed(context, { node, isAllowed: () => isDispensable(cluster, node.id), damage });
  } else if (prng.chance(0.5)) {
    sometimes('fault: bits flip under a running broker');
    cluster.damaged.add(node.id);
    flipBits(context, node);
  } else damageWhenAllowed(context, { node, isAllowed: () => true, damage });
}

function victim({ cluster, book }: FaultContext): SimNode | null {
  const id = victimOf(cluster.plan);
  return id !== null && book.isPresent(id) && !book.isHeld(id) ? cluster.node(id) : null;
}

export function damageWhenAllowed({ cluster, action, prng, book }: FaultContext, { node, isAllowed, damage }: Damage): void {
  const { loop, network } = cluster.world;
  if (network.isHealed) return;
  book.hold(node.id);
  cluster.note(node.host, `${action.kind}: is killed for it`);
  node.kill(prng.chance(0.5) ? 'killed' : 'power', 'random');
  const deadlineMs = loop.nowMs + timeoutMs;
  const poll = (): void => {
    // Inject no more faults once the cluster has been healed.
    if (network.isHealed || loop.nowMs >= deadlineMs) book.release(node.id);
    else if (!isAllowed()) loop.after(pollMs, { owner: null, label: 'may it be damaged?', callback: poll });
    else {
      cluster.damaged.add(node.id);
      cluster.note(node.host, `${action.kind}: is done`);
      damage();
      book.undoAfter(action.durationMs, () => book.release(node.id));
    }
  };
  loop.after(prng.between(0, 300), { owner: null, label: 'may it be damaged?', callback: poll });
}

export function wipeDisks(node: SimNode): void {
  node.disk.wipe();
  node.database.wipe();
}

/**
 * The files that a node needs in order to start. If they were corrupted, the disk would have to be wiped, which is a separate
 * fault.
 */
const vital = /meta\.properties$|\.lock$/;

/** Flips bits in one file. Picks the file type first, because indexes far outnumber checkpoints. */
function flipBits({ cluster, prng }: FaultContext, node: SimNode): void {
  const files = node.disk.files().filter(({ path, sizeBytes }) => sizeBytes > 0 && !vital.test(path));
  if (files.length === 0) return;
  const kinds = [...new Set(files.map(({ path }) => kindOfFile(path)))];
  const kind = kinds.includes('.log') && prng.chance(0.5) ? '.log' : pick(prng, kinds);
  const { path, sizeBytes } = pick(
    prng,
    files.filter((file) => kindOfFile(file.path) === kind),
  );
  const flips = prng.chance(0.5) ? 1 : prng.between(2, 40);
  // When flipping several bits in a segment, spare its last batch, which could then look like a torn write. A single flipped bit
  // is always recognized as corruption.
  const endByte = kind === '.log' && flips > 1 ? (batchesIn(node.disk, path).at(-1) ?? 0) : sizeBytes;
  if (endByte === 0) return;
  if (kind === '.log') sometimes('fault: bits flip in a log');
  else sometimes('fault: bits flip beside a log');
  cluster.note(node.host, `${flips} bits flip in ${path} of ${sizeBytes} bytes`);
  for (let flip = 0; flip < flips; flip++) node.disk.flipBit(path, prng.below(endByte * 8));
}

/**
 * Flips one bit in most of the node's auxiliary files. Where possible, the flip turns a value into a different but plausible
 * value. The node must be down.
 */
export function flipInEveryFile({ cluster, prng }: FaultContext, node: SimNode): void {
  sometimes('fault: a bit flips in every file beside the logs');
  for (const { path, sizeBytes } of node.disk.files()) {
    if (sizeBytes === 0 || vital.test(path) || /\.(log|swap|salvage|snapshot)$/.test(path) || !prng.chance(0.7)) continue;
    const text = Buffer.from(node.disk.contentOf(path) ?? []).toString('latin1');
    // In a checkpoint, target the first digit of an offset.
    const offsets = [...text.matchAll(/^(\S+ \d+ )\d+$/gm)].map(({ index, 1: prefix = '' }) => index + prefix.length);
    const byte = path.includes('checkpoint') && offsets.length > 0 ? pick(prng, offsets) : prng.below(sizeBytes);
    cluster.note(node.host, `a bit flips in byte ${byte} of ${path}`);
    node.disk.flipBit(path, byte * 8 + prng.below(3));
  }
}

/** Returns the byte positions of a segment's batches. */
export function batchesIn(disk: MemoryFs, path: string): number[] {
  const bytes = disk.contentOf(path) ?? new Uint8Array(0);
  const positions: number[] = [];
  for (let position = 0; bytes.length - position >= batchHeaderBytes;) {
    positions.push(position);
    const end = position + batchSizeInBytes(bytes, position);
    if (end < position + batchHeaderBytes || end > bytes.length) break;
    position = end;
  }
  return positions;
}

const batchHeaderBytes = 61;
