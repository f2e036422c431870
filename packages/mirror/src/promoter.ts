/**
 * Drives promotions to their end. It runs on the mirror's coordinator and keeps no state of its own, so another broker can take
 * over at any step.
 *
 * 1. Draining topics that were promoted together wait until all have caught up with a source that is idle, and has no open
 *    transactions or running consumers. After a sync of their ACLs, configs, group offsets and job states, they move to
 *    `finishing`, unless there is a problem that the operator has not accepted.
 * 2. The partition leaders write their end markers.
 * 3. The group offsets and job states are copied once more, and the topics become writable. A forced promotion skips that,
 *    because it must not depend on the source.
 */
import { errorMessageOf, pushAll, rethrowIfAssertion, type Clock } from '@jackdaw/base';
import { promotionObstacle, type MirrorProblem, type MirrorTopicStatus } from '@jackdaw/client';
import type { AclCopier } from './acl-copier.ts';
import type { MirrorDefinition } from './definition.ts';
import { isFindingCode, type FindingCode } from './finding-codes.ts';
import { copyJobStates } from './job-states.ts';
import type { OffsetCopier } from './offset-copier.ts';
import { Problems } from './problems.ts';
import { reportOpenTransactions, reportRunningConsumers } from './source-activity.ts';
import type { FinishedCopy, TargetCluster, TopicCopy } from './target.ts';
import { syncCopies, type SyncContext } from './topic-sync.ts';

export interface PromoterOptions {
  readonly definition: () => MirrorDefinition;
  readonly target: TargetCluster;
  readonly acls: AclCopier;
  readonly offsets: OffsetCopier;
  readonly clock: Clock;
  /** Connects to the source cluster. */
  readonly beginSync: (problems: Problems) => Promise<SyncContext>;
  readonly log: (message: string) => void;
}

type Progress = ReadonlyMap<string, MirrorTopicStatus>;

const retryBackoffMs = 1_000;

/** The codes under which a verification lists these kinds of problem. Any other kind is its own code. */
const codesByKind: ReadonlyMap<string, readonly FindingCode[]> = new Map([
  ['acl', ['acl-missing', 'source-unreadable']],
  ['group', ['group-missing', 'group-behind', 'source-unreadable']],
]);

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
    const obstacles: MirrorProblem[] = [];
    try {
      for (const promotion of Map.groupBy(finished, ({ promotionId }) => promotionId).values()) {
        pushAll(obstacles, await this.#makeWritable(promotion));
      }
      for (const promotion of drained) pushAll(obstacles, await this.#finish(promotion));
    } catch (error) {
      rethrowIfAssertion(error);
      const problems = new Problems(this.#options.log);
      problems.add('promotion', '', errorMessageOf(error));
      pushAll(obstacles, problems.list);
    }
    this.#syncProblems = obstacles.map(({ kind, resource, message }) => ({
      kind: 'promotion',
      resource,
      message: `the promotion is waiting: ${message}${isFindingCode(kind) ? ` (${kind})` : ''}`,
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

  /** Moves drained topics to `finishing`. Returns the problems that prevent it. */
  async #finish(copies: readonly TopicCopy[]): Promise<MirrorProblem[]> {
    const context = await this.#options.beginSync(new Problems(this.#options.log));
    const { target, definition, problems, signal } = context;
    await this.#options.acls.copy(context);
    await syncCopies(context, copies);
    await reportOpenTransactions(context, copies);
    if (definition.copiesOffsets) await reportRunningConsumers(context, copies);
    await this.#copyProgress(context, copies);
    // Check again that the topics are caught up. The sync may have added partitions, and the source may have received writes
    // meanwhile.
    const isStillDrained = this.#isDrained(copies, await target.progressOf(copies));
    // If the accepted codes cannot be recorded, leave those obstacles to the client's check, or they could not be accepted.
    const obstacles = unaccepted(problems.list, copies).filter(
      ({ kind }) => target.supportsCompleteMoves || !isFindingCode(kind),
    );
    if (isStillDrained && obstacles.length === 0 && !signal.aborted) await target.finishCopies(definition.name, copies);
    return obstacles;
  }

  /** Completes the promotion of finished topics, unless finished jobs would run again. Returns the problems that prevent it. */
  async #makeWritable(copies: readonly FinishedCopy[]): Promise<MirrorProblem[]> {
    const context = await this.#options.beginSync(new Problems(this.#options.log));
    await this.#copyProgress(context, copies);
    const obstacles = unaccepted(context.problems.list, copies).filter(({ kind }) => kind === 'job-states');
    if (obstacles.length === 0) await this.#complete(copies);
    return obstacles;
  }

  async #copyProgress(context: SyncContext, copies: readonly TopicCopy[]): Promise<void> {
    if (context.definition.copiesOffsets) {
      await this.#options.offsets.copy(context, copies, { isLast: true });
      await copyJobStates(context, copies);
    }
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

function unaccepted(problems: readonly MirrorProblem[], copies: readonly TopicCopy[]): MirrorProblem[] {
  const isAccepted = (code: string): boolean => copies.every(({ accepted }) => accepted.includes(code));
  return problems.filter(({ kind }) => !(codesByKind.get(kind) ?? [kind]).some(isAccepted));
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
