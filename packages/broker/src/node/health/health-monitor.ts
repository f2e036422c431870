/**
 * This node's source of health facts: its own report, and a survey of the cluster. A survey runs only when /health/settled, the
 * console or a scrape needs one.
 */
import { surveyHealth, type FailureRisk, type HealthSurvey, type NodeReport } from '@jackdaw/client';
import type { LogManager } from '@jackdaw/log';
import { findConfigMismatches, requiredSettingsOf } from '@jackdaw/metadata';
import type { PartitionName } from '../../core/replica/replica-events.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import type { UncommittedTails } from '../../core/replica/uncommitted-tails.ts';
import type { Maintenance } from '../../core/storage/maintenance.ts';
import type { FeatureHost } from '../../features/host/feature-host.ts';
import { droppedLogLines } from '../../runtime/logging/standard-streams.ts';
import type { SicknessWatch } from '../sickness-watch.ts';
import { checkAddresses, type AddressCheck } from './address-check.ts';
import { cleanerSymptoms } from './cleaner-symptom.ts';
import type { CpuThrottling } from './cpu-throttling.ts';
import { findFailureRisks, type FailureRiskParts } from './failure-risks.ts';
import type { IgnoredConfigs } from './ignored-configs.ts';
import { missingDisksOf } from './missing-disks.ts';
import { peerSource, runningNodes, type PeerSourceParts } from './peer-source.ts';
import type { RequestOutcomes } from './request-outcomes.ts';

export interface HealthMonitorParts extends PeerSourceParts {
  readonly services: PeerSourceParts['services'] & FailureRiskParts['services'];
  readonly logManager: LogManager;
  readonly replica: {
    readonly replicas: Pick<ReplicaManager, 'get' | 'partitions'>;
    readonly tails: Pick<UncommittedTails, 'handoverMs'>;
  };
  readonly features: Pick<FeatureHost, 'missingRecords' | 'tierFaults'>;
  readonly sickness: SicknessWatch;
  readonly outcomes: RequestOutcomes;
  readonly throttling: CpuThrottling;
  readonly ignoredConfigs: IgnoredConfigs;
  readonly maintenance: Pick<Maintenance, 'cleaner'>;
}

const maxReportedGaps = 20;

export class HealthMonitor {
  readonly #parts: HealthMonitorParts;
  #running: Promise<HealthSurvey> | null = null;
  #latest: { readonly survey: HealthSurvey; readonly atMs: number } | null = null;
  #failureRisks: readonly FailureRisk[] = [];
  #addressCheck: Promise<AddressCheck> | null = null;
  #directoryCheck: Promise<string[]> | null = null;

  constructor(parts: HealthMonitorParts) {
    this.#parts = parts;
  }

  /** The machines and racks that the cluster could not lose when the last survey began. */
  get failureRisks(): readonly FailureRisk[] {
    return this.#failureRisks;
  }

