/**
 * What this process says of itself when it registers, and what the next one may say of it (quorum/last-registration.ts).
 */
import type { LogManager } from '@jackdaw/log';
import { brokerRecoveryStates, type BrokerRegistrationRequestDraft } from '@jackdaw/protocol';
import type { BoundListener } from '../config/bound-listener.ts';
import { formerRun, saveLastRegistration, type FormerRun } from '../quorum/last-registration.ts';
import { registrationOf } from '../quorum/registration.ts';
import { wasFoundCorrupt } from '../replica/log-position.ts';
import type { NodeEnvironment } from './environment.ts';

/**
 * For this many session timeouts after its registration, a broker that crashed asks for its logs to be compared before it is
 * elected. By then each of its replicas has been elected, or has followed a live leader.
 */
const recoverySessions = 4;

export class OwnRegistration {
  readonly #environment: NodeEnvironment;
  readonly #logManager: LogManager;
  /** What the next registration names as the epoch before it. */
  #former: FormerRun;
  readonly #hasCorruptLog: boolean;
  /** Monotonic time until which the crash of the previous process counts as recent. */
  #recentCrashUntilMs: number;

  constructor(environment: NodeEnvironment, logManager: LogManager) {
    this.#environment = environment;
    this.#logManager = logManager;
    this.#former = formerRun(environment.platform.fs, logManager);
    this.#hasCorruptLog = [...logManager.logs()].some(wasFoundCorrupt);
    const hasCrashed = this.#former.brokerEpoch < 0 && logManager.directories.some(({ isNew }) => !isNew);
    this.#recentCrashUntilMs = hasCrashed ? Infinity : -Infinity;
    if (environment.config.roles.broker) this.#save([...this.#former.incarnationIds, environment.incarnationId]);
  }

  /** The epoch that the controller knows: that of a former process until this one has registered; −1 when it is not known. */
  get brokerEpoch(): number {
    return this.#former.brokerEpoch;
  }

  get hasCrashedRecently(): boolean {
    return this.#environment.platform.clock.monotonicMs() < this.#recentCrashUntilMs;
  }

  /** Tells the controller whether to compare this broker's logs with other replicas before electing it (A30). */
  get recoveryState(): number {
    return this.#hasCorruptLog || this.hasCrashedRecently ? brokerRecoveryStates.recovered : brokerRecoveryStates.normal;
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
    this.#recentCrashUntilMs = Math.min(this.#recentCrashUntilMs, untilMs);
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
