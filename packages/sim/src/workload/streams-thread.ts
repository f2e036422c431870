/**
 * A thread of a Kafka Streams application, as a member of a streams group (KIP-1071). It processes no records, but acquires and
 * revokes tasks, sometimes more slowly than the rebalance timeout allows.
 */
import { apis, isRetriable, KafkaError, type Cluster } from '@jackdaw/client';
import { ErrorCode, type StreamsGroupHeartbeatRequestDraft, type StreamsGroupHeartbeatResponse } from '@jackdaw/protocol';
import type { SimClient } from '../node/sim-client.ts';
import type { AssignedOwners } from './assigned-owners.ts';
import type { WorkloadContext } from './context.ts';
import { assignedGroup } from './plan.ts';

type Request = StreamsGroupHeartbeatRequestDraft;
type Tasks = Record<'activeTasks' | 'standbyTasks', NonNullable<StreamsGroupHeartbeatResponse['activeTasks']>>;

export interface ThreadOptions {
  readonly owners: AssignedOwners;
  readonly topology: NonNullable<Request['topology']>;
  readonly processId: string;
  readonly instanceId: string | null;
}

const rebalanceTimeoutMs = 1_000;
const noTasks: Tasks = { activeTasks: [], standbyTasks: [] };
const expelled: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

export class StreamsThread {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #options: ThreadOptions;
  #epoch = 0;
  #owned = noTasks;
  /** The latest tasks from the coordinator and the time at which the thread will have switched to them, or null. */
  #pending: { readonly tasks: Tasks; readonly readyAtMs: number } | null = null;
  #sendsOwned = true;
  /** The member epoch with which to leave, or null while the thread keeps running. */
  #leaveEpoch: number | null = null;

  constructor(context: WorkloadContext, client: SimClient, options: ThreadOptions) {
    this.#context = context;
    this.#client = client;
    this.#options = options;
    options.owners.add(client, client.name);
  }

  /** Makes the thread leave the group and exit. A static member may leave only temporarily. */
  endSoon(isForGood: boolean): void {
    this.#leaveEpoch = isForGood || this.#options.instanceId === null ? -1 : -2;
  }

  async run(): Promise<void> {
    const cluster = await this.#context.connect(this.#client);
    while (this.#leaveEpoch === null) {
      await this.#client.sleep(await this.#heartbeat(cluster).catch((error: unknown) => this.#recover(cluster, error)));
      if (this.#pending !== null && this.#nowMs >= this.#pending.readyAtMs) this.#own(this.#pending.tasks);
    }
    this.#options.owners.remove(this.#client.name);
    await this.#send(cluster, { memberEpoch: this.#leaveEpoch }).catch((error: unknown) => this.#recover(cluster, error));
    await cluster.close();
  }

  get #nowMs(): number {
    return this.#context.cluster.world.loop.nowMs;
  }

  /** Sends a heartbeat and returns the delay until the next one. */
  async #heartbeat(cluster: Cluster): Promise<number> {
    const { prng } = this.#client;
    const { topology, processId } = this.#options;
    const fields = {
      ...(this.#epoch === 0 && { topology, processId, rebalanceTimeoutMs }),
      ...(this.#sendsOwned && { ...this.#owned, warmupTasks: [] }),
    };
    // After reporting its tasks the thread must not switch to older ones. The response will have the current ones.
    if (this.#sendsOwned) this.#pending = null;
    this.#sendsOwned = false;
    const { memberEpoch, activeTasks, standbyTasks, heartbeatIntervalMs } = await this.#send(cluster, fields);
    this.#epoch = memberEpoch;
    if (activeTasks !== null && standbyTasks !== null) {
      const workMs = prng.chance(0.6) ? 0 : prng.between(1, prng.chance(0.9) ? 400 : 3 * rebalanceTimeoutMs);
      this.#pending = { tasks: { activeTasks, standbyTasks }, readyAtMs: this.#nowMs + workMs };
    }
    return Math.min(heartbeatIntervalMs, Math.max(1, (this.#pending?.readyAtMs ?? Infinity) - this.#nowMs));
  }

  async #send(cluster: Cluster, fields: Partial<Request>): Promise<StreamsGroupHeartbeatResponse> {
    const identity = { groupId: assignedGroup, memberId: this.#client.name, instanceId: this.#options.instanceId };
    const request = { ...identity, memberEpoch: this.#epoch, endpointInformationEpoch: 0, ...fields };
    const response = await cluster.callNode(
      await cluster.coordinatorOf('group', assignedGroup),
      apis.streamsGroupHeartbeat,
      request,
    );
    if (response.errorCode !== ErrorCode.NONE) throw new KafkaError(response.errorCode, response.errorMessage);
    return response;
  }

  /** Prepares the next heartbeat after a failure, and returns the delay until then. */
  async #recover(cluster: Cluster, error: unknown): Promise<number> {
    this.#context.recordError(this.#client.name, error, 'be a member');
    this.#sendsOwned = true;
    if (isRetriable(error)) {
      cluster.forgetCoordinator('group', assignedGroup);
      await cluster.fetchMetadata([]).catch(() => undefined);
    } else if (error instanceof KafkaError && expelled.has(error.code) && this.#leaveEpoch === null) {
      this.#epoch = 0;
      this.#own(noTasks);
    }
    return this.#client.prng.between(1, 100);
  }

  /**
   * Makes `tasks` the tasks that this thread owns, and reports them to the ownership check (D18). No two threads may have the
   * same active task, and no two threads of one process may use the same task's state directory.
   */
  #own(tasks: Tasks): void {
    this.#owned = tasks;
    this.#pending = null;
    this.#sendsOwned = true;
    const { owners, processId } = this.#options;
    const namesOf = (list: Tasks['activeTasks']): string[] =>
      list.flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => `${subtopologyId}_${partition}`));
    const active = namesOf(tasks.activeTasks);
    const stored = [...active, ...namesOf(tasks.standbyTasks)].map((task) => `the state of ${task} in ${processId}`);
    owners.set(this.#client.name, new Set([...active.map((task) => `task ${task}`), ...stored]));
  }
}
