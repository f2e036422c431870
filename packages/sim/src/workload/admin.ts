/**
 * An admin client that creates, expands, alters and deletes topics, requests elections, and describes the cluster.
 *
 * Each change is a single attempt on one of its own uniquely named topics, and is recorded in the history. Once the cluster has
 * healed, every acknowledged change must be in effect.
 */
import { createPartitions, createTopics, deleteTopics, electLeaders, type Cluster, type Outcome } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { noValue, unknownValue, Register } from '../history/register.ts';
import type { SimClient } from '../node/sim-client.ts';
import { checkRandomView, readSettings, setTopicConfig } from './admin-views.ts';
import { withRetries, pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';
import { uncleanPrefix } from './plan.ts';

const meanPauseMs = 600;
/** The maximum number of topics that the admin client has at a time. */
const maxTopics = 3;
const maxPartitions = 4;
const finalReadBackoffMs = 200;
/** How long brokers may lag behind the controller after the cluster has healed. */
const finalReadTimeoutMs = 15_000;

/** The storage configs that the admin client sets on its topics, with their possible values. */
const configs: readonly (readonly [key: string, values: readonly string[]])[] = [
  ['min.insync.replicas', ['1', '2']],
  ['retention.ms', ['1000', '60000', '604800000']],
  ['segment.bytes', ['1048576', '2097152']],
  ['max.message.bytes', ['65536', '1048588']],
  ['cleanup.policy', ['delete', 'compact']],
];

/**
 * The errors that prove that a request changed nothing. "Already exists" and "unknown topic" are not included, because the
 * broker may have retried a request that had already succeeded.
 */
const definiteErrors: ReadonlySet<number> = new Set([ErrorCode.INVALID_REPLICATION_FACTOR, ErrorCode.INVALID_CONFIG]);

export function startAdmin(context: WorkloadContext): void {
  if (!context.plan.workload.hasAdmin) return;
  const client = context.newClient('admin', singleAttempt);
  const admin = new Admin(context, client);
  context.run(client, 'administrate', () => admin.run());
}

interface OwnTopic {
  readonly name: string;
  partitions: number;
}

class Admin {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  /** The values that each setting may currently have, based on the changes that this client has attempted so far. */
  readonly #registers = new Map<string, Register>();
  readonly #topics: OwnTopic[] = [];
  #created = 0;
  #finalReadDeadlineMs: number | undefined;

  constructor(context: WorkloadContext, client: SimClient) {
    this.#context = context;
    this.#client = client;
  }

  async run(): Promise<void> {
    const cluster = await this.#context.connect(this.#client);
    while (!this.#context.isDraining) {
      await this.#client.sleep(pauseOf(this.#client.prng, meanPauseMs));
      await this.#attempt(cluster, () => this.#act(cluster));
    }
    while (!(await this.#finalRead(cluster))) await this.#client.sleep(finalReadBackoffMs);
    await cluster.close();
  }

  async #attempt(cluster: Cluster, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#context.recordError(this.#client.name, error, 'administrate');
      await cluster.fetchMetadata(null).catch(() => undefined);
    }
  }

  #act(cluster: Cluster): Promise<void> {
    const { prng } = this.#client;
    const topic = this.#topics.length === 0 ? undefined : pick(prng, this.#topics);
    if (topic === undefined || (this.#topics.length < maxTopics && prng.chance(0.3))) return this.#create(cluster);
    const actions = [
      () => this.#delete(cluster, topic),
      () => this.#extend(cluster, topic),
      () => this.#alter(cluster, topic),
      () => this.#elect(cluster, topic),
      () => checkRandomView(this.#context, this.#client, cluster),
    ];
    return pick(prng, actions)();
  }

  /**
   * Attempts one change and records the attempt in the history. If the new value is not known in advance, it is taken from the
   * result of the attempt. Returns whether the change succeeded.
   */
  async #change(name: string, value: string, work: () => Promise<ChangeOutcome>): Promise<boolean> {
    this.#recordValue(name, value, 'invoke');
    let outcome: ChangeOutcome;
    try {
      outcome = await work();
    } catch (error) {
      this.#recordValue(name, value, 'info');
      throw error;
    }
    if (outcome.error === undefined) this.#recordValue(name, outcome.value ?? value, 'ok');
    else {
      this.#recordValue(name, value, definiteErrors.has(outcome.error.code) ? 'fail' : 'info');
      this.#context.recordError(this.#client.name, outcome.error, name);
    }
    return outcome.error === undefined;
  }

  /** Records an event in the history, and updates this client's own record of the setting's possible values. */
  #recordValue(name: string, value: string, type: 'invoke' | 'ok' | 'fail' | 'info' | 'read'): void {
    this.#context.recorder.add({ op: 'setting', type, process: this.#client.name, name, value });
    const register = this.#registers.get(name) ?? new Register(noValue);
    this.#registers.set(name, register);
    if (type === 'invoke' || type === 'ok' || type === 'fail') register[type](value);
  }

  async #create(cluster: Cluster): Promise<void> {
    const { prng } = this.#client;
    const isUnclean = this.#context.plan.workload.mayElectUnclean && prng.chance(0.5);
    const name = `${isUnclean ? uncleanPrefix : 'scratch-'}${++this.#created}`;
    const partitions = prng.between(1, 2);
    const replicationFactor = prng.between(1, Math.min(3, this.#context.cluster.nodes.length));
    this.#topics.push({ name, partitions });
    const isDone = await this.#change(`topic ${name}`, unknownValue, async () => {
      const [created] = await createTopics(cluster, [{ name, partitions, replicationFactor }], {
        timeoutMs: withRetries.requestTimeoutMs,
      });
      if (created === undefined) throw new RangeError(`the response leaves out ${name}`);
      return { name, error: created.error, value: created.topicId };
    }).catch((error: unknown) => {
      this.#recordValue(`partitions of ${name}`, String(partitions), 'invoke');
      throw error;
    });
    this.#recordValue(`partitions of ${name}`, String(partitions), 'invoke');
    if (isDone) this.#recordValue(`partitions of ${name}`, String(partitions), 'ok');
  }

  async #delete(cluster: Cluster, topic: OwnTopic): Promise<void> {
    this.#topics.splice(this.#topics.indexOf(topic), 1);
    await this.#change(`topic ${topic.name}`, noValue, () =>
      first(topic.name, deleteTopics(cluster, [topic.name], { timeoutMs: withRetries.requestTimeoutMs })),
    );
  }

  async #extend(cluster: Cluster, topic: OwnTopic): Promise<void> {
    if (topic.partitions >= maxPartitions) return;
    const partitions = ++topic.partitions;
    const { name } = topic;
    await this.#change(`partitions of ${name}`, String(partitions), () =>
      first(name, createPartitions(cluster, [{ name, partitions }], { timeoutMs: withRetries.requestTimeoutMs })),
    );
  }

  async #alter(cluster: Cluster, { name }: OwnTopic): Promise<void> {
    const { prng } = this.#client;
    const [key, values] = pick(prng, configs);
    const value = pick(prng, values);
    await this.#change(`${key} of ${name}`, value, () => setTopicConfig(cluster, { topic: name, key, value }));
  }

  async #elect(cluster: Cluster, { name, partitions }: OwnTopic): Promise<void> {
    const { prng } = this.#client;
    const own = { topic: name, partition: prng.below(partitions) };
    if (name.startsWith(uncleanPrefix) && prng.chance(0.5)) await electLeaders(cluster, 'unclean', [own]);
    else {
      const { topic, partition } = pick(prng, this.#context.partitions);
      await electLeaders(cluster, 'preferred', prng.chance(0.3) ? null : [prng.chance(0.5) ? own : { topic, partition }]);
    }
  }

  /**
   * Reads all settings and records the result in the history. If the result is unexpected and the deadline has not passed yet,
   * it is not recorded, so that the caller can retry the read. Returns whether the result was recorded.
   */
  async #finalRead(cluster: Cluster): Promise<boolean> {
    const { nowMs } = this.#context.cluster.world.loop;
    this.#finalReadDeadlineMs ??= nowMs + finalReadTimeoutMs;
    let found: ReadonlyMap<string, string> | undefined;
    await this.#attempt(cluster, async () => {
      found = await readSettings(cluster, [...this.#registers.keys()]);
    });
    if (found === undefined) return false;
    const isRight = [...found].every(([name, value]) => this.#registers.get(name)?.allows(value) === true);
    if (!isRight && nowMs < this.#finalReadDeadlineMs) return false;
    for (const [name, value] of found) this.#recordValue(name, value, 'read');
    return true;
  }
}

type ChangeOutcome = Outcome & { readonly value?: string };

async function first(name: string, outcomes: Promise<readonly Outcome[]>): Promise<Outcome> {
  const [outcome] = await outcomes;
  if (outcome === undefined) throw new RangeError(`the response leaves out ${name}`);
  return outcome;
}
