/**
 * Synchronizes a mirror's metadata: topics, partition counts, configs, committed offsets, ACLs and quotas. It also makes topics
 * writable once their mirroring has ended.
 *
 * One broker does this for each mirror. Every round starts from the current state of both clusters, so another broker can take
 * over at any time.
 */
import { errorMessageOf } from '@jackdaw/base';
import {
  describeConfigs,
  listAcls,
  listQuotas,
  listTopicsInPages,
  sleepUnlessAborted,
  type Cluster,
  type DescribedConfigs,
  type TopicMetadata,
} from '@jackdaw/client';
import { zeroUuid } from '@jackdaw/protocol';
import type { MirrorDefinition } from './definition.ts';
import type { Connect, MirrorHost } from './host.ts';
import { isSelected } from './names.ts';
import { OffsetCopier } from './offset-copier.ts';
import type { NewMirroredTopic, TargetCluster } from './target.ts';
import { isClusterSpecific, settingChanges, settingsToCopy, skippedSettings } from './topic-settings.ts';

export interface MetadataCopierOptions {
  readonly definition: () => MirrorDefinition;
  readonly host: MirrorHost;
  readonly connect: Connect;
  readonly target: TargetCluster;
}

/** The configs that mark a topic as mirrored. Removing them makes it a normal topic. */
const mirrorKeys = ['mirror.name', 'mirror.source.topic', 'mirror.source.topic.id', 'mirror.topic.state'] as const;
/** The polling interval during a promotion. It is short, because an operator is waiting. */
const endingMs = 200;
/**
 * The maximum number of topics per DescribeConfigs request. Each has about 40 configs, and a larger response would block the
 * event loop.
 */
const maxTopicsAtOnce = 100;
const maxReportedConfigs = 100;

export class MetadataCopier {
  readonly #options: MetadataCopierOptions;
  readonly #closing = new AbortController();
  readonly #offsets: OffsetCopier;
  #connecting: Promise<Cluster> | null = null;
  #interrupt = new AbortController();
  #endingChanged = new AbortController();

  constructor(options: MetadataCopierOptions) {
    this.#options = options;
    this.#offsets = new OffsetCopier(options);
    void this.#run();
    void this.#endCopies();
  }

  /** Starts a round immediately, after an operator has changed the mirror or one of its topics. */
  onChange(): void {
    this.#interrupt.abort();
    this.#endingChanged.abort();
  }

