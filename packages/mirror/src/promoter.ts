/**
 * Drives promotions to their end. It runs on the mirror's coordinator and keeps no state of its own, so another broker can take
 * over at any step.
 *
 * 1. Draining topics that were promoted together wait until all have caught up with an idle source. After a sync of their configs
 *    and group offsets without any problem, they move to `finishing`.
 * 2. The partition leaders write their end markers.
 * 3. The group offsets are copied once more, and the topics become writable. A forced promotion skips the offsets, because it
 *    must not depend on the source.
 */
import { errorMessageOf, rethrowIfAssertion, type Clock } from '@jackdaw/base';
import { promotionObstacle, type MirrorProblem, type MirrorTopicStatus } from '@jackdaw/client';
import type { MirrorDefinition } from './definition.ts';
import type { OffsetCopier } from './offset-copier.ts';
import { Problems } from './problems.ts';
import type { FinishedCopy, TargetCluster, TopicCopy } from './target.ts';
import { syncCopies, type SyncContext } from './topic-sync.ts';

export interface PromoterOptions {
  readonly definition: () => MirrorDefinition;
  readonly target: TargetCluster;
  readonly offsets: OffsetCopier;
  readonly clock: Clock;
  /** Connects to the source cluster. */
  readonly beginSync: (problems: Problems) => Promise<SyncContext>;
  readonly log: (message: string) => void;
}

type Progress = ReadonlyMap<string, MirrorTopicStatus>;

const retryBackoffMs = 1_000;

export class Promoter {
  readonly #options: PromoterOptions;
  /** True during the steps that use the source. They run in the background, so that they cannot delay a forced promotion. */
  #isSyncing = false;
  #retryAtMs = 0;
  #syncProblems: readonly MirrorProblem[] = [];
  #stepProblems: readonly MirrorProblem[] = [];

  constructor(options: PromoterOptions) {
    this.#options = options;
  }

  get problems(): readonly MirrorProblem[] {
    return [...this.#syncProblems, ...this.#stepProblems];
  }

  /** Advances every promotion that can advance. Returns false if none is in progress. */
  async step(): Promise<boolean> {
    const { target, definition, clock, log } = this.#options;
    const copies = target.copiesOf(definition().name).filter(({ state }) => state !== 'mirroring');
    if (copies.every(({ state }) => state === 'promoting')) this.#syncProblems = [];
    const problems = new Problems(log);
    if (copies.length > 0) {
      await problems.attempt('promotion', '', 'cannot complete the promotion', async () => {
        const progress = await target.progressOf(copies);
        await this.#complete(finishedAmong(copies, 'promoting', progress));
        if (!this.#isSyncing && clock.monotonicMs() >= this.#retryAtMs) void this.#advanceWithSource(copies, progress);
      });
    }
    this.#stepProblems = problems.list;
    return copies.length > 0;
  }

  async #advanceWithSource(copies: readonly TopicCopy[], progress: Progress): Promise<void> {
    const finished = finishedAmong(copies, 'finishing', progress);
    const draining = Map.groupBy(
      copies.filter(({ state }) => state === 'draining'),
      ({ promotionId }) => promotionId,
    );
    const drained = [...draining.values()].filter((promotion) => this.#isDrained(promotion, progress));
    if (finished.length === 0 && drained.length === 0) return;
    this.#isSyncing = true;
    const problems = new Problems(this.#options.log);
    try {
      const context = await this.#options.beginSync(problems);
      if (finished.length > 0) {
        await this.#copyOffsets(context, finished);
        await this.#complete(finished);
      }
      for (const promotion of drained) await this.#finish(context, promotion);
    } catch (error) {
      rethrowIfAssertion(error);
      problems.add('promotion', '', errorMessageOf(error));
    }
    this.#syncProblems = problems.list.map(({ resource, message }) => ({
      kind: 'promotion',
      resource,
      message: `the promotion is waiting: ${message}`,
    }));
    if (this.#syncProblems.length > 0) this.#retryAtMs = this.#options.clock.monotonicMs() + retryBackoffMs;
    this.#isSyncing = false;
  }

  #isDrained(copies: readonly TopicCopy[], progress: Progress): boolean {
    const { promotionIdleMs, isPaused } = this.#options.definition();
    return (
      !isPaused &&
      copies.every(({ name }) => {
        const status = progress.get(name);
        return status !== undefined && promotionObstacle(status, promotionIdleMs) === null;
      })
    );
  }

  async #finish(context: SyncContext, copies: readonly TopicCopy[]): Promise<void> {
    const { target, definition, problems, signal } = context;
    const problemsBefore = problems.list.length;
    await syncCopies(context, copies);
    await this.#copyOffsets(context, copies);
    // Check again that the topics are caught up. The sync may have added partitions, and the source may have received writes
    // meanwhile.
    const isStillDrained = this.#isDrained(copies, await target.progressOf(copies));
    if (isStillDrained && problems.list.length === problemsBefore && !signal.aborted) {
      await target.finishCopies(definition.name, copies);
    }
  }

  async #copyOffsets(context: SyncContext, copies: readonly TopicCopy[]): Promise<void> {
    if (context.definition.copiesOffsets) await this.#options.offsets.copy(context, copies, { isLast: true });
    // Fail if this broker has stopped coordinating the mirror, because an interrupted round has not copied every group's offsets.
    context.signal.throwIfAborted();
  }

  async #complete(copies: readonly FinishedCopy[]): Promise<void> {
    if (copies.length === 0) return;
    const { target, definition, log } = this.#options;
    const { name: mirror } = definition();
    const sources = copies.map(({ sourceTopic }) => sourceTopic);
    if (!(await target.exclude(mirror, sources))) {
      log(`topics.exclude is full: ${sources.join(', ')} would be mirrored again if deleted from this cluster`);
    }
    await target.completeCopies(mirror, copies);
  }
}

/** Returns the copies in this state whose partitions have all replicated their end markers. */
function finishedAmong(copies: readonly TopicCopy[], state: TopicCopy['state'], progress: Progress): FinishedCopy[] {
  return copies.flatMap((copy) => {
    const status = copy.state === state ? progress.get(copy.name) : undefined;
    const copiedEndOffsets = (status?.partitions ?? []).flatMap(({ isFinished, copiedEndOffset }) =>
      isFinished && copiedEndOffset !== null ? [copiedEndOffset] : [],
    );
    return copiedEndOffsets.length === status?.partitionCount ? [{ ...copy, copiedEndOffsets }] : [];
  });
}
