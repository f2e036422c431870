/** Turns the symptoms that brokers report, such as failing or slow requests, into findings with a likely cause and a remedy. */
import { ErrorCode, errorName } from '@jackdaw/protocol';
import { cpuLimitRemedy, hasSlowDisk, isThrottled, throttlingText } from './cpu-rules.ts';
import { brokersNamed, failedDiskRemedy, utcTime, type HealthFinding } from './finding.ts';
import type { NodeReport } from './survey.ts';

type Symptom = NodeReport['symptoms'][number];

interface SymptomFacts {
  readonly reports: readonly NodeReport[];
  readonly hasController: boolean;
}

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
const noController: Explanation = {
  cause: 'there is no active controller, so brokers that do not respond stay leaders and in-sync replicas',
  remedy: 'start the stopped voters, or repair the network between them',
};

export function symptomFindings(facts: SymptomFacts): HealthFinding[] {
  return facts.reports.flatMap((report) =>
    report.symptoms.map((symptom): HealthFinding => {
      const { errorCode, isBrokerFault, sinceMs, durationMs, topics } = symptom;
      const { nodeId } = report;
      const affected = topics.length === 0 ? '' : ` (${topics.join(', ')})`;
      if (symptom.operation === 'compaction') {
        const outcome = `has been falling behind since ${utcTime(sinceMs)}`;
        const problem = `compaction on broker ${nodeId} ${outcome}${affected}; ${symptom.cause}`;
        const remedy = isThrottled(report) ? `${throttlingText([report])}: ${cpuLimitRemedy}` : compactionRemedy;
        return { kind: 'compaction_behind', impact: 'warning', nodeId, problem, remedy };
      }
      const isSlow = errorCode === ErrorCode.NONE;
      const { cause, remedy } = explain(symptom, report, facts);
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

function explain(symptom: Symptom, report: NodeReport, facts: SymptomFacts): Explanation {
  const { errorCode, cause } = symptom;
  const readLog = `read the log of broker ${report.nodeId}`;
  if (cause !== '') return { cause, remedy: `correct that; for details, ${readLog}` };
  if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.REQUEST_TIMED_OUT) return explainDelay(symptom, report, facts);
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
  if (!facts.hasController) return noController;
  // A starved broker is late to open new partitions and to take over leaderships.
  if (isThrottled(report)) return { cause: throttlingText([report]), remedy: `${cpuLimitRemedy}; for other causes, ${readLog}` };
  return { cause: 'the cause is unknown', remedy: readLog };
}

/** Names every cause that the facts show, because removing only one of them would not end the delay. */
function explainDelay({ operation, durationMs }: Symptom, report: NodeReport, facts: SymptomFacts): Explanation {
  const limitMs = Math.min(explainingShare * durationMs, 250);
  const isReplicated = operation !== 'read';
  const involved = isReplicated ? facts.reports : [report];
  const explanations = isReplicated && !facts.hasController ? [noController] : [];
  const slowDisks = involved.filter((one) => hasSlowDisk(one, limitMs));
  if (slowDisks.length > 0) {
    const disks = slowDisks.map(({ nodeId, slowestLogDir, fsyncMs }) => `${fsyncMs} ms in ${slowestLogDir} on broker ${nodeId}`);
    const remedy = "check the volumes' IOPS and throughput limits, or write less";
    explanations.push({ cause: `fsyncs take ${disks.join(', and ')}`, remedy });
  }
  const throttled = involved.filter((one) => isThrottled(one, limitMs));
  // A slow disk makes replicas lag too, and so does a throttled broker at either end of the link.
  const mayBlameLink = (followerId: number): boolean =>
    followerId !== report.nodeId && !throttled.some(({ nodeId }) => nodeId === followerId || nodeId === report.nodeId);
  const lagging = isReplicated && slowDisks.length === 0 ? report.laggingReplicas.filter(({ lagMs }) => lagMs >= limitMs) : [];
  const followers = lagging.map(({ brokerId }) => brokerId).filter(mayBlameLink);
  if (followers.length > 0) {
    const remedy = `check the network between broker ${report.nodeId} and ${brokersNamed(followers)}`;
    explanations.push({ cause: `replication to ${brokersNamed(followers)} lags`, remedy });
  }
  if (throttled.length > 0) explanations.push({ cause: throttlingText(throttled), remedy: cpuLimitRemedy });
  if (explanations.length > 0) {
    return { cause: explanations.map((one) => one.cause).join('; '), remedy: explanations.map((one) => one.remedy).join('; ') };
  }
  const busy = involved.filter(({ loopBusyPercent }) => loopBusyPercent >= saturatedPercent);
  if (busy.length > 0) {
    const cause = `the event loop is saturated on ${brokersNamed(busy.map(({ nodeId }) => nodeId))}`;
    return { cause, remedy: 'give the brokers more CPU time, add brokers, or set client quotas' };
  }
  const remedy = 'check the network between the brokers, or raise jackdaw.health.slow.request.ms if this latency is normal';
  return { cause: 'the cause is unknown: no disk is slow, and no broker is saturated', remedy };
}