  /** Names only the topics that `mayName` accepts, and the groups that `mayNameGroup` accepts. */
  report(mayName: (topic: string) => boolean = () => false, mayNameGroup: (group: string) => boolean = () => false): NodeReport {
    const { environment, core, services, sickness, outcomes, maintenance } = this.#parts;
    const { slowestLogDir, fsyncMs, laggingReplicas } = sickness.latest;
    const { handoverMs } = this.#parts.replica.tails;
    const dropped = droppedLogLines();
    return {
      clusterId: services.clusterId(),
      nodeId: environment.config.nodeId,
      appliedIndex: core.metadata.image.appliedIndex,
      isAuthorized: true,
      wallClockMs: Math.round(environment.platform.clock.wallMs()),
      connectionLimit: outcomes.connectionLimit,
      directories: this.#directories(),
      missingDisks: missingDisksOf(
        { nodeId: environment.config.nodeId, image: core.metadata.image, replicas: this.#parts.replica.replicas },
        mayName,
      ),
      slowestLogDir,
      fsyncMs,
      loopBusyPercent: Math.round(100 * sickness.loopBusyShare),
      ...this.#parts.throttling.report,
      handoverMs: handoverMs === Infinity ? -1 : Math.min(Math.round(handoverMs), 2 ** 31 - 1),
      handoverTimeoutMs: environment.config.view.number('jackdaw.handover.timeout.ms'),
      laggingReplicas: laggingReplicas.map(({ brokerId, lagMs }) => ({ brokerId, lagMs })),
      symptoms: [
        ...outcomes.symptoms.map((symptom) => ({ ...symptom, topics: symptom.topics.filter(mayName) })),
        ...cleanerSymptoms(maintenance.cleaner, environment.platform.clock, mayName),
      ],
      peers: [],
      sharedAddresses: [],
      damage: environment.damage.summaries({ mayName, isInSync: (partition) => this.#isInSync(partition) }),
      foreignStoreObject: core.metadata.image.storeState.foreignObject ?? '',
      hasTier: core.metadata.image.tiers.active.size > 0,
      tierFaults: this.#parts.features.tierFaults(),
      tierGaps: this.#parts.features
        .missingRecords()
        .slice(0, maxReportedGaps)
        .map((gap) => ({ ...gap, topic: mayName(gap.topic) ? gap.topic : null })),
      droppedLogLines: dropped.count,
      lastLogDropMs: dropped.lastMs,
      requiredSettings: requiredSettingsOf(core.metadata.image),
      configMismatches: findConfigMismatches(core.metadata.image),
      ignoredConfigs: this.#parts.ignoredConfigs.report({ topic: mayName, group: mayNameGroup }),
    };
  }

  /** Concurrent calls share one check. */
  checkAddresses(): Promise<AddressCheck> {
    return (this.#addressCheck ??= checkAddresses(this.#parts).finally(() => (this.#addressCheck = null)));
  }

  /** Concurrent calls share one check, so that a hung disk blocks only one thread. */
  async findOpenDirectories(): Promise<string[]> {
    const { config, platform } = this.#parts.environment;
    if (platform.findOpenDirectories === undefined) return [];
    const paths = [...config.logDirs, config.metadataLogDir, ...(config.store?.kind === 'directory' ? [config.store.path] : [])];
    return (this.#directoryCheck ??= platform.findOpenDirectories(paths).finally(() => (this.#directoryCheck = null)));
  }

  /** Concurrent calls share one survey. */
  survey(): Promise<HealthSurvey> {
    return (this.#running ??= this.#survey().finally(() => (this.#running = null)));
  }

  /** Returns the last survey, or null if none has finished within `maxAgeMs`. */
  latest(maxAgeMs: number): HealthSurvey | null {
    const latest = this.#latest;
    return latest !== null && this.#nowMs() - latest.atMs <= maxAgeMs ? latest.survey : null;
  }

  /** Returns a survey of this node alone, which needs no requests. */
  surveyLocally(): HealthSurvey {
    const { core, services, environment } = this.#parts;
    const { nodeId } = environment.config;
    return {
      members: { clusterId: services.clusterId(), brokers: [] },
      reliableNodes: [],
      hasController: core.quorum.softState.leaderId !== null,
      quorum: null,
      sickBrokers: [],
      silentNodes: [],
      unreachableBrokers: [],
      staleNodes: [],
      offlineControllers: null,
      reports: new Map([[nodeId, this.report()]]),
    };
  }

  async #survey(): Promise<HealthSurvey> {
    this.#failureRisks = await findFailureRisks(this.#parts);
    const source = peerSource(this.#parts, () => this.report());
    try {
      const survey = await surveyHealth(source, [
        ...new Set([this.#parts.environment.config.nodeId, ...runningNodes(this.#parts.core)]),
      ]);
      this.#latest = { survey, atMs: this.#nowMs() };
      return survey;
    } finally {
      source.close();
    }
  }

  #isInSync({ topicName, partition }: PartitionName): boolean {
    const { environment } = this.#parts;
    const replica = this.#parts.replica.replicas.get(topicName, partition);
    return replica?.damagedFrom === null && replica.desired.state.isr.includes(environment.config.nodeId);
  }

  #directories(): NodeReport['directories'] {
    const { logManager, sickness } = this.#parts;
    const failed = new Set(logManager.failed.map(({ path }) => path));
    const unknown = { isFull: false, totalBytes: -1, freeBytes: -1 };
    const paths = new Set([...logManager.directories.map(({ path }) => path), ...failed]);
    return [...paths].map((path) => ({
      path,
      isFailed: failed.has(path),
      ...((!failed.has(path) && sickness.spaceOf(path)) || unknown),
    }));
  }

  #nowMs(): number {
    return this.#parts.environment.platform.clock.monotonicMs();
  }
}
