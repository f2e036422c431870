/** Checks restore points and restored clusters against the writes that were acknowledged to the applications. */
import { expectDefined } from '@jackdaw/base';
import { findBackups, openPoint, type BackupFolder, type OpenPoint } from '@jackdaw/broker';
import { CheckFailure } from '../checks/check.ts';
import type { TierStage } from '../tier/tier-stage.ts';
import { eventsGroup, ledgerPartitions, writers, type BackupApplications, type Entry } from './backup-applications.ts';
import { contentOfPoint, lastDeliveryMsOf, type Content, type PartitionContent } from './point-content.ts';

export const encryptionKey = 'the key of all simulated backups.';

/**
 * An upper bound on how long the backup takes to record the end offsets for a restore point: the broker's `maxHoldMs`, plus an
 * allowance for clock skew.
 */
const maxCutMs = 2_500;

/** Checks every restore point that appears in the object store. It reads the store directly, bypassing the injected faults. */
export class PointWatch {
  /** The last point that has been checked. */
  newest: OpenPoint | null = null;
  readonly #stage: TierStage;
  readonly #applications: BackupApplications;
  #folder: BackupFolder | null = null;
  /** The keys that each point in the store refers to. */
  readonly #needs = new Map<string, readonly string[]>();

  constructor(stage: TierStage, applications: BackupApplications) {
    this.#stage = stage;
    this.#applications = applications;
  }

