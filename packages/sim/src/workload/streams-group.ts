/**
 * A Kafka Streams application whose processes start, stop and crash, and whose changelog topic is sometimes deleted. After
 * healing, every task must be active, and every stateful task must have its standby. Then the processes stop.
 */
import { deleteTopics, type Cluster } from '@jackdaw/client';
import type { SimClient } from '../node/sim-client.ts';
import { AssignedOwners, viewOfGroup } from './assigned-owners.ts';
import { pauseOf, pick, singleAttempt, withRetries, type WorkloadContext } from './context.ts';
import { StreamsThread, type ThreadOptions } from './streams-thread.ts';

const meanChangeMs = 500;
const pollIntervalMs = 100;
const repartitionTopic = 'streams-rekeyed';
const changelogTopic = 'streams-store';

interface Process {
  readonly processId: string;
  readonly threadCount: number;
  readonly isStatic: boolean;
  /** Empty while the process is down. */
  threads: { readonly client: SimClient; readonly thread: StreamsThread }[];
  starts: number;
}

export function startStreamsGroup(context: WorkloadContext): void {
  const { streamsProcesses = 0 } = context.plan.workload;
  if (streamsProcesses === 0) return;
  const conductor = context.newClient('streams-conductor', singleAttempt);
  const application = new Application(context, conductor, streamsProcesses);
  context.run(conductor, 'lead the streams group to its end', () => application.run());
}

class Application {
  readonly #context: WorkloadContext;
  readonly #conductor: SimClient;
  readonly #owners: AssignedOwners;
  readonly #processes: readonly Process[];
  readonly #topology: ThreadOptions['topology'];
  readonly #taskCounts: { readonly stateless: number; readonly stateful: number };

  constructor(context: WorkloadContext, conductor: SimClient, processes: number) {
    const { prng } = conductor;
    this.#context = context;
    this.#conductor = conductor;
    this.#owners = new AssignedOwners(context);
    this.#processes = Array.from({ length: processes }, (_, i) => {
      return {
        processId: `streams-${i + 1}`,
        threadCount: prng.between(1, 3),
        isStatic: prng.chance(0.3),
        threads: [],
        starts: 0,
      };
    });
    const { topic } = pick(prng, context.partitions);
    this.#taskCounts = {
      stateless: context.partitions.filter((one) => one.topic === topic).length,
      stateful: prng.between(2, 4),
    };
    this.#topology = topologyOf(topic, this.#taskCounts.stateful);
  }

  async run(): Promise<void> {
    const context = this.#context;
    const { prng } = this.#conductor;
    const cluster = await context.connect(this.#conductor);
    for (const process of this.#processes) this.#start(process);
    while (!context.isDraining) {
      await this.#conductor.sleep(pauseOf(prng, meanChangeMs));
      if (prng.chance(0.03)) await this.#deleteChangelog(cluster);
      else this.#change(pick(prng, this.#processes));
    }
    for (const process of this.#processes) if (process.threads.length === 0) this.#start(process);
    while (!this.#isSettled()) await this.#conductor.sleep(pollIntervalMs);
    for (const { thread } of this.#processes.flatMap(({ threads }) => threads)) thread.endSoon(true);
    while (!['Empty', 'Dead', undefined].includes(viewOfGroup(context.cluster)?.state))
      await this.#conductor.sleep(pollIntervalMs);
    await cluster.close();
  }

  #start(process: Process): void {
    const { processId, threadCount, isStatic } = process;
    process.starts++;
    process.threads = Array.from({ length: threadCount }, (_, i) => {
      const name = `${processId}-${i + 1}`;
      const client = this.#context.newClient(`${name}.${process.starts}`, singleAttempt);
      const options = { owners: this.#owners, topology: this.#topology, processId, instanceId: isStatic ? name : null };
      const thread = new StreamsThread(this.#context, client, options);
      this.#context.run(client, 'be a member', () => thread.run());
      return { client, thread };
    });
  }

  /** Starts the process if it is down, and otherwise stops or kills it. */
  #change(process: Process): void {
    if (process.threads.length === 0) return this.#start(process);
    const { prng } = this.#conductor;
    const [isKilled, isForGood] = [prng.chance(0.4), prng.chance(0.5)];
    for (const { client, thread } of process.threads.splice(0)) {
      if (isKilled) client.process.die('killed');
      else thread.endSoon(isForGood);
    }
  }

  async #deleteChangelog(cluster: Cluster): Promise<void> {
    await deleteTopics(cluster, [changelogTopic], { timeoutMs: withRetries.requestTimeoutMs }).catch((error: unknown) => {
      this.#context.recordError(this.#conductor.name, error, `delete ${changelogTopic}`);
    });
  }

  /**
   * Whether the group is stable, every task is active on one thread, and every stateful task has its standby. An active task
   * counts as two claims (one in the group and one on its process's state directory), and a standby as one.
   */
  #isSettled(): boolean {
    const { stateless, stateful } = this.#taskCounts;
    const claims = this.#owners.all();
    const isComplete = claims.length === 2 * (stateless + stateful) + stateful && new Set(claims).size === claims.length;
    return isComplete && viewOfGroup(this.#context.cluster)?.state === 'Stable';
  }
}

function topologyOf(sourceTopic: string, statefulTasks: number): ThreadOptions['topology'] {
  const lists = { sourceTopics: [], stateChangelogTopics: [], repartitionSinkTopics: [], repartitionSourceTopics: [] };
  const blank = { ...lists, sourceTopicRegex: [], copartitionGroups: [] };
  const internal = (name: string, partitions: number) => ({ name, partitions, replicationFactor: 1, topicConfigs: [] });
  const subtopologies = [
    { ...blank, subtopologyId: '0', sourceTopics: [sourceTopic], repartitionSinkTopics: [repartitionTopic] },
    {
      ...blank,
      subtopologyId: '1',
      repartitionSourceTopics: [internal(repartitionTopic, statefulTasks)],
      stateChangelogTopics: [internal(changelogTopic, 0)],
    },
  ];
  return { epoch: 0, subtopologies };
}
