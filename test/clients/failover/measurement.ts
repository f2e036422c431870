/**
 * Runs several applications at once against one cluster, and injects one fault after another.
 *
 * Every group id maps to the same partition of `__consumer_offsets`, so all groups have the same coordinator. After a fault, the
 * broker stays down until every group has recovered or crashed, or the time is up. It then returns and takes its leaderships
 * back, which is measured too.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expectDefined } from '@jackdaw/base';
import { apis, electLeaders, Producer } from '@jackdaw/client';
import { partitionFor } from '@jackdaw/coordinator';
import { retryUntil, until } from '@jackdaw/harness';
import type { FaultCluster } from '../../faults/cluster.ts';
import type { Command } from '../matrix/client.ts';
import {
  Application,
  busyPartitions,
  idlePartitions,
  idleTopic,
  type CommittedOffsets,
  type GroupOutcome,
} from './application.ts';
import type { SentRecord, Window } from './deliveries.ts';
import type { Library } from './libraries.ts';

export const faults = [
  'kill-coordinator',
  'kill-leader',
  'kill-controller',
  'stop-coordinator',
  'stop-leader',
  'stop-controller',
  'silence-coordinator',
] as const;
export type Fault = (typeof faults)[number];

export interface Observation extends GroupOutcome {
  readonly client: string;
  readonly event: Fault | 'return';
}

const offsetsTopic = '__consumer_offsets';
const sendIntervalMs = 200;
/** A fault's window includes the records that were on their way when it happened. */
const windowLeadMs = 1_000;
/** The idle topic gets its next records this long after a fault. */
const windowTailMs = 4_000;
/** A group that has not recovered this long after the end of a fault's window is reported as stalled or uncommitted. */
export const recoveryTimeoutMs = 30_000;
const startTimeoutMs = 240_000;

export class Measurement {
  readonly #cluster: FaultCluster;
  readonly #applications: Application[] = [];
  readonly #idleRecords = new Map<string, SentRecord>();
  #sender: NodeJS.Timeout | undefined;
  #groupCount = 0;

  constructor(cluster: FaultCluster) {
    this.#cluster = cluster;
  }

  async start(installed: ReadonlyMap<Library, Command>): Promise<void> {
    const cluster = this.#cluster;
    await cluster.createAssignedTopic(idleTopic, assignmentsOf(idlePartitions));
    for (const { name } of installed.keys()) await cluster.createAssignedTopic(name, assignmentsOf(busyPartitions));
    // The first lookup of a coordinator creates the offsets topic.
    await (await cluster.client()).callNode(1, apis.findCoordinator, { key: 'any', keyType: 0, coordinatorKeys: ['any'] });
    await cluster.waitForIsrFull(offsetsTopic);
    const offsetsPartitions = (await cluster.partitions(offsetsTopic)).length;
    const newGroupId = (prefix: string): string => {
      for (;;) {
        const id = `${prefix}-${this.#groupCount++}`;
        if (partitionFor(id, offsetsPartitions) === 0) return id;
      }
    };
    const common = { bootstrap: cluster.bootstrap.join(','), logDirectory: cluster.directory, idleRecords: this.#idleRecords };
    this.#sender = setInterval(() => {
      for (const application of this.#applications) application.sendNext();
    }, sendIntervalMs);
    for (const [{ name, recordsPerSend = 1 }, command] of installed) {
      const application = new Application({ ...common, name, recordsPerSend, command, newGroupId });
      this.#applications.push(application);
      // Dozens of processes that start at once can starve each other until their requests time out.
      await until(`${name} has started`, () => application.hasStarted, { timeoutMs: startTimeoutMs });
    }
    await this.#waitUntilHealthy();
  }

