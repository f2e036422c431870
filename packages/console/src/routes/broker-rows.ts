/**
 * Builds the broker table's rows from the cluster metadata and each broker's latest statistics.
 */
import { withHungDisk } from '@jackdaw/client';
import type { BrokerState } from '@jackdaw/http';
import type { BrokerRow } from '../contract.ts';
import type { ConsoleHost } from '../host.ts';
import type { ClusterStats } from '../stats/cluster-stats.ts';
import type { PartitionCounts } from '../stats/partition-counts.ts';
import type { BrokerStats } from '../stats/stats.ts';

/** An older health survey is discarded. */
export const maxSurveyAgeMs = 15_000;

/** The parts of the console that the broker table and the overview are computed from. */
export interface OverviewSources {
  readonly host: ConsoleHost;
  readonly stats: ClusterStats;
  readonly counts: PartitionCounts;
}

export function brokerRows({ host, stats, counts }: OverviewSources): BrokerRow[] {
  const { leaderId, voters } = host.quorum();
  const draining = new Set(host.draining());
  const unreachable = unreachableBrokersOf(host);
  return [...host.cluster().brokers.values()]
    .sort((a, b) => a.brokerId - b.brokerId)
    .map((broker): BrokerRow => {
      const known = stats.brokers.get(broker.brokerId);
      const reported = known?.stats;
      const { leaders, replicas } = counts.ofBroker(broker.brokerId);
      const isUnreachable = !broker.fenced && unreachable.includes(broker.brokerId);
      return {
        id: broker.brokerId,
        ...endpointOf(broker, host.shownListener),
        rack: broker.rack,
        state: isUnreachable ? 'offline' : stateOf(broker, draining),
        ...(isUnreachable && { isUnreachable }),
        ...(draining.has(broker.brokerId) && { drain: replicas === 0 ? 'done' : host.areMovesPaused() ? 'paused' : 'moving' }),
        ...faultOf(broker, reported),
        isController: broker.brokerId === leaderId,
        isVoter: voters.includes(broker.brokerId),
        version: reported?.version ?? null,
        startedAt: reported?.startedAt ?? null,
        leaders: isUnreachable ? 0 : leaders,
        replicas,
        bytes: reported?.bytes ?? 0,
        disk: reported === undefined || reported.diskTotal === 0 ? null : diskOf(reported),
        failedDirectories: reported?.failedDirectories ?? [],
        rates: known?.rates ?? null,
        consoleUrl: stats.consoleUrlOf(broker.brokerId),
        produceMs: reported === undefined || reported.produceMs < 0 ? null : reported.produceMs,
      };
    });
}

/** Only a controller fences brokers. While there is none, the metadata lists a dead broker as a live leader. */
function unreachableBrokersOf(host: ConsoleHost): readonly number[] {
  const survey = host.health.latest(maxSurveyAgeMs);
  return survey === null || (survey.hasController && host.quorum().leaderId !== null) ? [] : survey.unreachableBrokers;
}

/** Rounds free space down to 0.1% of the disk. Otherwise every small write would push an update to all pages. */
function diskOf({ diskFree, diskTotal: total }: BrokerStats): { free: number; total: number } {
  const step = Math.max(1, Math.floor(total / 1_000));
  return { free: Math.floor(diskFree / step) * step, total };
}

/** A broker whose disk hangs never learns of its own verdict, so its console relies on the statistics. */
function faultOf({ brokerId, sideline }: BrokerState, stats: BrokerStats | undefined): Pick<BrokerRow, 'fault'> {
  const { hungDirectory = '', hungSince = 0 } = stats ?? {};
  if (!sideline && hungDirectory === '') return {};
  const { reason, detail, sinceMs } = sideline ?? withHungDisk(brokerId, hungDirectory, hungSince);
  return { fault: { isSidelined: Boolean(sideline), reason, detail, sinceMs } };
}

function stateOf(broker: BrokerState, draining: ReadonlySet<number>): BrokerRow['state'] {
  if (broker.fenced) return 'offline';
  return broker.inControlledShutdown || draining.has(broker.brokerId) ? 'draining' : 'online';
}

function endpointOf({ endPoints }: BrokerState, listener: string | null): { host: string; port: number } {
  const { host, port } = endPoints.find(({ name }) => name === listener) ?? endPoints[0] ?? { host: '', port: 0 };
  return { host, port };
}
