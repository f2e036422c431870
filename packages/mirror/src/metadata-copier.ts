/**
 * Coordinates a mirror: syncs its topics, configs, group offsets, ACLs and quotas, and drives its promotions.
 *
 * One broker does this for each mirror. Every round starts from the current state of both clusters, so another broker can take
 * over at any time.
 */
import { errorMessageOf, rethrowIfAssertion } from '@jackdaw/base';
import { listTopicsInPages, sleepUnlessAborted, type Cluster, type MirrorProblem } from '@jackdaw/client';
import { AclCopier, reportMissingAuthorizer } from './acl-copier.ts';
import type { MirrorDefinition } from './definition.ts';
import type { Connect, MirrorHost } from './host.ts';
import { isSelected } from './names.ts';
import { OffsetCopier } from './offset-copier.ts';
import { Problems } from './problems.ts';
import { Promoter } from './promoter.ts';
import { QuotaCopier } from './quota-copier.ts';
import type { TargetCluster } from './target.ts';
import { syncTopics, type SyncContext } from './topic-sync.ts';

export interface MetadataCopierOptions {
  readonly definition: () => MirrorDefinition;
  readonly host: MirrorHost;
  readonly connect: Connect;
  readonly target: TargetCluster;
}

export interface SyncStatus {
  /** The time since a round last reached the source, or null if none has. */
  readonly lastSyncAgeMs: number | null;
  readonly problems: readonly MirrorProblem[];
}

/** The polling interval during a promotion. It is short, because an operator is waiting. */
const promotionPollMs = 200;
/**
 * The short delay before the next sync after a new problem appears. The cause is often a coordinator that is still loading, and
 * the status should not show that for a whole refresh interval.
 */
const firstRetryMs = 1_000;

export class MetadataCopier {
  readonly #options: MetadataCopierOptions;
  readonly #closing = new AbortController();
  readonly #acls = new AclCopier();
  readonly #quotas = new QuotaCopier();
  readonly #offsets: OffsetCopier;
  readonly #promoter: Promoter;
  #connecting: Promise<Cluster> | null = null;
  #interrupt = new AbortController();
  #promotionChanged = new AbortController();
  #problems: readonly MirrorProblem[] = [];
  #lastSyncMs: number | null = null;

  constructor(options: MetadataCopierOptions) {
    this.#options = options;
    const { clock } = options.host.platform;
    this.#offsets = new OffsetCopier(clock);
    this.#promoter = new Promoter({
      definition: options.definition,
      target: options.target,
      acls: this.#acls,
      offsets: this.#offsets,
      clock,
      beginSync: (problems) => this.#beginSync(problems),
      log: (text) => this.#log(text),
    });
    void this.#syncRepeatedly();
    void this.#promoteRepeatedly();
  }

  get status(): SyncStatus {
    const lastSyncAgeMs = this.#lastSyncMs === null ? null : this.#nowMs() - this.#lastSyncMs;
    return { lastSyncAgeMs, problems: [...this.#promoter.problems, ...this.#problems] };
  }

  /** Starts a round immediately, after an operator has changed the mirror or one of its topics. */
  onChange(): void {
    this.#interrupt.abort();
    this.#promotionChanged.abort();
  }

  close(): void {
    this.#closing.abort();
    this.onChange();
    void this.#connecting?.then(
      (cluster) => cluster.close(),
      () => undefined,
    );
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async #syncRepeatedly(): Promise<void> {
    while (!this.#isClosed) {
      this.#interrupt = new AbortController();
      const { isPaused, refreshMs } = this.#options.definition();
      const hadProblems = this.#problems.length > 0;
      if (!isPaused) await this.#sync();
      const isNewProblem = !hadProblems && this.#problems.length > 0;
      await this.#sleep(isNewProblem ? Math.min(refreshMs, firstRetryMs) : refreshMs, this.#interrupt.signal);
    }
  }

  /** Advances promotions in a loop of its own, because the sync loop blocks while the source is unreachable. */
  async #promoteRepeatedly(): Promise<void> {
    while (!this.#isClosed) {
      this.#promotionChanged = new AbortController();
      const isPromoting = await this.#promoter.step();
      await this.#sleep(isPromoting ? promotionPollMs : this.#options.definition().refreshMs, this.#promotionChanged.signal);
    }
  }

  /** Runs one round. Once the source has listed its topics, a failing step does not prevent the others. */
  async #sync(): Promise<void> {
    const problems = new Problems((text) => this.#log(text));
    let context: SyncContext;
    let sourceTopics: string[];
    try {
      context = await this.#beginSync(problems);
      const topics = await listTopicsInPages(context.source);
      sourceTopics = topics.map(({ name }) => name);
      // List the source's topics, then copy its ACLs, and only then create the local topics, so that a new topic is never
      // readable without its DENY rules.
      const { prefix, topics: selection } = context.definition;
      const selected = topics.filter(({ name, isInternal }) => !isInternal && isSelected(name, selection));
      reportMissingAuthorizer(context);
      const mayCreate = await this.#acls.copy(
        context,
        selected.map(({ name }) => prefix + name),
      );
      await syncTopics(context, topics, { mayCreate });
    } catch (error) {
      rethrowIfAssertion(error);
      problems.add('source', '', `cannot sync the topics of the source cluster: ${errorMessageOf(error)}`);
      // Keep the problems from earlier syncs, because this failed sync could not check whether they are gone.
      const current = new Set(problems.list.map(({ message }) => message));
      const earlier = this.#problems.filter(({ kind, message }) => kind !== 'source' && !current.has(message));
      this.#problems = [...problems.list.filter(({ kind }) => kind === 'source'), ...earlier];
      return;
    }
    const { target, definition } = context;
    if (definition.copiesOffsets) {
      await problems.attempt('group', '', 'cannot copy the offsets of groups', () =>
        this.#offsets.copy(context, target.copiesOf(definition.name), { isLast: false, sourceTopics }),
      );
    }
    if (definition.copiesQuotas) {
      await problems.attempt('quota', '', 'cannot copy the quotas', () => this.#quotas.copy(context));
    }
    this.#problems = problems.list;
    this.#lastSyncMs = this.#nowMs();
  }

  async #beginSync(problems: Problems): Promise<SyncContext> {
    const { target, definition } = this.#options;
    const source = await this.#connected();
    return { source, target, definition: definition(), problems, signal: this.#closing.signal };
  }

  /** Returns the source connection that both loops share, reconnecting if necessary. */
  async #connected(): Promise<Cluster> {
    const before = this.#connecting;
    const known = await before?.catch(() => undefined);
    if (known !== undefined && !known.isClosed) return known;
    if (this.#connecting === before) this.#connecting = this.#options.connect();
    const cluster = await (this.#connecting ?? this.#options.connect());
    if (this.#isClosed) await cluster.close();
    return cluster;
  }

  #log(text: string): void {
    if (!this.#isClosed) this.#options.host.onProblem({ mirror: this.#options.definition().name, text });
  }

  #nowMs(): number {
    return this.#options.host.platform.clock.monotonicMs();
  }

  async #sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    const { scheduler } = this.#options.host.platform;
    await sleepUnlessAborted(scheduler, delayMs, signal).catch(() => undefined);
  }
}
