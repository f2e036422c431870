/** Turns the symptoms that brokers report, such as failing or slow requests, into findings with a likely cause and a remedy. */
import { ErrorCode, errorName } from '@jackdaw/protocol';
import { brokersNamed, failedDiskRemedy, utcTime, type HealthFinding } from './finding.ts';
import type { NodeReport } from './survey.ts';

type Symptom = NodeReport['symptoms'][number];

interface Explanation {
  readonly cause: string;
  readonly remedy: string;
}

const operationNames: ReadonlyMap<string, string> = new Map([
  ['write', 'writes'],
  ['read', 'reads'],
  ['commit', 'commits'],
  ['coordinator', 'coordinator requests'],
]);

/** Requests queue behind each other, so a disk or a replica explains a delay if it accounts for this share of it. */
const explainingShare = 0.2;
const saturatedPercent = 80;
const compactionRemedy =
  'raise log.cleaner.io.max.bytes.per.second if it is set, or spread the compacted partitions over more brokers';

export function symptomFindings(reports: readonly NodeReport[]): HealthFinding[] {
  return reports.flatMap((report) =>
    report.symptoms.map((symptom): HealthFinding => {
      const { errorCode, isBrokerFault, sinceMs, durationMs, topics } = symptom;
      const { nodeId } = report;
      const affected = topics.length === 0 ? '' : ` (${topics.join(', ')})`;
      if (symptom.operation === 'compaction') {
        const outcome = `has been falling behind since ${utcTime(sinceMs)}`;
        const problem = `compaction on broker ${nodeId} ${outcome}${affected}; ${symptom.cause}`;
        return { kind: 'compaction_behind', impact: 'warning', nodeId, problem, remedy: compactionRemedy };
      }
      const isSlow = errorCode === ErrorCode.NONE;
      const { cause, remedy } = explain(symptom, report, reports);
      const operation = operationNames.get(symptom.operation) ?? `${symptom.operation} requests`;
      const outcome = isSlow ? `taken about ${durationMs} ms` : `failed with ${errorName(errorCode)}`;
      return {
        kind: isSlow ? 'slow_requests' : 'failing_requests',
        impact: isBrokerFault ? 'unavailable' : 'warning',
        nodeId,
        problem: `${operation} on broker ${nodeId} have ${outcome} since ${utcTime(sinceMs)}${affected}; ${cause}`,
        remedy,
      };
    }),
  );
}

function explain(symptom: Symptom, report: NodeReport, reports: readonly NodeReport[]): Explanation {
  const { errorCode, cause } = symptom;
  const readLog = `read the log of broker ${report.nodeId}`;
  if (cause !== '') return { cause, remedy: `correct that; for details, ${readLog}` };
  if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.REQUEST_TIMED_OUT) return explainDelay(symptom, report, reports);
  if (errorCode === ErrorCode.NOT_ENOUGH_REPLICAS || errorCode === ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND) {
    return { cause: 'too few replicas are in sync', remedy: 'start or repair the brokers that host the other replicas' };
  }
  if (errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) {
    return { cause: 'the coordinator is still loading its state', remedy: `wait, or ${readLog} if that does not end` };
  }
  const broken = report.directories.find(({ isFull, isFailed }) => isFull || isFailed);
  if (broken?.isFull === true) return { cause: `${broken.path} is full`, remedy: 'free space on that disk' };
  if (broken !== undefined) return { cause: `${broken.path} has failed`, remedy: failedDiskRemedy };
  if (errorCode === ErrorCode.KAFKA_STORAGE_ERROR) {
    const remedy = `if you have just freed space, wait 30 s; otherwise ${readLog}`;
    return { cause: 'no disk is full or offline now, so one was, or data is damaged', remedy };
  }
  if (errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE) {
    const remedy = 'start or repair the brokers that host its replicas';
    return { cause: "a partition of the coordinator's topic may have no leader, or too few in-sync replicas", remedy };
  }
  return { cause: 'the cause is unknown', remedy: readLog };
}

function explainDelay({ operation, durationMs }: Symptom, report: NodeReport, reports: readonly NodeReport[]): Explanation {
  const limitMs = Math.min(explainingShare * durationMs, 250);
  const isReplicated = operation !== 'read';
  const slowDisks = (isReplicated ? reports : [report]).filter(({ fsyncMs }) => fsyncMs > 0 && fsyncMs >= limitMs);
  if (slowDisks.length > 0) {
    const disks = slowDisks.map(({ nodeId, slowestLogDir, fsyncMs }) => `${fsyncMs} ms in ${slowestLogDir} on broker ${nodeId}`);
    return {
      cause: `fsyncs take ${disks.join(', and ')}`,
      remedy: "check the volumes' IOPS and throughput limits, or write less",
    };
  }
  const lagging = isReplicated ? report.laggingReplicas.filter(({ lagMs }) => lagMs >= limitMs) : [];
  const followers = lagging.map(({ brokerId }) => brokerId).filter((id) => id !== report.nodeId);
  if (followers.length > 0) {
    const remedy = `check the network between broker ${report.nodeId} and ${brokersNamed(followers)}`;
    return { cause: `replication to ${brokersNamed(followers)} lags`, remedy };
  }
  const busy = (isReplicated ? reports : [report]).filter(({ loopBusyPercent }) => loopBusyPercent >= saturatedPercent);
  if (busy.length > 0) {
    const cause = `the event loop is saturated on ${brokersNamed(busy.map(({ nodeId }) => nodeId))}`;
    return { cause, remedy: 'give the brokers more CPU time, add brokers, or set client quotas' };
  }
  const remedy = 'check the network between the brokers, or raise jackdaw.health.slow.request.ms if this latency is normal';
  return { cause: 'the cause is unknown: no disk is slow, and no broker is saturated', remedy };
}
