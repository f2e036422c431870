/**
 * Creates a broker's coordinators and their shared dependencies. To add a kind of coordinator, add an entry here, a folder for
 * its service, and a line in the metadata package's `coordinatorTopics`.
 */
import type { Clock, Limits } from '@jackdaw/base';
import { coordinatorTopics, type CoordinatorTopic, type MetadataImage } from '@jackdaw/metadata';
import { StateMemory, type GroupEvent, type TransactionEvent } from '@jackdaw/coordinator';
import type { LogManager } from '@jackdaw/log';
import type { Codecs } from '@jackdaw/protocol';
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import type { Coordinator } from '../core/coordinators/coordinator.ts';
import type { CoordinatorRuntimeOptions, CoordinatorShard } from '../core/coordinators/coordinator-runtime.ts';
import { LoadTimes } from '../core/coordinators/load-times.ts';
import { consumerGroupConfigOf } from '../core/groups/consumer-groups.ts';
import { addedPartitionsModeOf, groupConfigOf, GroupService } from '../core/groups/group-service.ts';
import { shareMembershipConfigOf } from '../core/groups/share-groups.ts';
import { streamsGroupConfigOf } from '../core/groups/streams-groups.ts';
import type { BrokerLog } from '../web/observability/broker-log.ts';
import type { PeerClient } from '../core/peers/peer-client.ts';
import type { Platform } from '../runtime/platform/platform.ts';
import type { Partition } from '../core/replica/partition.ts';
import { ShareStateClient } from '../core/share-state/share-state-client.ts';
import { shareStateConfigOf, ShareStateService } from '../core/share-state/share-state-service.ts';
import { findOpenPartitions } from '../core/storage/open-transactions.ts';
import { MarkerSender } from '../core/transactions/marker-sender.ts';
import { transactionConfigOf, TransactionService } from '../core/transactions/transaction-service.ts';

export interface CoordinatorsOptions {
  readonly config: BrokerConfig;
  readonly platform: Platform;
  readonly codecs: Codecs;
  readonly limits: Limits;
  readonly log: BrokerLog;
  readonly logManager: LogManager;
  readonly image: () => MetadataImage;
  readonly peers: PeerClient;
  readonly nextProducerId: () => Promise<number>;
  /** Creates an internal topic. Resolves when it is usable, or after a short timeout. */
  readonly createTopic: (name: string) => Promise<void>;
}

export class Coordinators implements Coordinator {
  readonly groups: GroupService;
  readonly transactions: TransactionService;
  readonly markers: MarkerSender;
  /** The share coordinator shards on this broker. */
  readonly shareStates: ShareStateService;
  /** Reaches the share coordinator on any broker. */
  readonly shareStateClient: ShareStateClient;
  readonly loadTimes = { groups: new LoadTimes(), transactions: new LoadTimes(), 'share states': new LoadTimes() };
  /** Counts the transactions that this broker has completed. Timed-out transactions also count as aborted. */
  readonly endedTransactions = { committed: 0, aborted: 0, timedOut: 0 };
  /** Counts the offsets that were not stored because a live reset protects their partition. */
  readonly staleCommits = { ignored: 0, rejected: 0 };
  readonly #options: CoordinatorsOptions;
  readonly #all: readonly Coordinator[];

  constructor(options: CoordinatorsOptions) {
    this.#options = options;
    const { config, platform, image, log, peers, nextProducerId, createTopic } = options;
    this.shareStateClient = new ShareStateClient({
      clock: platform.clock,
      timers: platform.scheduler,
      image,
      peers,
      createTopic,
      timeoutMs: () => config.view.number('request.timeout.ms'),
    });
    const memory = new StateMemory(options.limits, (owner, reason) =>
      log.warnRateLimited({ owner, reason }, 'a request was rejected: jackdaw.coordinator.max.bytes is reached'),
    );
    this.groups = new GroupService({
      ...this.#common('groups', coordinatorTopics.group),
      image,
      random: platform.random,
      limits: options.limits,
      memory,
      config: groupConfigOf(config.view),
      addedPartitions: () => addedPartitionsModeOf(config.view),
      consumerConfigOf: (groupId) => consumerGroupConfigOf(groupId, image(), config.view),
      shareConfigOf: (groupId) => shareMembershipConfigOf(groupId, image(), config.view),
      streamsConfigOf: (groupId) => streamsGroupConfigOf(groupId, image(), config.view),
      shareStates: this.shareStateClient,
      onEvent: (event, partition) => this.#onGroup(event, partition),
    });
    this.markers = new MarkerSender({
      clock: platform.clock,
      scheduler: platform.scheduler,
      image,
      peers,
      timeoutMs: () => config.view.number('request.timeout.ms'),
      onFailure: (error) => log.error(error, 'failed to send transaction markers, will retry'),
    });
    this.transactions = new TransactionService({
      ...this.#common('transactions', coordinatorTopics.transaction),
      image,
      memory,
      config: transactionConfigOf(config.view),
      nextProducerId,
      findOpenPartitions: () => findOpenPartitions(options.logManager),
      sendMarkers: (order) => this.markers.send(order),
      onEvent: (event, partition) => this.#onTransaction(event, partition),
    });
    this.shareStates = new ShareStateService({
      ...this.#common('share states', coordinatorTopics.share),
      image,
      config: shareStateConfigOf(config.view),
      limits: options.limits,
      onEvent: (event, partition) => log.onShareState(event, partition),
    });
    this.#all = [this.groups, this.transactions, this.shareStates];
  }

  onRole(partition: Partition): void {
    for (const coordinator of this.#all) coordinator.onRole(partition);
  }

  close(): void {
    for (const coordinator of this.#all) coordinator.close();
    this.markers.close();
    this.shareStateClient.close();
  }

  #common(
    what: keyof Coordinators['loadTimes'],
    { settings }: CoordinatorTopic,
  ): Omit<CoordinatorRuntimeOptions<CoordinatorShard>, 'topicName' | 'createShard'> {
    const { config, platform, codecs, log, logManager } = this.#options;
    return {
      clock: coordinatorClock(platform, logManager),
      // At time 0 no offset or transactional id has expired, and a loaded transaction gets its whole timeout.
      trustedWallMs: () => (logManager.mayDeleteByAge ? logManager.trustedWallMs() : 0),
      scheduler: platform.scheduler,
      codecs,
      loadReadBytes: config.view.number(settings.loadBufferBytes),
      maxLogBytes: () => config.view.number(settings.segmentBytes),
      onLoaded: (partition, records, durationMs) => {
        this.loadTimes[what].add(platform.clock.monotonicMs(), durationMs);
        log.info({ partition, records, durationMs: Math.round(durationMs) }, `${what} loaded`);
      },
      onFailure: (partition, error) => log.error(error, `cannot load ${what}`, { partition }),
    };
  }

  #onGroup(event: GroupEvent, partition: number): void {
    if (event.kind === 'stale-commit') this.staleCommits[event.outcome]++;
    this.#options.log.onGroup(event, partition);
  }

  #onTransaction(event: TransactionEvent, partition: number): void {
    if (event.kind === 'transaction-ended') this.endedTransactions[event.isCommit ? 'committed' : 'aborted']++;
    if (event.kind === 'transaction-timed-out') this.endedTransactions.timedOut++;
    this.#options.log.onTransaction(event, partition);
  }
}

/** Returns the coordinators' clock. If this node's wall clock is behind the other nodes', it shows their time. */
export function coordinatorClock({ clock }: Platform, logManager: LogManager): Clock {
  return { monotonicMs: () => clock.monotonicMs(), wallMs: () => logManager.stampWallMs() };
}