  /** The numbers of the checked points that are still in the store, oldest first. */
  get retained(): number[] {
    return [...this.#needs.keys()].map((key) => Number(key.slice(key.lastIndexOf('/') + 1)));
  }

  async poll(): Promise<void> {
    const { world, process } = this.#stage;
    if (!world.store.keys().some((key) => key.includes('/points/'))) return;
    const folder = (this.#folder ??= (await findBackups(world.store, process, null))[0] ?? null);
    if (folder === null) return;
    for await (const { sequence } of folder.points((this.newest?.header.sequence ?? 0) + 1)) {
      const choice = { backupId: folder.backupId, point: { sequence }, encryptionKey };
      const point = await openPoint(world.store, process, choice, (error) => this.#stage.fail(error));
      const content = await contentOfPoint(point);
      await checkContent(content, this.#applications);
      await expectDeliveriesLogged(point, content);
      this.#needs.set(
        folder.pointKey(sequence),
        point.bundles.map((bundle) => folder.bundleKey(bundle)),
      );
      this.newest = point;
    }
    for (const [key, needs] of this.#needs) {
      const missing = needs.find((need) => world.store.peek(need) === null);
      if (world.store.peek(key) === null) this.#needs.delete(key);
      else if (missing !== undefined) throw new CheckFailure('RetainedPointIsComplete', `${key} needs ${missing}`);
    }
  }

  /** Waits for a restore point whose end offsets were all recorded after this call. */
  async nextPoint(): Promise<OpenPoint> {
    const { world, nodes } = this.#stage;
    const afterMs = world.wallMs + maxCutMs;
    await this.#stage.until('PointsContinue', 150_000, () => {
      if ((this.newest?.header.timeMs ?? 0) > afterMs) return null;
      return nodes.flatMap(({ services }) => services?.features.backup.warnings()).join();
    });
    return expectDefined(this.newest, 'the wait has ended');
  }

  /**
   * Describes something that the backup's garbage collection has yet to delete, or returns null. That is either the first restore
   * point, or an unreferenced bundle that is older than all retained points.
   */
  garbage(): string | null {
    if (this.retained[0] === 1) return 'the first point';
    const needed = new Set([...this.#needs.values()].flat());
    const firstKept = this.#folder?.bundleKey({ sequence: this.retained[0] ?? 0, id: 0 }) ?? '';
    const prefix = firstKept.slice(0, firstKept.lastIndexOf('/'));
    return this.#stage.world.store.keys().find((key) => key.startsWith(prefix) && key < firstKept && !needed.has(key)) ?? null;
  }
}

export async function checkContent(content: Content, applications: BackupApplications): Promise<void> {
  await expectWholeTransactions(content, applications);
  const events = await content.partition('events', 0);
  expectAcknowledged(`events of ${content.name}`, events, applications.events);
  const offset = content.groupOffsets.get(eventsGroup) ?? 0;
  if (offset > events.endOffset) {
    throw new CheckFailure('OffsetIsBehindData', `${content.name} has offset ${offset}, but events end at ${events.endOffset}`);
  }
  expectSameState(content.name, await content.partition('state', 0), applications.state);
}

async function expectWholeTransactions(content: Content, { committed, aborted }: BackupApplications): Promise<void> {
  const fail = (detail: string): CheckFailure => new CheckFailure('TransactionIsWhole', `${content.name}: ${detail}`);
  const partitions: string[][] = [];
  for (const partition of ledgerPartitions) {
    partitions.push((await content.partition('ledger', partition)).records.map(({ value }) => value ?? ''));
  }
  for (const writer of writers) {
    const numbersIn = (values: Iterable<string>): number[] =>
      [...values].flatMap((value) => (value.startsWith(writer) ? Number(value.slice(writer.length)) : []));
    const [first = [], ...others] = partitions.map(numbersIn);
    const other = others.find((numbers) => numbers.join() !== first.join());
    if (other !== undefined) throw fail(`${writer} ends with ${first.at(-1)} in one partition, and ${other.at(-1)} in another`);
    const offset = content.groupOffsets.get(writer);
    if (offset !== first.at(-1)) throw fail(`${writer} has offset ${offset}, but its last transaction is ${first.at(-1)}`);
    const present = new Set(first);
    const lost = numbersIn(committed).find((number) => number < (offset ?? 0) && !present.has(number));
    const revived = numbersIn(aborted).find((number) => present.has(number));
    if (lost !== undefined || revived !== undefined) throw fail(`${writer} has the wrong outcome for ${lost ?? revived}`);
  }
}

export function expectAcknowledged(name: string, found: PartitionContent, acknowledged: ReadonlyMap<number, Entry>): void {
  const values = new Map(found.records.map(({ offset, value }) => [offset, value]));
  for (const [offset, { value }] of acknowledged) {
    if (offset < found.startOffset || offset >= found.endOffset || values.get(offset) === value) continue;
    throw new CheckFailure('AcknowledgedIsKept', `${name} has ${values.get(offset)} at offset ${offset}, instead of ${value}`);
  }
}

/**
 * Checks a compacted partition's backup. However the log was compacted, each key must have the value that it had at the backup's
 * end offset (H9).
 */
function expectSameState(name: string, found: PartitionContent, acknowledged: ReadonlyMap<number, Entry>): void {
  const history = Array.from({ length: found.endOffset }, (_, offset) => acknowledged.get(offset));
  // Skip the check if the producer has no acknowledgement for some offset, because the expected values are then unknown.
  if (!history.every((entry) => entry !== undefined)) return;
  const stateOf = (entries: readonly Entry[]): Map<string | null, string | null> =>
    new Map(entries.map(({ key, value }) => [key, value]));
  const actual = stateOf(found.records);
  for (const [key, value] of stateOf(history)) {
    if ((actual.get(key) ?? null) === value) continue;
    throw new CheckFailure('CompactedStateIsExact', `${name} has ${actual.get(key)} for ${key}, instead of ${value}`);
  }
}

/**
 * Checks that the restore point's schedule partition has logged the delivery of every record in the target topic. Otherwise, a
 * restored cluster would deliver the record again.
 */
async function expectDeliveriesLogged(point: OpenPoint, content: Content): Promise<void> {
  const loggedMs = (await lastDeliveryMsOf(point, 'later')) ?? Infinity;
  const early = (await content.partition('due', 0)).records.find(({ timestamp }) => timestamp > loggedMs);
  if (early !== undefined) throw new CheckFailure('DeliveredOnce', `${content.name} has ${early.value}, but not its delivery`);
}
