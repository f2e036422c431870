/**
 * Exports the findings of the health rules. Each node reports those about itself. Only the active controller surveys the others,
 * so that the cost of a scrape does not grow with the square of the cluster's size.
 */
import { assessHealth, countPartition, noPartitionProblems, type HealthFinding, type PartitionProblems } from '@jackdaw/client';
import type { BrokerServices } from '../../api/dispatch/broker-services.ts';
import { gauge, type Family } from '../../runtime/metrics/family.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import type { HealthMonitor } from '../health/health-monitor.ts';
import type { NodeCore } from '../node-core.ts';
import { partitionsInStep } from './partition-families.ts';

export interface HealthParts {
  readonly services: BrokerServices;
  readonly core: NodeCore;
  readonly monitor: HealthMonitor;
}

/** A survey waits for silent nodes, but a scrape must not. It then reports the survey that the previous scrape started. */
const maxWaitMs = 500;
const maxAgeMs = 120_000;

export async function prepareHealthFamily({ services, core, monitor }: HealthParts): Promise<void> {
  if (!core.controllerDriver.isActive) return;
  const finished = new AbortController();
  const stopWaiting = (): void => finished.abort();
  monitor.survey().then(stopWaiting, stopWaiting);
  await sleep(services.timers, maxWaitMs, finished.signal);
}

export function* healthFamily({ services, core, monitor }: HealthParts): Generator<'pause', Family> {
  const { isActive } = core.controllerDriver;
  const survey = (isActive ? monitor.latest(maxAgeMs) : null) ?? monitor.surveyLocally();
  const partitions = isActive ? yield* countProblems(services) : noPartitionProblems;
  const series = new Map(assessHealth({ ...survey, partitions }).map((finding) => [labelsOf(finding).join(), finding]));
  return gauge('jackdaw_health_finding', 'A finding of `jackdaw cluster health`; the series exists only while it holds', () =>
    [...series.values()]
      .map(labelsOf)
      .map(([kind, impact, brokerId]) => ({ labels: { kind, impact, broker_id: brokerId }, value: 1 })),
  );
}

/** Only the active controller reports the risks, because they belong to the whole cluster. */
export function failureRiskFamily({ core, monitor }: HealthParts): Family {
  const risks = core.controllerDriver.isActive ? monitor.failureRisks : [];
  const labelSets = risks.flatMap(({ domain, names, effect }) => names.map((name) => ({ domain, name, effect })));
  const distinct = new Map(labelSets.map((labels) => [Object.values(labels).join(), labels]));
  return gauge(
    'jackdaw_health_failure_risk',
    'A machine, rack or disk whose loss would end the quorum, stop writes or lose records',
    () => [...distinct.values()].map((labels) => ({ labels, value: 1 })),
  );
}

function labelsOf({ kind, impact, nodeId }: HealthFinding): [kind: string, impact: string, brokerId: string] {
  return [kind, impact, nodeId === null ? '' : String(nodeId)];
}

function* countProblems({ image, topicConfigs }: BrokerServices): Generator<'pause', PartitionProblems> {
  const problems = { ...noPartitionProblems };
  let counted = 0;
  for (const { name, partitions } of image().topicsById.values()) {
    for (const partition of partitions.values()) {
      if (++counted % partitionsInStep === 0) yield 'pause';
      countPartition(problems, partition, topicConfigs.of(name).minInsyncReplicas);
    }
  }
  return problems;
}
