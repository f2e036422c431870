/**
 * Exchanges statistics between brokers. It serves other brokers' consoles and fetches statistics for the local one.
 */
import { Slices, type NodeId, type Timers } from '@jackdaw/base';
import type {
  BrokerChart,
  BrokerStats,
  ClusterEvent,
  EventStats,
  SeenEvents,
  SeenStats,
  SharePartitionStats,
  StatsSource,
} from '@jackdaw/console';
import type { StatsRequestMessage } from '../../runtime/rpc/messages.ts';
import type { RpcNetwork, RpcStream, RpcStreamEvents } from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';
import { StatsReporter, type StatsSources } from './own-stats.ts';
import { JoinedStats, portionsOf } from './stats-portions.ts';

export interface StatsLinksOptions {
  readonly nodeId: NodeId;
  readonly clusterId: () => string;
  readonly addressOf: (brokerId: NodeId) => string | undefined;
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly sources: StatsSources;
}

const responseTimeoutMs = 3_000;

export class StatsLinks {
  readonly #options: StatsLinksOptions;
  readonly #streams = new Set<RpcStream<BrokerStats>>();

  constructor(options: StatsLinksOptions) {
    this.#options = options;
  }

  readonly handleStats = (stream: RpcStream<BrokerStats>): RpcStreamEvents<StatsRequestMessage> => {
    const reporter = new StatsReporter(this.#options.sources);
    this.#streams.add(stream);
    // Chain the responses to keep them in request order, because some take several event-loop turns.
    let last: Promise<unknown> = Promise.resolve();
    const respond = (stats: () => BrokerStats | Promise<BrokerStats>): void => {
      const write = async (report: BrokerStats): Promise<void> => {
        const slices = new Slices('stats for a console', this.#options.sources.broker);
        for (const portion of portionsOf(report, noStats)) {
          stream.write(portion);
          if (portion.hasMore === true) await new Promise<void>(slices.next);
        }
      };
      const written = last.then(stats).then(write);
      last = written.catch((error: unknown) => stream.cancel(error instanceof Error ? error : new Error(String(error))));
    };
    return {
      onMessage: ({ clusterId, historyOfTopic, withoutLists, seenEvents, shareGroup = '', chart = null }) => {
        if (clusterId !== this.#options.clusterId()) stream.cancel(new Error('this broker belongs to another cluster'));
        else if (seenEvents === true)
          respond(() => ({ ...noStats, seen: statsOfSeenEvents(this.#options.sources.seenEvents()) }));
        else if (chart !== null) respond(() => statsOfChart(reporter.chartOf(chart.topic, chart.isLong)));
        else if (shareGroup !== '') respond(() => ({ ...noStats, sharePartitions: reporter.sharePartitionsOf(shareGroup) }));
        else if (historyOfTopic === '') respond(() => reporter.next(!withoutLists));
        else respond(() => ({ ...noStats, history: reporter.historyOf(historyOfTopic) }));
      },
      onEnd: () => void this.#streams.delete(stream),
    };
  };

  sourceOf(brokerId: NodeId): StatsSource {
    const { nodeId, sources } = this.#options;
    if (brokerId !== nodeId) return new RemoteStats(brokerId, this.#options);
    const reporter = new StatsReporter(sources);
    return {
      next: (hasLists) => reporter.next(hasLists),
      historyOf: (topic) => Promise.resolve(reporter.historyOf(topic)),
      chartOf: (topic, isLong) => Promise.resolve(reporter.chartOf(topic, isLong)),
      seenEvents: () => Promise.resolve(sources.seenEvents()),
      sharePartitionsOf: (groupId) => Promise.resolve(reporter.sharePartitionsOf(groupId)),
      close: () => undefined,
    };
  }

  close(): void {
    for (const stream of this.#streams) stream.end();
  }
}

/** A statistics stream to another broker. Responses arrive in request order. */
class RemoteStats implements StatsSource {
  readonly #options: StatsLinksOptions;
  readonly #brokerId: NodeId;
  readonly #waiting: { readonly resolve: (stats: BrokerStats) => void; readonly reject: (error: Error) => void }[] = [];
  #stream: RpcStream<StatsRequestMessage> | null = null;
  #closeChannel: () => void = () => undefined;
  readonly #joined = new JoinedStats();
  #isOver = false;

  constructor(brokerId: NodeId, options: StatsLinksOptions) {
    this.#brokerId = brokerId;
    this.#options = options;
  }

  next(hasLists: boolean): Promise<BrokerStats> {
    return this.#request({ historyOfTopic: '', withoutLists: !hasLists, inPortions: true });
  }

  async historyOf(topic: string): Promise<BrokerStats['history']> {
    return (await this.#request({ historyOfTopic: topic, withoutLists: true })).history;
  }

  async chartOf(topic: string, isLong: boolean): Promise<BrokerChart> {
    const stats = await this.#request({ historyOfTopic: '', withoutLists: true, chart: { topic, isLong } });
    return { points: stats.chart ?? [], isAtLimit: stats.isChartAtLimit === true };
  }

  async seenEvents(): Promise<SeenEvents> {
    const { seen } = await this.#request({ historyOfTopic: '', withoutLists: true, seenEvents: true });
    return seenEventsOf(seen ?? { appliedIndex: 0, events: [] });
  }

  async sharePartitionsOf(groupId: string): Promise<readonly SharePartitionStats[]> {
    const { sharePartitions } = await this.#request({ historyOfTopic: '', withoutLists: true, shareGroup: groupId });
    return sharePartitions ?? [];
  }

  close(): void {
    this.#stream?.end();
    this.#end('the console is closed');
  }

  #request(params: Omit<StatsRequestMessage, 'clusterId'>): Promise<BrokerStats> {
    const { clusterId, timers } = this.#options;
    return new Promise((resolve, reject) => {
      if (this.#isOver) throw new Error(`the stream to broker ${this.#brokerId} has ended`);
      this.#stream ??= this.#open();
      const timer = timers.setTimer(responseTimeoutMs, () =>
        this.#end(`the statistics request to broker ${this.#brokerId} timed out`),
      );
      const settle =
        <T>(call: (value: T) => void) =>
        (value: T): void => {
          timer.cancel();
          call(value);
        };
      this.#waiting.push({ resolve: settle(resolve), reject: settle(reject) });
      this.#stream.write({ clusterId: clusterId(), ...params });
    });
  }

  #open(): RpcStream<StatsRequestMessage> {
    const { rpc, addressOf, clusterId } = this.#options;
    const address = addressOf(this.#brokerId);
    if (address === undefined) {
      throw new Error(`cannot request statistics from broker ${this.#brokerId}`);
    }
    const channel = rpc.channel(address, 'control', { clusterId: clusterId(), nodeId: this.#brokerId });
    this.#closeChannel = () => channel.close();
    return channel.open(
      rpcMethods.peerStats,
      {},
      {
        onMessage: (portion) => {
          const stats = this.#joined.add(portion);
          if (stats !== null) this.#waiting.shift()?.resolve(stats);
        },
        onEnd: ({ reason }) => this.#end(reason),
      },
    );
  }

  #end(reason: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stream?.cancel();
    for (const { reject } of this.#waiting.splice(0)) reject(new Error(reason));
    this.#closeChannel();
  }
}

function statsOfChart({ points, isAtLimit }: BrokerChart): BrokerStats {
  return { ...noStats, chart: points, isChartAtLimit: isAtLimit };
}

const noStats: BrokerStats = {
  version: '',
  startedAt: 0,
  diskFree: 0,
  diskTotal: 0,
  failedDirectories: [],
  requests: 0,
  bytesIn: 0,
  bytesOut: 0,
  recordsIn: 0,
  bytes: 0,
  produceMs: -1,
  fetchMs: -1,
  topics: [],
  groups: [],
  history: [],
  consoleUrl: '',
};

/** Converts timeline events to their form in peers.proto, which has no null values. */
function statsOfSeenEvents({ appliedIndex, happenings }: SeenEvents): SeenStats {
  return { appliedIndex, events: happenings.map(eventStats) };
}

function eventStats({ firstSignAt, brokerId, count, ...same }: ClusterEvent): EventStats {
  return { ...same, firstSignAt: firstSignAt ?? 0, brokerId: brokerId ?? -1, count: count ?? -1 };
}

function seenEventsOf({ appliedIndex, events }: SeenStats): SeenEvents {
  return { appliedIndex, happenings: events.map(happeningOf) };
}

function happeningOf({ kind, firstSignAt, brokerId, count, ...same }: EventStats): ClusterEvent {
  return {
    ...same,
    // A newer release may send unknown kinds, which pages display like any other event.
    kind: kind as ClusterEvent['kind'],
    firstSignAt: firstSignAt === 0 ? null : firstSignAt,
    brokerId: brokerId < 0 ? null : brokerId,
    count: count < 0 ? null : count,
  };
}