  /** Injects the fault and brings the broker back. Returns what each of the two events did to each group. */
  async inject(fault: Fault): Promise<Observation[]> {
    const cluster = this.#cluster;
    const victim = await this.#victimOf(fault);
    const down = await this.#observe(fault, async () => {
      if (fault.startsWith('kill')) await cluster.kill(victim);
      else if (fault.startsWith('stop')) await cluster.terminate(victim);
      else cluster.pause(victim);
    });
    if (fault === 'silence-coordinator') await cluster.kill(victim);
    const isBroken = (library: string, group: string): boolean =>
      down.some((one) => one.client === library && one.group === group && one.state !== 'recovered');
    const back = await this.#observe('return', () => this.#bringBack(victim), isBroken);
    const all = [...down, ...back];
    for (const application of this.#applications) {
      application.replaceBroken(all.filter(({ client }) => client === application.name));
    }
    if (all.some(({ state }) => state !== 'recovered')) await this.#waitUntilHealthy();
    return all;
  }

  stop(): void {
    clearInterval(this.#sender);
    for (const application of this.#applications) application.stop();
  }

  async #victimOf(fault: Fault): Promise<number> {
    const coordinator = await this.#cluster.leaderOf(offsetsTopic, 0);
    const controller = await this.#cluster.controllerId();
    if (fault.endsWith('coordinator')) return coordinator;
    if (fault.endsWith('controller')) return controller;
    const other = this.#cluster.nodeIds.find((id) => id !== coordinator && id !== controller);
    return expectDefined(other, 'the cluster has three brokers');
  }

  async #bringBack(nodeId: number): Promise<void> {
    const cluster = this.#cluster;
    cluster.start(nodeId);
    const topics = [offsetsTopic, idleTopic, ...this.#applications.map(({ name }) => name)];
    for (const topic of topics) await cluster.waitForIsrFull(topic, startTimeoutMs);
    const electPreferred = async (): Promise<true | undefined> => {
      await electLeaders(await cluster.client(), 'preferred', null);
      const partitions = (await Promise.all(topics.map((topic) => cluster.partitions(topic)))).flat();
      return partitions.every(({ leaderId, replicas }) => leaderId === replicas[0]) ? true : undefined;
    };
    await retryUntil('the preferred leaders are elected', electPreferred, { timeoutMs: startTimeoutMs, intervalMs: 500 });
  }

  async #observe(
    event: Observation['event'],
    act: () => Promise<void>,
    isIgnored: (library: string, group: string) => boolean = () => false,
  ): Promise<Observation[]> {
    const startMs = performance.now() - windowLeadMs;
    await act();
    await sleep(windowTailMs);
    const window = { startMs, endMs: performance.now() };
    // The measuring client may itself wait for a silent broker, so its records do not hold up the others' observation.
    const idleRecordsSent = this.#sendIdleRecords();
    for (;;) {
      await sleep(500);
      const observations = (await this.#observations(event, window)).filter(({ client, group }) => !isIgnored(client, group));
      const isOver = observations.every(({ state }) => state === 'recovered' || state === 'crashed');
      if (!isOver && performance.now() < window.endMs + recoveryTimeoutMs) continue;
      await idleRecordsSent;
      return observations;
    }
  }

  async #waitUntilHealthy(): Promise<void> {
    const window = { startMs: performance.now(), endMs: performance.now() };
    for (;;) {
      await this.#sendIdleRecords();
      await sleep(1_000);
      const unhealthy = (await this.#observations('return', window)).filter(({ state }) => state !== 'recovered');
      if (unhealthy.length === 0) break;
      if (performance.now() < window.endMs + startTimeoutMs && unhealthy.every(({ state }) => state !== 'crashed')) continue;
      const names = unhealthy.map(({ client, group, state }) => `${client} (${group}, ${state})`);
      throw new Error(`applications failed without a fault: ${names.join(', ')}; their logs are in ${this.#cluster.directory}`);
    }
    // Let the groups finish the rebalances of their start, and deliver the records that waited for them.
    await sleep(windowTailMs + windowLeadMs);
  }

  async #observations(event: Observation['event'], window: Window): Promise<Observation[]> {
    const committed = await this.#committedOffsets();
    return this.#applications.flatMap((application) =>
      application.outcomes(window, committed).map((outcome) => ({ client: application.name, event, ...outcome })),
    );
  }

  /** Writes one record to each partition of the idle topic. A record counts as sent when it is acknowledged. */
  async #sendIdleRecords(): Promise<void> {
    await this.#cluster.leaderOf(idleTopic, 0);
    const producer = new Producer(await this.#cluster.client(), { idempotent: true, requestTimeoutMs: 2_000 });
    const send = async (partition: number): Promise<void> => {
      const id = `idle${this.#idleRecords.size}`;
      this.#idleRecords.set(id, { sentMs: performance.now(), state: 'pending' });
      await producer.send({ topic: idleTopic, partition, value: Buffer.from(id) });
      this.#idleRecords.set(id, { sentMs: performance.now(), state: 'sent' });
    };
    await Promise.all(Array.from({ length: idlePartitions }, (_, partition) => send(partition)));
    await producer.close();
  }

  /** Returns no offsets while the coordinator is unavailable. */
  async #committedOffsets(): Promise<CommittedOffsets> {
    const groups = this.#applications.flatMap(({ groupIds }) => groupIds.map((groupId) => ({ groupId, topics: null })));
    const client = await this.#cluster.client();
    const response = await this.#cluster
      .leaderOf(offsetsTopic, 0)
      .then((coordinator) => client.callNode(coordinator, apis.offsetFetch, { groups }))
      .catch(() => null);
    return new Map(
      response?.groups.map(({ groupId, topics }) => [
        groupId,
        new Map(topics[0]?.partitions.map(({ partitionIndex, committedOffset }) => [partitionIndex, committedOffset])),
      ]),
    );
  }
}

/** Spreads the leaders evenly. If a broker leads two partitions, they fail over to different brokers, as they usually do. */
function assignmentsOf(partitions: number): number[][] {
  return Array.from({ length: partitions }, (_, partition) => {
    const step = partition < 3 ? 1 : 2;
    return [0, 1, 2].map((position) => 1 + ((partition + position * step) % 3));
  });
}
