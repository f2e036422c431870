/**
 * A broker's log messages: one per event that matters to operators, with ids as fields.
 *
 * They are kept in one place so that messages and field names stay consistent. Events that affect many partitions at once, such
 * as a restart, are logged at `debug`, with a count at `info`.
 */
import { setRepeating, type Clock, type NodeId, type Timer, type Timers } from '@jackdaw/base';
import type { LogExtent, RepairResult } from '@jackdaw/log';
import type { GroupEvent, ShareStateEvent, TransactionEvent } from '@jackdaw/coordinator';
import type { ControllerEvent } from '@jackdaw/metadata';
import { ApiKey, apiDefinitions, errorName, type RequestHeader } from '@jackdaw/protocol';
import type { SoftState } from '@jackdaw/raft';
import type { PartitionState, Truncation } from '@jackdaw/replication';
import type { CompletedRequest } from '../../api/dispatch/dispatcher.ts';
import type { Connection } from '../../core/net/connection.ts';
import { clientText } from '../../runtime/logging/logger.ts';
import type { LoggerKind, Loggers } from '../../runtime/logging/loggers.ts';
import type { Partition } from '../../core/replica/partition.ts';
import type { DirectoryMoveEvents } from '../../core/replica/directory-moves.ts';
import type { LoopWatch } from '../../runtime/platform/loop-watch.ts';
import type { Stall } from '../../runtime/platform/stall-detector.ts';
import type { ReplicaEvents } from '../../core/replica/replica-events.ts';
import { LogRateLimiter } from '../../runtime/logging/log-rate-limiter.ts';
import { LineBursts } from '../../runtime/logging/line-bursts.ts';
import type { CleanerEvents } from '../../core/storage/log-cleaner.ts';
import type { RecentDamage } from '../../core/storage/recent-damage.ts';
import type { LoginLog, LoginReport } from '../../core/security/listener-guard.ts';
import type { AuditTrail } from '../../core/security/audit-trail.ts';

const dayMs = 86_400_000;
/** The minimum interval between repeats of the same warning. */
const repeatMs = 5_000;
const maxRemembered = 1_000;
/** A stall of this length is visible in client latency. */
const noticedStallMs = 100;
/**
 * The limit on authentication failures logged per second. Each may have a different user name, so deduplication is not enough.
 */
const maxLoginLinesInSecond = 20;

interface LogPlatform {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly loop?: LoopWatch | undefined;
}

export class BrokerLog implements ReplicaEvents, DirectoryMoveEvents, CleanerEvents, LoginLog {
  readonly #loggers: Pick<Loggers, 'of'>;
  readonly #audit: AuditTrail | undefined;
  /** Receives the events about damaged replicas, for the health report. */
  readonly #damage: RecentDamage | undefined;
  readonly #clock: Clock;
  readonly #controllerBursts: LineBursts;
  readonly #isrBursts: LineBursts;
  readonly #loginLines: LogRateLimiter;
  readonly #unfollowLoop: (() => void) | undefined;
  readonly #timers: Timers;
  #daily: Timer | undefined;
  /** When each message was last logged. */
  readonly #lastLoggedMs = new Map<string, number>();

  constructor(loggers: Pick<Loggers, 'of'>, platform: LogPlatform, audit?: AuditTrail, damage?: RecentDamage) {
    this.#audit = audit;
    this.#damage = damage;
    this.#loggers = loggers;
    this.#clock = platform.clock;
    this.#timers = platform.timers;
    this.#loginLines = new LogRateLimiter(platform.clock, maxLoginLinesInSecond);
    this.#controllerBursts = new LineBursts(loggers.of('controller'), platform);
    this.#isrBursts = new LineBursts(loggers.of('isr'), platform);
    this.#unfollowLoop = platform.loop?.follow({ onStall: (stall) => this.onStall(stall) });
  }

  /** Flushes pending summaries and cancels timers. Logging still works afterwards. */
  end(): void {
    this.#controllerBursts.end();
    this.#isrBursts.end();
    this.#unfollowLoop?.();
    this.#daily?.cancel();
  }

