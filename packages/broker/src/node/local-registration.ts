/**
 * Builds this process's broker registration, and persists what the next process needs for its own
 * (quorum/last-registration.ts).
 */
import type { LogManager } from '@jackdaw/log';
import { directoryIds } from '@jackdaw/metadata';
import { brokerRecoveryFlags, type BrokerRegistrationRequestDraft } from '@jackdaw/protocol';
import type { BoundListener } from '../runtime/config/bound-listener.ts';
import { previousRun, saveLastRegistration, type PreviousRun } from '../core/quorum/last-registration.ts';
import { registrationOf } from '../core/quorum/registration.ts';
import type { NodeEnvironment } from './environment.ts';

/**
 * For this many session timeouts after its registration, a restarted broker asks the controller to compare its logs with other
 * replicas before electing it. After that time, each of its replicas has been elected or has followed a live leader.
 */
const recoverySessions = 4;

export class LocalRegistration {
  readonly #environment: NodeEnvironment;
  readonly #logManager: LogManager;
  /** The previous registration, as reported in the next one. */
  #previous: PreviousRun;
  readonly #mayLackRecords: boolean;
  /** The monotonic time until which this broker counts as just restarted. */
  #justRestartedUntilMs: number;

  constructor(environment: NodeEnvironment, logManager: LogManager) {
    this.#environment = environment;
    this.#logManager = logManager;
    this.#previous = previousRun(environment.platform.fs, logManager);
    // An unverified previous run counts as possible record loss only in fsync mode. In page-cache mode every crash may lose
    // records, and waiting to compare all replicas would block recovery from any second failure.
    const isUnverified = this.#previous.brokerEpoch < 0 && this.#previous.incarnationIds.length === 0;
    const isNew = logManager.directories.every((directory) => directory.isNew);
    const isDamaged = logManager.damagedLogs > 0 || [...logManager.logs()].some(({ upkeep }) => upkeep.hasSalvage);
    this.#mayLackRecords = isNew || isDamaged || (isUnverified && environment.config.durability === 'fsync');
    this.#justRestartedUntilMs = isNew ? -Infinity : Infinity;
    if (environment.config.roles.broker) this.#save([...this.#previous.incarnationIds, environment.incarnationId]);
  }

  /** The broker epoch that the controller knows. It is the previous process's until this one registers, or −1 if unknown. */
  get brokerEpoch(): number {
    return this.#previous.brokerEpoch;
  }

  get hasJustRestarted(): boolean {
    return this.#environment.platform.clock.monotonicMs() < this.#justRestartedUntilMs;
  }

  /** Tells the controller whether to compare this broker's logs with other replicas before electing it (A30). */
  recoveryFlags(hasRecreatedLogs: boolean): number {
    let flags: number = brokerRecoveryFlags.reportsLogs;
    if (this.hasJustRestarted) flags |= brokerRecoveryFlags.justRestarted;
    if (this.#mayLackRecords) flags |= brokerRecoveryFlags.mayLackRecords;
    if (hasRecreatedLogs) flags |= brokerRecoveryFlags.hasRecreatedLogs;
    return flags;
  }

  request(listeners: readonly BoundListener[]): BrokerRegistrationRequestDraft {
    const { config, incarnationId } = this.#environment;
    return registrationOf(config, {
      clusterId: this.#logManager.clusterId,
      incarnationId,
      listeners,
      // Include directories that have since failed. The heartbeat reports them, which removes their replicas from the ISRs.
      logDirs: this.#logManager.directories.map(({ directoryId }) => directoryId),
      logDirPaths: config.logDirs.map((path) => ({
        id: this.#logManager.directories.find((one) => one.path === path)?.directoryId ?? directoryIds.unassigned,
        path,
      })),
      previous: this.#previous,
    });
  }

  /** Records the new epoch. A running process loses no data, so a re-registration reports this epoch as the previous one. */
  onRegistered(brokerEpoch: number): void {
    this.#previous = { brokerEpoch, incarnationIds: [] };
    const { config, platform } = this.#environment;
    const untilMs = platform.clock.monotonicMs() + recoverySessions * config.view.number('broker.session.timeout.ms');
    this.#justRestartedUntilMs = Math.min(this.#justRestartedUntilMs, untilMs);
  }

  /** Persists the incarnation ids. This must precede the registration, whose response may never arrive. */
  #save(incarnationIds: readonly string[]): void {
    const { config, platform, log } = this.#environment;
    const { directories } = this.#logManager;
    const ids = directories.map(({ directoryId }) => directoryId);
    const paths = directories.map(({ path }) => path);
    try {
      saveLastRegistration(platform.fs, paths, { incarnationIds, durability: config.durability, directoryIds: ids });
    } catch (error) {
      log.error(error, 'failed to record this startup: after a crash, this broker must catch up before it can lead');
    }
  }
}
