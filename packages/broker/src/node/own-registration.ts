/**
 * What this process says of itself when it registers, and what the next one may say of it (quorum/last-registration.ts).
 */
import type { LogManager } from '@jackdaw/log';
import { brokerRecoveryFlags, type BrokerRegistrationRequestDraft } from '@jackdaw/protocol';
import type { BoundListener } from '../config/bound-listener.ts';
import { formerRun, saveLastRegistration, type FormerRun } from '../quorum/last-registration.ts';
import { registrationOf } from '../quorum/registration.ts';
import type { NodeEnvironment } from './environment.ts';

/**
 * For this many session timeouts after its registration, a restarted broker asks for its logs to be compared before it is
 * elected. By then each of its replicas has been elected, or has followed a live leader.
 */
const recoverySessions = 4;

export class OwnRegistration {
  readonly #environment: NodeEnvironment;
  readonly #logManager: LogManager;
  /** What the next registration names as the epoch before it. */
  #former: FormerRun;
  readonly #mayLackRecords: boolean;
  /** The monotonic time until which this broker counts as just restarted. */
  #justRestartedUntilMs: number;

  constructor(environment: NodeEnvironment, logManager: LogManager) {
    this.#environment = environment;
    this.#logManager = logManager;
    this.#former = formerRun(environment.platform.fs, logManager);
    // In page-cache mode every crash may lose records. Waiting for all replicas would then block recovery from any second
    // failure.
    const isUnverified = this.#former.brokerEpoch < 0 && this.#former.incarnationIds.length === 0;
    const isNew = logManager.directories.every((directory) => directory.isNew);
    const isDamaged = logManager.damagedLogs > 0 || [...logManager.logs()].some(({ upkeep }) => upkeep.hasSalvage);
    this.#mayLackRecords = isNew || isDamaged || (isUnverified && environment.config.durability === 'fsync');
    this.#justRestartedUntilMs = isNew ? -Infinity : Infinity;
    if (environment.config.roles.broker) this.#save([...this.#former.incarnationIds, environment.incarnationId]);
  }

  /** The epoch that the controller knows: that of a former process until this one has registered; −1 when it is not known. */
  get brokerEpoch(): number {
    return this.#former.brokerEpoch;
  }

  get hasJustRestarted(): boolean {
    return this.#environment.platform.clock.monotonicMs() < this.#justRestartedUntilMs;
  }

  /** Tells the controller whether to compare this broker's logs with other replicas before electing it (A30). */
  get recoveryFlags(): number {
    const { reportsLogs, justRestarted, mayLackRecords } = brokerRecoveryFlags;
    return reportsLogs | (this.hasJustRestarted ? justRestarted : 0) | (this.#mayLackRecords ? mayLackRecords : 0);
  }

  request(listeners: readonly BoundListener[]): BrokerRegistrationRequestDraft {
    const { config, incarnationId } = this.#environment;
    return registrationOf(config, {
      clusterId: this.#logManager.clusterId,
      incarnationId,
      listeners,
      // One that has failed since is in it as well: the heartbeat says so, and its replicas leave their ISRs.
      logDirs: this.#logManager.directories.map(({ directoryId }) => directoryId),
      former: this.#former,
    });
  }

  /** Within this process nothing is lost any more: a second registration names the first one's epoch. */
  onRegistered(brokerEpoch: number): void {
    this.#former = { brokerEpoch, incarnationIds: [] };
    const { config, platform } = this.#environment;
    const untilMs = platform.clock.monotonicMs() + recoverySessions * config.view.number('broker.session.timeout.ms');
    this.#justRestartedUntilMs = Math.min(this.#justRestartedUntilMs, untilMs);
  }

  /** Before the controller is told: its answer may never come. */
  #save(incarnationIds: readonly string[]): void {
    const { config, platform, log } = this.#environment;
    const { directories } = this.#logManager;
    const directoryIds = directories.map(({ directoryId }) => directoryId);
    const paths = directories.map(({ path }) => path);
    try {
      saveLastRegistration(platform.fs, paths, { incarnationIds, durability: config.durability, directoryIds });
    } catch (error) {
      log.error(error, 'this start could not be noted: after a crash this broker must catch up before it may lead');
    }
  }
}