  /** Logs the configuration warnings, and repeats the `lasting` ones daily. */
  onConfiguration(warnings: readonly string[], lasting: readonly string[]): void {
    const logAll = (messages: readonly string[]): void => {
      for (const message of messages) this.warn({}, `configuration: ${message}`);
    };
    logAll(warnings);
    if (lasting.length > 0) this.#daily = setRepeating(this.#timers, dayMs, () => logAll(lasting));
  }

  info(fields: object, message: string): void {
    this.#loggers.of('broker').info(fields, message);
  }

  warn(fields: object, message: string): void {
    this.#loggers.of('broker').warn(fields, message);
  }

  /** Logs a warning that may recur often: immediately the first time, then at most once every few seconds. */
  warnRateLimited(fields: object, message: string, kind: LoggerKind = 'broker'): void {
    if (this.#shouldLog(message)) this.#loggers.of(kind).warn(fields, message);
  }

  #shouldLog(message: string): boolean {
    const now = this.#clock.monotonicMs();
    if (now - (this.#lastLoggedMs.get(message) ?? Number.NEGATIVE_INFINITY) < repeatMs) return false;
    if (this.#lastLoggedMs.size >= maxRemembered) this.#lastLoggedMs.clear();
    this.#lastLoggedMs.set(message, now);
    return true;
  }

  error(error: unknown, message: string, fields: object = {}): void {
    this.#loggers.of('broker').error({ ...fields, err: error }, message);
  }

  fatal(error: unknown, message: string): void {
    this.#loggers.of('broker').fatal({ err: error }, message);
  }

  onQuorum(state: SoftState): void {
    this.#loggers
      .of('quorum')
      .info({ role: state.role, term: state.term, leaderId: state.leaderId ?? -1 }, 'quorum state changed');
  }

  onController(event: ControllerEvent): void {
    // Every log line has these three keys, so an event's fields must not use them.
    const { type, ...fields } = event satisfies { type: string; level?: never; time?: never; msg?: never };
    const line = type.replaceAll('-', ' ');
    if (event.type === 'leader-elected' && event.onlyReplica === true) {
      // Point to that broker's log, because the controller knows only that the broker may have lost records, not in which
      // partitions.
      const warning = `broker ${event.leader} is the leader of its unreplicated partitions again; check its log for lost records`;
      this.warnRateLimited({ brokerId: event.leader }, warning, 'controller');
      this.#controllerBursts.log('info', fields, line);
    } else if (event.type === 'leader-elected' && event.unclean)
      this.#loggers.of('controller').error(fields, `unclean ${line}: committed records may be lost`);
    else if (event.type === 'election-blocked') {
      const warning =
        `partitions have no leader, because a replica that is down may have the only copy of committed records: start broker ` +
        `${event.brokerIds.join(', ')}. To accept the loss instead, unregister it or force an unclean election`;
      this.warnRateLimited(fields, warning, 'controller');
    } else if (event.type === 'election-delayed') {
      const warning =
        `partitions have no leader, because broker ${event.brokerIds.join(', ')} is still opening or syncing its logs. ` +
        `If its disk hangs, stop that broker. An unclean election would lose the records that only it has`;
      this.warnRateLimited(fields, warning, 'controller');
    } else if (event.type === 'broker-fenced' || event.type === 'log-dirs-offline')
      this.#loggers.of('controller').warn(fields, line);
    else if (event.type === 'leader-elected' || event.type === 'isr-shrunk' || event.type === 'isr-expanded')
      this.#controllerBursts.log('info', fields, line);
    else this.#loggers.of('controller').info(fields, line);
  }

  onAwaitingElection(partition: Partition): void {
    this.#loggers
      .of('replicas')
      .warn(
        idsOf(partition),
        'the log is corrupt and the partition has no leader: start the other replicas. Force an unclean election only if ' +
          'their disks are lost',
      );
  }

  onBecameLeader(partition: Partition, state: PartitionState): void {
    this.#damage?.onBecameLeader(partition, state.isr.length);
    this.#loggers
      .of('leaders')
      .debug(
        { ...idsOf(partition), leaderEpoch: state.leaderEpoch, isr: state.isr, logEndOffset: partition.bounds.logEndOffset },
        'became leader',
      );
  }

  onBecameFollower(partition: Partition, state: PartitionState): void {
    if (state.leader >= 0) this.#damage?.onBecameFollower(partition);
    this.#loggers
      .of('leaders')
      .debug({ ...idsOf(partition), leader: state.leader, leaderEpoch: state.leaderEpoch }, 'became follower');
  }

  onTruncated(
    partition: Partition,
    { offset, isBelowHighWatermark, isFull, isRecopy }: Truncation,
    formerEndOffset: number,
  ): void {
    const logger = this.#loggers.of('replicas');
    const fields = { ...idsOf(partition), offset, formerEndOffset, belowHighWatermark: isBelowHighWatermark, full: isFull };
    if (isBelowHighWatermark) logger.error(fields, 'log truncated below the high watermark');
    else if (isRecopy === true) {
      logger.warn(
        fields,
        'copying the log afresh: the leader has removed tombstones or transaction markers that this replica may have missed',
      );
    } else if (offset < formerEndOffset && !partition.hasReplicated) {
      logger.warn(
        fields,
        'log truncated after a restart: the leader lacks these records. They are above the saved high watermark, but that ' +
          'can be a few seconds old',
      );
    } else if (isFull || offset < formerEndOffset) logger.info(fields, 'log truncated');
  }

  onTruncationRejected(partition: Partition, plan: Truncation): void {
    this.#loggers
      .of('replicas')
      .error(
        { ...idsOf(partition), offset: plan.offset, highWatermark: partition.highWatermark },
        'the leader is missing committed records, so this replica keeps its log and stops following (A6). ' +
          'It may have the only copy. First stop the leader and the other in-sync replicas, before producers write more, and ' +
          'start them again: the controller then compares the logs. Only to discard these records for good, set ' +
          'unclean.leader.election.enable for the topic or delete this directory',
      );
  }

  onCompacted(partition: string, before: number, after: number): void {
    this.#loggers.of('cleaner').info({ partition, bytesBefore: before, bytesAfter: after }, 'log compacted');
  }

  onUncleanable(partition: string, offset: number): void {
    this.#loggers.of('cleaner').warn({ partition, offset }, "log not compacted: a batch's records cannot be read");
  }

  onFailure(partition: PartitionName, error: unknown): void {
    this.#loggers.of('replicas').error({ ...idsOf(partition), err: error }, 'partition failed');
  }

  onCorrupt(partition: Partition, offset: number): void {
    this.#damage?.onDamagedLog(partition, 'unknown');
    this.#loggers
      .of('replicas')
      .error(
        { ...idsOf(partition), offset },
        'corrupt batch on disk: it will not be served. Another replica will take over if one has it; otherwise it is dropped',
      );
  }

  onWrongStart(partition: Partition, leaderStartOffset: number): void {
    this.#damage?.onDamagedLog(partition, 'unknown');
    this.#loggers
      .of('replicas')
      .warn(
        { ...idsOf(partition), logStartOffset: partition.bounds.localLogStartOffset, leaderStartOffset },
        "log-start-offset-checkpoint is ahead of the leader's log start offset, and may be an old copy: the log is fetched again",
      );
  }

  onStartAdopted(partition: Partition, formerStartOffset: number): void {
    this.#loggers
      .of('replicas')
      .warn(
        { ...idsOf(partition), logStartOffset: partition.bounds.localLogStartOffset, formerStartOffset },
        "log-start-offset-checkpoint was behind the followers' log start offsets: the leader has deleted those records too",
      );
  }

  onEpochAhead(partition: Partition, offset: number, logEpoch: number): void {
    this.#damage?.onDamagedLog(partition, 'unknown');
    this.#loggers
      .of('replicas')
      .warn(
        { ...idsOf(partition), offset, logEpoch, leaderEpoch: partition.leaderEpoch },
        'the log has a leader epoch that the metadata has not assigned: either the metadata has lost changes, or the epoch ' +
          'is corrupt. Another replica will take over if it can; otherwise the records are kept',
      );
  }

  onLogMissing(partition: Partition): void {
    this.#damage?.onDamagedLog(partition, 'unknown');
    this.#loggers
      .of('replicas')
      .warn(
        idsOf(partition),
        'the log of a replica that was in sync is missing: it was lost, or a crash interrupted its creation. It starts ' +
          'empty, and leads only if no other replica has more records',
      );
  }

  onStartedEmpty(partition: Partition): void {
    this.#loggers
      .of('replicas')
      .warn(
        idsOf(partition),
        "the log of the partition's last replica is missing, as on a replaced disk, so it starts empty. " +
          'Any records that were only on that disk are lost',
      );
  }

  onLastCopy(partition: Partition): void {
    const until = partition.desired.state.replicas.length === 1 ? '' : ' yet';
    const what =
      partition.role.kind === 'leader'
        ? 'it remains the leader, and reads stop at the corrupt batch until a replica that has it is in sync or it is dropped'
        : 'the partition is waiting for another replica that was in sync';
    this.#loggers
      .of('replicas')
      .error(
        { ...idsOf(partition), offset: partition.damagedFrom },
        `no other replica can take over from this corrupt one${until}: ${what}`,
      );
  }

  onRepairing(partition: Partition, { lost }: RepairResult): void {
    if (lost.length === 0) return;
    this.#loggers.of('replicas').warn(idsOf(partition), `dropping the corrupt batches at offsets ${formatRanges(lost)}`);
  }

  onSalvaged(partition: Partition, { lost, discarded }: RepairResult): void {
    // The discarded batches may or may not have been acknowledged.
    const withoutGaps = discarded === undefined ? 'repaired' : 'unknown';
    this.#damage?.onRepairedInPlace(partition, lost.length === 0 ? withoutGaps : 'lost');
    const ranges = formatRanges(lost);
    const recovered = discarded === undefined ? 'every intact batch was recovered' : 'no offset is missing';
    const outcome =
      lost.length === 0
        ? recovered
        : partition.damagedFrom !== null
          ? `consumers skip offsets ${ranges} until a replica that has them takes over; if none has them, they are lost`
          : `the records at offsets ${ranges} are lost, and consumers skip them`;
    const copy = partition.desired.state.replicas.length === 1 ? 'the only copy' : "the leader's copy";
    const kept =
      discarded === undefined
        ? ''
        : `; ${discarded.batchCount} intact batch(es) at offsets ${discarded.firstOffset}-${discarded.lastOffset} have no ` +
          `place in the log and are not served, but are kept in ${discarded.path}`;
    this.#loggers
      .of('replicas')
      .error({ ...idsOf(partition), lost }, `${copy} of a log was corrupted on disk: ${outcome}${kept}`);
  }

  onGapBlocked(partition: Partition, brokerIds: readonly number[]): void {
    const message =
      'followers of a salvaged log are held back, because a replica that is down may have the lost records: ' +
      `start or unregister broker ${brokerIds.join(', ')}`;
    this.warnRateLimited({ ...idsOf(partition), brokerIds }, message, 'replicas');
  }

  onEpochsRepaired(partition: Partition, offset: number): void {
    this.#damage?.onRepairedInPlace(partition, 'repaired');
    this.#loggers
      .of('replicas')
      .warn(
        { ...idsOf(partition), offset, leaderEpoch: partition.leaderEpoch },
        'the leader epochs of the last batches were ahead of the metadata, and no other replica can lead: their records ' +
          'are intact, and have been assigned to the current leader epoch',
      );
  }

  onRefetching(partition: Partition, offset: number): void {
    this.#damage?.onRefetching(partition);
    const fields = { ...idsOf(partition), offset, leader: partition.leaderId };
    this.#loggers.of('replicas').warn(fields, 'corrupt log truncated, refetching from the leader');
  }

  onFormerLogLost(partition: Partition, cause: Error): void {
    this.#loggers
      .of('replicas')
      .warn({ ...idsOf(partition), err: cause }, 'cannot keep the former records of a log while it is copied afresh');
  }

  onFormerLogRestored(partition: Partition, endOffset: number): void {
    this.#loggers
      .of('replicas')
      .warn(
        { ...idsOf(partition), endOffset },
        'elected uncleanly before the log had been copied afresh, so this replica leads with its former records: keys ' +
          'that were deleted after them exist again',
      );
  }

  onFollowFailure(partition: Partition, error: unknown): void {
    this.warnRateLimited(
      { ...idsOf(partition), err: error },
      `replication of ${partition.name} from its leader failed, will retry`,
      'replicas',
    );
  }

  onRemoved(partition: PartitionName): void {
    this.#loggers.of('replicas').info(idsOf(partition), 'partition removed from this broker');
  }

  onMoveBegun(partition: Partition, directory: string): void {
    this.#loggers.of('replicas').info({ ...idsOf(partition), directory }, 'moving replica to another log directory');
  }

  onMoved(partition: Partition, directory: string): void {
    this.#loggers.of('replicas').info({ ...idsOf(partition), directory }, 'replica moved to another log directory');
  }

  onMoveFailed(partition: Partition, error: unknown): void {
    const what = `failed to move ${partition.name} to another log directory, will retry`;
    this.warnRateLimited({ ...idsOf(partition), err: error }, what, 'replicas');
  }

  onQuarantined(name: string, keptAs: string | null, reason: string): void {
    this.#loggers.of('replicas').warn({ directory: name, keptAs, reason }, 'partition directory quarantined');
  }

  onStrayRestored(partition: Partition, path: string, { directory, logStartOffset, logEndOffset }: LogExtent): void {
    this.#loggers
      .of('replicas')
      .warn(
        { ...idsOf(partition), stray: path, directory, logStartOffset, logEndOffset },
        "the log of a partition's only replica was missing, and has been restored from its -stray directory",
      );
  }

  onContinuedAfterTier(partition: Partition, offset: number): void {
    this.#loggers
      .of('replicas')
      .warn(
        { ...idsOf(partition), offset },
        "the leader's log is empty, so the partition continues after its tiered records; any newer records are lost",
      );
  }

  onStraysUnused(partition: Partition, paths: readonly string[], { directory, logStartOffset, logEndOffset }: LogExtent): void {
    this.#loggers
      .of('replicas')
      .warn(
        { ...idsOf(partition), strays: paths, directory, logStartOffset, logEndOffset },
        'a -stray directory holds records of this partition, and is not used. If the partition lacks those records, see "Stray ' +
          'directories" in docs/operate/troubleshooting.md; otherwise remove the directory',
      );
  }

  onIsrChanged(partition: Partition, before: readonly NodeId[], after: readonly NodeId[]): void {
    const fields = { ...idsOf(partition), before, after, leaderEpoch: partition.leaderEpoch };
    if (after.length < before.length) this.#isrBursts.log('warn', fields, 'ISR shrunk');
    else this.#isrBursts.log('info', fields, 'ISR expanded');
  }

  onGroup(event: GroupEvent, partition: number): void {
    if (event.kind === 'stale-commit') {
      const { kind, protectedUntilMs, ...details } = event;
      if (!this.#shouldLog(`${kind} ${event.outcome} ${event.groupId}`)) return;
      const protectedUntil = new Date(protectedUntilMs).toISOString();
      this.#loggers.of('groups').warn({ ...details, protectedUntil }, `group: commit ${event.outcome} after a live reset`);
      return;
    }
    if (event.kind === 'offsets-evicted') {
      const { groupIds, count, mayHaveUnread } = event;
      const evicted = {
        count,
        groupCount: groupIds.length,
        firstGroupIds: groupIds.slice(0, 10).map((id) => clientText(id)),
        mayHaveUnread,
      };
      const message = 'group: outdated offsets evicted, because jackdaw.coordinator.max.bytes is nearly reached';
      this.#loggers.of('groups')[mayHaveUnread ? 'warn' : 'info'](evicted, message);
      return;
    }
    const { kind, ...fields } = event;
    const line = `group: ${kind.replaceAll('-', ' ')}`;
    // Every coordinator partition on this broker reports the same stall.
    if (kind === 'clock-stalled' && !this.#shouldLog(line)) return;
    if (event.kind === 'append-failed' && !this.#shouldLog(`${line} ${event.errorCode}`)) return;
    const isRoutine = kind === 'offsets-committed' || kind === 'group-removed' || kind === 'offsets-expired';
    const isBad = kind === 'append-failed' || kind === 'clock-stalled' || kind === 'limit-reached' || kind === 'member-expired';
    const named = { ...fields, coordinatorPartition: partition };
    if (isRoutine) this.#loggers.of('groups').debug(named, line);
    else if (isBad) this.#loggers.of('groups').warn(named, line);
    else this.#loggers.of('groups').info(named, line);
  }

  onTransaction(event: TransactionEvent, partition: number): void {
    if (event.kind === 'transaction-append-failed' && !this.#shouldLog(`${event.kind} ${event.errorCode}`)) return;
    const { kind, ...fields } = event;
    const isRoutine = kind === 'transaction-ended' || kind === 'ids-expired';
    const isBad = kind === 'transaction-timed-out' || kind === 'transaction-append-failed';
    const line = kind.replaceAll('-', ' ');
    const named = { ...fields, coordinatorPartition: partition };
    if (kind === 'transaction-state-lost') {
      const message =
        'the transaction log may have lost records, so the producers that it last mentions before the loss are fenced and ' +
        'their open transactions aborted. Run "jackdaw transaction find-hanging" to find any that remain open';
      this.#loggers.of('transactions').warn(named, message);
    } else if (isRoutine) this.#loggers.of('transactions').debug(named, line);
    else if (isBad) this.#loggers.of('transactions').warn(named, line);
    else this.#loggers.of('transactions').info(named, line);
  }

  onShareState(event: ShareStateEvent, partition: number): void {
    const { kind, ...fields } = event;
    this.#loggers.of('groups').warn({ ...fields, coordinatorPartition: partition }, kind.replaceAll('-', ' '));
  }

  onRejected(connection: Connection, reason: string, header: RequestHeader | null): void {
    const fields = {
      client: connection.remoteAddress,
      clientSoftware: clientText(connection.clientSoftware),
      clientId: clientText(header?.clientId ?? ''),
      reason: clientText(reason),
    };
    if (header === null || !isOutdated(header)) this.warnRateLimited(fields, 'request rejected, connection closed', 'network');
    else {
      const what = `the client is too old for record format 2, connection closed. Supported clients: ${supportedClients}`;
      this.warnRateLimited(fields, what, 'network');
    }
  }

  /** Called for every request, so it builds nothing unless request logging is enabled. */
  onResponse({ apiKey, version, localMs, remoteMs, errorCode, context }: CompletedRequest): void {
    const logger = this.#loggers.of('requests');
    if (!logger.isLevelEnabled('debug')) return;
    const { clientId, connection } = context;
    const fields = { api: apiDefinitions.get(apiKey)?.name ?? apiKey, version, clientId, client: connection.remoteAddress };
    const [local, remote] = [localMs, remoteMs].map((ms) => Math.round(ms * 1_000) / 1_000);
    logger.debug({ ...fields, localMs: local, remoteMs: remote, error: errorName(errorCode) }, 'request completed');
  }

  onRequestFailed(apiKey: number, error: unknown): void {
    const api = apiDefinitions.get(apiKey)?.name ?? apiKey;
    this.#loggers.of('failedRequests').error({ api, err: error }, 'request failed');
  }

  onLogin(login: LoginReport): void {
    this.#loggers.of('network').debug(shownLogin(login), 'login');
  }

  /** Logs the user, address and reason of a failed authentication. Repeats are logged only every few seconds. */
  onLoginFailed(login: LoginReport, reason: string): void {
    this.#audit?.record({
      principal: login.user === null ? null : `User:${login.user}`,
      tokenSubject: login.tokenSubject,
      address: login.client,
      via: login.listener,
      action: 'Login',
      resourceType: 'listener',
      resource: login.listener,
      changes: login.mechanism === null ? [] : [{ name: 'method', new: login.mechanism }],
      outcome: 'denied',
      error: reason,
    });
    const fields = { ...shownLogin(login), reason: clientText(reason) };
    const line = `authentication failed for ${fields.user ?? 'an unknown user'} from ${fields.client}: ${fields.reason}`;
    if (!this.#shouldLog(line)) return;
    if (this.#loginLines.hasRoom())
      this.#loggers.of('network').warn({ ...fields, ...this.#loginLines.takeSuppressedCount() }, line);
    else {
      this.#loginLines.countSuppressed();
      this.#loggers.of('network').debug(fields, line);
    }
  }

  onKeySetFailure(listener: string, error: unknown): void {
    this.warnRateLimited({ listener, err: error }, "failed to fetch the identity provider's keys: new tokens may be rejected");
  }

  /** Logs every stall of 20 ms or more at debug level. Stalls that clients notice are warnings, rate-limited per kind of work. */
  onStall({ work, source, heldMs, ...parts }: Stall): void {
    const { computingMs, garbageMs, diskMs, waitingMs } = parts;
    const [ms, computing, garbage, disk, waiting] = [heldMs, computingMs, garbageMs, diskMs, waitingMs].map(Math.round);
    const fields = { work, ...(source !== undefined && { source }), ms, computing, garbage, disk, waiting };
    const line = `event loop blocked for ${ms} ms by ${work}`;
    const isNoticed = heldMs >= noticedStallMs && this.#shouldLog(`stall ${work}`);
    this.#loggers.of('eventLoop')[isNoticed ? 'warn' : 'debug'](fields, line);
  }

  onClosed(connection: Connection, reason: string): void {
    const fields = { client: connection.remoteAddress, reason: clientText(reason) };
    this.#loggers.of('network').debug(fields, 'connection closed');
    if (!connection.isEvicted) return;
    const client = { clientId: clientText(connection.clientId), user: clientText(connection.owner) };
    this.warnRateLimited({ ...fields, ...client }, 'closed a connection to free memory', 'network');
  }
}

type PartitionName = Pick<Partition, 'topicName' | 'partition'>;

function idsOf(partition: PartitionName): { topic: string; partition: number } {
  return { topic: partition.topicName, partition: partition.partition };
}

function shownLogin({ user, mechanism, tokenSubject: _tokenSubject, ...login }: LoginReport): LoginReport {
  return { ...login, mechanism, user: user === null ? null : clientText(user) };
}

function formatRanges(lost: RepairResult['lost']): string {
  return lost.map(({ firstOffset, lastOffset }) => `${firstOffset}-${lastOffset}`).join(', ');
}

/** The oldest clients that send Produce v3 and Fetch v4. Sarama does so only if it is configured for a new enough cluster. */
const supportedClients =
  'Java client 0.11, librdkafka 0.11, kafka-python 1.4, sarama 1.14 with Config.Version V0_11_0_0, or newer';

/**
 * Detects clients that predate record format 2 (Kafka 0.11), the only format in Kafka 4 and Jackdaw. Their other requests work,
 * so they are recognized by their Produce or Fetch version.
 */
function isOutdated({ apiKey, apiVersion }: RequestHeader): boolean {
  const carriesRecords = apiKey === ApiKey.Produce || apiKey === ApiKey.Fetch;
  return carriesRecords && apiVersion >= 0 && apiVersion < (apiDefinitions.get(apiKey)?.minVersion ?? 0);
}
