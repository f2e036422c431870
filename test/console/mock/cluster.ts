/**
 * A fake cluster for the console's page tests, generated from a seed: 5,000 topics, 10,000 partitions and 1,000 groups, with
 * brokers that can be killed. It returns data in the API's format and is independent of HTTP.
 */
import type {
  BrokerRow,
  GroupDetail,
  GroupRow,
  HistoryPoint,
  Overview,
  PartitionCell,
  ShareDetail,
  TimelineEvent,
  TimelineKind,
  TopicDetail,
  TopicRow,
} from '@jackdaw/console';
import { progressOf } from './lag.ts';
import { hostile } from './hostile.ts';
import { areas, nameOf, nouns } from './names.ts';
import { seededRandom } from './random.ts';

export interface MockTopic {
  readonly name: string;
  partitions: PartitionCell[];
  readonly records: number;
}

export interface ClusterOptions {
  readonly seed?: number;
  readonly topics?: number;
  readonly groups?: number;
  readonly brokers?: number;
  /** The console URL of broker 2. */
  readonly secondConsole?: string;
}

const gibibyte = 2 ** 30;
const replicationFactor = 3;

export class MockCluster {
  readonly topics = new Map<string, MockTopic>();
  readonly groups = new Map<string, GroupRow>();
  readonly gone = new Set<number>();
  readonly draining = new Set<number>();
  readonly events: TimelineEvent[] = [];
  readonly brokerIds: readonly number[];
  readonly startedAt = Date.now() - 3 * 3_600_000;
  /** Called for each new timeline event. */
  onEvent: (event: TimelineEvent) => void = () => undefined;
  controllerId = 1;
  term = 7;
  isBalancePaused = false;
  #story = 0;

  readonly #secondConsole: string | undefined;

  constructor({ seed = 1, topics = 5000, groups = 1000, brokers = 3, secondConsole }: ClusterOptions = {}) {
    this.#secondConsole = secondConsole;
    const random = seededRandom(seed);
    this.brokerIds = Array.from({ length: brokers }, (_none, index) => index + 1);
    for (let index = 0; index < topics; index++) {
      const name = topics < 30 ? (nouns[index] ?? `topic-${index}`) : nameOf(index);
      this.addTopic({ name, partitions: topics < 30 ? 6 + Math.floor(random() * 12) : 1 + (index % 3), seed: index, random });
    }
    for (let index = 0; index < groups; index++) {
      const id = index < 7 ? `readers ${hostile(index)}` : `${areas[index % areas.length]}-reader-${index}`;
      const isBusy = index % 5 !== 0;
      const lag = index === 42 || index === 3 ? 1_250_000 : Math.floor(random() ** 8 * 4000);
      const coordinator = this.brokerIds[index % brokers] ?? 1;
      this.groups.set(id, {
        id,
        state: isBusy ? 'Stable' : 'Empty',
        members: isBusy ? 1 + (index % 4) : 0,
        topics: 1,
        lag,
        uncommitted: index === 3 ? 2 : 0,
        offline: 0,
        omittedPartitions: 0,
        coordinator,
        isShare: index % 10 === 9,
        ...progressOf(index, lag),
      });
    }
    this.addEvent('topic-created', { text: 'topic orders created with 12 partitions', at: Date.now() - 1_500_000 });
  }

  addTopic({ name, partitions, seed = 0, random = seededRandom(seed) }: NewMockTopic): void {
    const ids = this.brokerIds;
    const cells = Array.from({ length: partitions }, (_none, partition): PartitionCell => {
      const replicas = Array.from(
        { length: Math.min(replicationFactor, ids.length) },
        (_one, at) => ids[(seed + partition + at) % ids.length] ?? 1,
      );
      return [partition, replicas[0] ?? -1, replicas, replicas, []];
    });
    this.topics.set(name, { name, partitions: cells, records: Math.floor(random() ** 3 * 5_000_000) });
  }

