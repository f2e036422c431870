/**
 * Computes the cluster overview and its health verdict, with reasons and remedies.
 */
import { expectDefined } from '@jackdaw/base';
import { assessHealth, failureRiskText, findingText, quorumRisk, unknownFacts } from '@jackdaw/client';
import type { HealthFacts, SickBroker } from '@jackdaw/client';
import type { BrokerRow, Overview } from '../contract.ts';
import type { ConsoleHost } from '../host.ts';
import { noRates } from '../stats/cluster-stats.ts';
import type { Counts } from '../stats/partition-counts.ts';
import { brokerRows, maxSurveyAgeMs, type OverviewSources } from './broker-rows.ts';

export function overviewOf(parts: OverviewSources): Overview {
  const { host } = parts;
  const brokers = brokerRows(parts);
  const { leaderId, term, voters } = host.quorum();
  const counts = parts.counts.all;
  const rates = { ...noRates };
  for (const { rates: own } of brokers) {
    if (own === null) continue;
    rates.bytesIn += own.bytesIn;
    rates.bytesOut += own.bytesOut;
    rates.recordsIn += own.recordsIn;
    rates.requests += own.requests;
  }
  const isBalancePaused = host.areMovesPaused();
  return {
    ...healthOf(host, brokers, counts),
    controllerId: leaderId,
    term,
    voters,
    quorumRisk: quorumRisk(voters, new Set([...voters, ...brokers.map(({ id }) => id)]).size),
    failureRisks: host.health.failureRisks.map(failureRiskText),
    ...(brokers.length === 1 && host.loneBrokerWarning !== undefined && { loneBrokerWarning: host.loneBrokerWarning }),
    ...(host.volumeWarning ? { volumeWarning: host.volumeWarning } : {}),
    brokers,
    topics: host.cluster().topicsById.size,
    ...counts,
    rates,
    bytes: brokers.reduce((sum, { bytes }) => sum + bytes, 0),
    isBalancePaused,
  };
}

/** How long a survey is used before the next one starts. */
const surveyIntervalMs = 2_000;

/** Surveys the cluster unless that was just done. Resolves to false if there was no need. */
export async function refreshSurvey({ health }: ConsoleHost): Promise<boolean> {
  // A survey during a failover finds no controller, and that alarming verdict should not outlast the failover.
  if (health.latest(surveyIntervalMs)?.hasController === true) return false;
  await health.survey();
  return true;
}

/** Whether `overviewOf` has a survey to judge by. */
export function hasSurvey({ health }: ConsoleHost): boolean {
  return health.latest(maxSurveyAgeMs) !== null;
}

/**
 * Computes the health verdict and its reasons. Even a mere warning makes the verdict `degraded`, which is safe because the
 * verdict is only displayed and triggers no automatic action.
 */
function healthOf(
  host: ConsoleHost,
  brokers: readonly BrokerRow[],
  partitions: Counts,
): Pick<Overview, 'verdict' | 'reasons' | 'unknown'> {
  const survey = expectDefined(host.health.latest(Infinity), 'the cluster is surveyed before its overview is computed');
  // The survey is some seconds old, so take what the local metadata shows from there.
  const faults = brokers.flatMap(({ id, fault }) => (fault === undefined ? [] : [{ brokerId: id, ...fault }]));
  const isSame = (a: SickBroker, b: SickBroker): boolean => a.brokerId === b.brokerId && a.reason === b.reason;
  const sickBrokers = [
    ...faults.map((fault) => survey.sickBrokers.find((sick) => isSame(sick, fault) && sick.isSidelined) ?? fault),
    ...survey.sickBrokers.filter((sick) => !sick.isSidelined && !faults.some((fault) => isSame(sick, fault))),
  ];
  const facts: HealthFacts = {
    ...survey,
    members: {
      ...survey.members,
      brokers: brokers.map(({ id, state, isUnreachable }) => ({
        nodeId: id,
        isFenced: state === 'offline' && isUnreachable !== true,
      })),
    },
    hasController: survey.hasController && host.quorum().leaderId !== null,
    sickBrokers,
    partitions,
    drainedBrokers: brokers.filter(({ drain }) => drain === 'done').map(({ id }) => id),
  };
  const findings = assessHealth(facts);
  const isUnavailable = findings.some(({ impact }) => impact === 'unavailable');
  const verdict = isUnavailable ? 'unavailable' : findings.length > 0 ? 'degraded' : 'healthy';
  const unknown = unknownFacts({ ...facts, members: survey.members });
  if (brokers.some(({ isUnreachable }) => isUnreachable))
    unknown.push('how many partitions are offline: that needs a controller');
  return { verdict, reasons: findings.map(findingText), unknown };
}