  close(): void {
    this.#closing.abort();
    this.#offsets.close();
    this.onChange();
    void this.#connecting?.then(
      (cluster) => cluster.close(),
      () => undefined,
    );
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      this.#interrupt = new AbortController();
      const definition = this.#options.definition();
      if (!definition.isPaused) await this.#reportingErrors(() => this.#copyAll(definition));
      await this.#sleep(definition.refreshMs, this.#interrupt.signal);
    }
  }

  /** Completes promotions. This is a separate loop, because the main loop blocks while the source is unreachable. */
  async #endCopies(): Promise<void> {
    while (!this.#isClosed) {
      this.#endingChanged = new AbortController();
      const definition = this.#options.definition();
      const areEnding = await this.#endSome(definition);
      await this.#sleep(areEnding ? endingMs : definition.refreshMs, this.#endingChanged.signal);
    }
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

  /** Runs one synchronization round. A failing step does not prevent the others. */
  async #copyAll(definition: MirrorDefinition): Promise<void> {
    const cluster = await this.#connected();
    const { target } = this.#options;
    await this.#reportingErrors(() => this.#copyTopics(cluster, definition));
    if (definition.copiesOffsets) await this.#reportingErrors(() => this.#offsets.copyAll(cluster, definition));
    if (definition.copiesAcls) await this.#reportingErrors(async () => target.addAcls(await listAcls(cluster)));
    if (definition.copiesQuotas) await this.#reportingErrors(async () => target.setQuotas(await listQuotas(cluster)));
  }

  async #copyTopics(cluster: Cluster, definition: MirrorDefinition): Promise<void> {
    const { target } = this.#options;
    const all = await listTopicsInPages(cluster);
    const selected = all.filter(
      ({ name, isInternal, errorCode }) => errorCode === 0 && !isInternal && isSelected(name, definition.topics),
    );
    const unsupported = new Set<string>();
    for (let start = 0; start < selected.length && !this.#isClosed; start += maxTopicsAtOnce) {
      const topics = selected.slice(start, start + maxTopicsAtOnce);
      const described = await describeConfigs(
        cluster,
        topics.map(({ name }) => ({ type: 'topic', name })),
      );
      this.#reportUnknown(topics, described);
      const created: NewMirroredTopic[] = [];
      for (const [i, topic] of topics.entries()) {
        const configs = described[i];
        if (configs === undefined || configs.error !== undefined) continue;
        const settings = settingsToCopy(configs.entries, (name, value) => target.isSetting(name, value));
        for (const key of skippedSettings(configs.entries, settings)) if (!isClusterSpecific(key)) unsupported.add(key);
        const name = definition.prefix + topic.name;
        const here = target.topic(name);
        if (here === null) created.push(newTopic(definition, { name, topic, settings }));
        else if (here.settings.get('mirror.name') === definition.name) {
          await this.#reportingErrors(() => this.#update(name, { topic, settings }));
        }
      }
      if (created.length > 0 && !this.#isClosed) await this.#reportingErrors(() => target.createTopics(created));
    }
    if (unsupported.size > 0) {
      const names = [...unsupported].toSorted().slice(0, maxReportedConfigs).join(', ');
      this.#report(`these topic configs are not copied, because this cluster does not accept them or their values: ${names}`);
    }
  }

  #reportUnknown(topics: readonly TopicMetadata[], described: readonly DescribedConfigs[]): void {
    for (const [i, { name }] of topics.entries()) {
      const problem = described[i]?.error?.message;
      if (problem !== undefined)
        this.#report(`topic ${name} is not mirrored, because its configs cannot be described in the source cluster: ${problem}`);
    }
  }

  async #update(
    name: string,
    { topic, settings }: { readonly topic: TopicMetadata; readonly settings: ReadonlyMap<string, string> },
  ): Promise<void> {
    const { target } = this.#options;
    const here = target.topic(name);
    const sourceId = here?.settings.get('mirror.source.topic.id') ?? '';
    // If the source topic was recreated, its partitions have already stopped mirroring and report the error.
    if (here === null || (sourceId !== '' && topic.topicId !== sourceId)) return;
    if (topic.partitions.length > here.partitions) await target.addPartitions(name, topic.partitions.length);
    const changes = settingChanges(here.settings, settings);
    if (changes.size > 0) await target.changeTopic(name, changes);
  }

  /** Makes topics writable once all their partitions have finished mirroring. Returns true if any promotion was in progress. */
  async #endSome(definition: MirrorDefinition): Promise<boolean> {
    const { target } = this.#options;
    const stateOf = (name: string): string => target.topic(name)?.settings.get('mirror.topic.state') ?? 'mirroring';
    const ending = target.topicsOf(definition.name).filter((name) => stateOf(name) !== 'mirroring');
    if (ending.length === 0) return false;
    await this.#reportingErrors(async () => {
      const progress = await target.progressOf(ending);
      const finished = ending.filter((name) => {
        const partitions = progress.get(name) ?? [];
        return partitions.length === target.topic(name)?.partitions && partitions.every(({ isFinished }) => isFinished);
      });
      // An immediate promotion must not depend on the source, so it keeps the offsets from the last round.
      await this.#open(
        definition,
        finished.filter((name) => stateOf(name) === 'promoting'),
      );
      const complete = finished.filter((name) => stateOf(name) === 'finishing');
      if (complete.length === 0) return;
      // Copy the committed offsets one last time, now that all records are here.
      if (definition.copiesOffsets) await this.#offsets.copyAll(await this.#connected(), definition, { isLast: true });
      await this.#open(definition, complete);
    });
    return true;
  }

  async #open({ name: mirror }: MirrorDefinition, topics: readonly string[]): Promise<void> {
    const { target } = this.#options;
    if (topics.length === 0 || this.#isClosed) return;
    const sources = topics.map((name) => target.topic(name)?.settings.get('mirror.source.topic') ?? name);
    if (!(await target.exclude(mirror, sources))) {
      this.#report(`topics.exclude is full: ${sources.join(', ')} would be mirrored again if deleted from this cluster`);
    }
    for (const name of topics) {
      await this.#reportingErrors(() => target.changeTopic(name, new Map(mirrorKeys.map((key) => [key, null]))));
    }
  }

  async #reportingErrors(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!this.#isClosed) this.#report(errorMessageOf(error));
    }
  }

  #report(text: string): void {
    this.#options.host.onProblem({ mirror: this.#options.definition().name, text });
  }

  async #sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    const { scheduler } = this.#options.host.platform;
    await sleepUnlessAborted(scheduler, delayMs, signal).catch(() => undefined);
  }
}

function newTopic(
  { name: mirror }: MirrorDefinition,
  {
    name,
    topic,
    settings,
  }: { readonly name: string; readonly topic: TopicMetadata; readonly settings: ReadonlyMap<string, string> },
): NewMirroredTopic {
  const source = new Map([
    ['mirror.name', mirror],
    ['mirror.source.topic', topic.name],
    ['mirror.source.topic.id', topic.topicId === zeroUuid ? '' : topic.topicId],
  ]);
  const replicas = topic.partitions[0]?.replicas.length ?? 1;
  return { name, partitions: topic.partitions.length, replicas, settings: new Map([...settings, ...source]) };
}