  /** Simulates a broker failure. The resulting timeline events fall within one second and belong to one incident. */
  kill(id: number): void {
    this.gone.add(id);
    const isController = this.controllerId === id;
    const story = ++this.#story;
    const at = Date.now();
    const addEvent = (kind: TimelineKind, more: Partial<TimelineEvent> & { text: string }) =>
      this.addEvent(kind, { ...more, story, at: at + (more.sinceMs ?? 0) });
    if (isController) {
      this.controllerId = this.brokerIds.find((one) => !this.gone.has(one)) ?? -1;
      this.term++;
      addEvent('controller-elected', {
        text: `broker ${this.controllerId} is now the controller`,
        brokerId: this.controllerId,
        sinceMs: 0,
      });
    }
    addEvent('broker-fenced', { text: `broker ${id} is offline`, brokerId: id, sinceMs: isController ? 41 : 0 });
    let moved = 0;
    for (const topic of this.topics.values()) {
      topic.partitions = topic.partitions.map((cell) => {
        const [partition, leader, replicas, isr, adding] = cell;
        if (!isr.includes(id)) return cell;
        const left = isr.filter((one) => one !== id);
        if (leader === id) moved++;
        return [partition, leader === id ? (left[0] ?? -1) : leader, replicas, left, adding];
      });
    }
    addEvent('leaders-moved', {
      text: `${moved} leaders moved from broker ${id}`,
      count: moved,
      brokerId: id,
      sinceMs: isController ? 58 : 17,
    });
    addEvent('isr-shrunk', {
      text: `ISR shrank for ${this.#underReplicated()} partitions`,
      count: this.#underReplicated(),
      sinceMs: 64,
    });
  }

  start(id: number): void {
    this.gone.delete(id);
    const story = this.#story;
    const began = this.events.find((event) => event.story === story && event.sinceMs === 0)?.at ?? Date.now();
    for (const topic of this.topics.values()) {
      topic.partitions = topic.partitions.map(([partition, leader, replicas, isr, adding]) => [
        ...([partition, leader === -1 ? id : leader, replicas] as const),
        ...([replicas.filter((one) => one === id || isr.includes(one)), adding] as const),
      ]);
    }
    const sinceMs = Date.now() - began;
    this.addEvent('broker-unfenced', { text: `broker ${id} is back`, brokerId: id, story, sinceMs });
    this.addEvent('isr-restored', { text: 'all replicas are in sync again', story, sinceMs: sinceMs + 12 });
  }

  addEvent(kind: TimelineKind, more: Partial<TimelineEvent> & { text: string }): void {
    const event: TimelineEvent = {
      id: this.events.length + 1,
      at: Date.now(),
      kind,
      story: more.story ?? ++this.#story,
      sinceMs: 0,
      brokerId: null,
      count: null,
      lastMs: more.sinceMs ?? 0,
      ...more,
    };
    this.events.unshift(event);
    this.onEvent(event);
  }

  overview(): Overview {
    const underReplicated = this.#underReplicated();
    const gone = [...this.gone];
    const partitions = this.#partitions();
    const point = this.historyPoint(Date.now());
    return {
      verdict: gone.length === 0 ? 'healthy' : 'degraded',
      unknown: [],
      reasons: gone.map(
        (id) =>
          `Broker ${id} is offline: ${underReplicated} partitions are under-replicated. Restart it, or reassign its replicas.`,
      ),
      controllerId: this.controllerId,
      term: this.term,
      voters: this.brokerIds,
      brokers: this.brokers(),
      topics: this.topics.size,
      partitions: partitions.length,
      offline: 0,
      underReplicated,
      underMinIsr: 0,
      moving: 0,
      rates: { bytesIn: point.bytesIn, bytesOut: point.bytesOut, recordsIn: point.recordsIn, requests: point.requests },
      bytes: 412 * gibibyte,
      isBalancePaused: this.isBalancePaused,
      quorumRisk: null,
      failureRisks: [],
    };
  }

  brokers(): BrokerRow[] {
    const cells = this.#partitions();
    const point = this.historyPoint(Date.now());
    return this.brokerIds.map((id) => {
      const isGone = this.gone.has(id);
      const total = 500 * gibibyte;
      const share = 1 / (this.brokerIds.length - this.gone.size);
      return {
        id,
        host: 'localhost',
        port: 9091 + id,
        rack: `zone-${id}`,
        isController: id === this.controllerId,
        isVoter: true,
        state: isGone ? 'offline' : this.draining.has(id) ? 'draining' : 'online',
        version: '0.3.0',
        startedAt: isGone ? null : this.startedAt,
        failedDirectories: [],
        leaders: cells.filter(([, leader]) => leader === id).length,
        replicas: cells.filter(([, , replicas]) => replicas.includes(id)).length,
        bytes: 137 * gibibyte,
        disk: isGone ? null : { total, free: total * (id === 3 ? 0.07 : 0.4 + id / 10) },
        rates: isGone
          ? null
          : {
              bytesIn: point.bytesIn * share,
              bytesOut: point.bytesOut * share,
              recordsIn: point.recordsIn * share,
              requests: point.requests * share,
            },
        produceMs: isGone ? null : 2.4 + id / 3,
        consoleUrl: (id === 2 ? this.#secondConsole : undefined) ?? `http://localhost:${9640 + id}/`,
      };
    });
  }

  historyPoint(at: number): HistoryPoint {
    const wave = 1 + 0.25 * Math.sin(at / 61_000) + 0.1 * Math.sin(at / 7300) + 0.05 * Math.sin(at / 1900);
    return {
      at,
      bytesIn: 42e6 * wave,
      bytesOut: 97e6 * wave,
      recordsIn: 81_000 * wave,
      requests: 5300 * wave,
      produceMs: 2.6 / wave,
      fetchMs: 1.1 * wave,
    };
  }

  topicRow({ name, partitions, records }: MockTopic): TopicRow {
    const isShort = partitions.some(([, , replicas, isr]) => isr.length < replicas.length);
    return {
      name,
      offline: 0,
      isInternal: name.startsWith('__'),
      partitions: partitions.length,
      replicationFactor,
      records,
      bytes: records * 812,
      rates: { bytesIn: records / 9, bytesOut: records / 5, recordsIn: records / 7000, requests: 12 },
      lag: records % 3 === 0 ? null : records % 977,
      state: isShort ? 'under-replicated' : 'ok',
      retention: '7 days',
    };
  }

  topicDetail(topic: MockTopic): TopicDetail {
    const perPartition = Math.floor(topic.records / topic.partitions.length);
    return {
      ...this.topicRow(topic),
      id: 'u4SXuZ8pQyWmGtL2v0p7qQ',
      isSchedule: topic.name === 'orders',
      isDeadLetterTopic: false,
      rights: ['read', 'write', 'create', 'delete', 'alter', 'describe-configs', 'alter-configs'],
      partitionList: topic.partitions.map(([partition, leader, replicas, isr]) => ({
        partition,
        leader,
        replicas,
        isr,
        start: 0,
        end: perPartition,
        bytes: perPartition * 812,
      })),
      groups: [
        { id: hostile(0), lag: 12, uncommitted: 0, offline: 0, omittedPartitions: 2 },
        { id: 'billing', lag: 40_211, uncommitted: 1, offline: 0, omittedPartitions: 0 },
      ],
    };
  }

  groupDetail(row: GroupRow): GroupDetail {
    const partitions = [0, 1, 2];
    const memberId = (partition: number) => (row.members === 0 ? null : `reader-${partition % row.members}-4f1d`);
    return {
      ...row,
      type: row.isShare ? 'share' : 'classic',
      protocol: row.isShare ? 'simple' : 'range',
      epochs: null,
      rights: ['read', 'delete'],
      memberList: Array.from({ length: row.members }, (_none, index) => ({
        id: `reader-${index}-4f1d`,
        clientId: hostile(index),
        host: `10.0.0.${index + 7}`,
        partitions: partitions
          .filter((partition) => partition % row.members === index)
          .map((partition) => ({ topic: 'orders', partition })),
        target: null,
      })),
      offsets: partitions.map((partition) => {
        const lag = partition === 1 ? (row.lag ?? 0) : 0;
        return {
          topic: 'orders',
          partition,
          committed: 2_000_000 - lag,
          start: 0,
          end: 2_000_000,
          lag,
          lagSeconds: partition === 1 ? row.lagSeconds : 0,
          warnings: partition === 1 ? row.warnings : [],
          memberId: memberId(partition),
        };
      }),
      share: row.isShare ? this.#shareDetail(row) : null,
      streams: null,
    };
  }

  #shareDetail({ members }: GroupRow): ShareDetail {
    const of = { topic: 'orders', partition: 1 };
    return {
      isPaused: false,
      isOrdered: true,
      deadLetters: { topic: 'orders', records: 12, offline: 0 },
      partitions: [{ ...of, handedOut: 1_999_990, acquired: 3, released: 2, archived: 1, archiving: 0, mostDeliveries: 4 }],
      locks: Array.from({ length: Math.min(members, 1) }, () => ({
        ...of,
        first: 1_999_980,
        last: 1_999_982,
        memberId: 'reader-0-4f1d',
        deliveries: 4,
        until: Date.now() + 25_000,
      })),
    };
  }

  #partitions(): PartitionCell[] {
    return [...this.topics.values()].flatMap(({ partitions }) => partitions);
  }

  #underReplicated(): number {
    return this.#partitions().filter(([, , replicas, isr]) => isr.length < replicas.length).length;
  }
}

interface NewMockTopic {
  readonly name: string;
  readonly partitions: number;
  readonly seed?: number;
  readonly random?: () => number;
}
