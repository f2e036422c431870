/** Tests the health rules that all tools share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { findingText } from '../src/health/finding.ts';
import { countPartition, noPartitionProblems } from '../src/health/partition-problems.ts';
import { assessHealth, unknownFacts, type HealthFacts } from '../src/health/rules.ts';
import type { NodeReport } from '../src/health/survey.ts';

const directory = { path: '/data', isFailed: false, isFull: false, totalBytes: 100, freeBytes: 10 };
const slowWrites = { operation: 'write', errorCode: 0, isBrokerFault: false, sinceMs: 0, durationMs: 900, cause: '', topics: [] };

/** Two running brokers. `changes` alters their reports, and null stands for a broker that gives none. */
function factsOf(facts: Partial<HealthFacts> = {}, changes: (Partial<NodeReport> | null)[] = []): HealthFacts {
  const reports = [1, 2].flatMap((nodeId) => {
    const report: NodeReport = {
      clusterId: 'c',
      nodeId,
      appliedIndex: 1,
      isAuthorized: true,
      wallClockMs: 10_000_000 + 5_000 * nodeId,
      connectionLimit: '',
      directories: [directory],
      slowestLogDir: '/data',
      fsyncMs: 3,
      loopBusyPercent: 10,
      cpuLimitMillicores: 0,
      cpuThrottledPercent: 0,
      cpuDelayMs: 0,
      laggingReplicas: [],
      symptoms: [],
      peers: [],
      handoverMs: 0,
      handoverTimeoutMs: 0,
      sharedAddresses: [],
      damage: [],
      foreignStoreObject: '',
      hasTier: false,
      tierFaults: [],
      tierGaps: [],
      droppedLogLines: 0,
      lastLogDropMs: 0,
      missingDisks: [],
      requiredSettings: [],
      configMismatches: [],
      ignoredConfigs: [],
      ...changes[nodeId - 1],
    };
    return changes[nodeId - 1] === null ? [] : [[nodeId, report] as const];
  });
  return {
    members: membersOf(),
    hasController: true,
    sickBrokers: [],
    unreachableBrokers: [],
    staleNodes: [],
    offlineControllers: [],
    reports: new Map(reports),
    partitions: noPartitionProblems,
    ...facts,
  };
}

function membersOf(second = {}): HealthFacts['members'] {
  const brokers = [1, 2].map((nodeId) => ({
    nodeId,
    isFenced: false,
    clientAddress: `b${nodeId}:9092`,
    ...(nodeId === 2 && second),
  }));
  return { clusterId: 'c', brokers };
}

const withPartitions = (counts: object): HealthFacts => factsOf({ partitions: { ...noPartitionProblems, ...counts } });
const withReports = (...changes: (Partial<NodeReport> | null)[]): HealthFacts => factsOf({}, changes);
const peer = { nodeId: 2, address: 'b2:9093', responderId: 2, isOtherCluster: false, connectionLimit: '' };

test('a healthy cluster has no findings and no unknown facts', () => {
  const facts = withReports({ peers: [peer] }, { directories: [{ ...directory, totalBytes: -1, freeBytes: -1 }] });
  assert.deepEqual([assessHealth(facts), unknownFacts(facts)], [[], []]);
});

test('each problem has one finding, with its impact and the symptom first', () => {
  const storageErrors = { ...slowWrites, errorCode: ErrorCode.KAFKA_STORAGE_ERROR, isBrokerFault: true, topics: ['t'] };
  const cases: [HealthFacts, RegExp][] = [
    [factsOf({ hasController: false }), /^no_controller unavailable: There is no active controller/],
    [withPartitions({ offline: 2, underMinIsr: 2 }), /^offline_partitions unavailable: 2 partitions have no leader/],
    [withPartitions({ underMinIsr: 1 }), /^under_min_isr degraded: 1 partition has fewer in-sync replicas/],
    [withPartitions({ underReplicated: 1 }), /^under_replicated degraded: 1 partition has out-of-sync replicas/],
    [factsOf({ members: membersOf({ isFenced: true }), unreachableBrokers: [2] }), /^broker_down degraded: Broker 2 is offline/],
    [withReports({ wallClockMs: 9_000_000 }), /^wrong_clock warning: The clock of node 1 is 17 min behind node 2's/],
    [withReports({ wallClockMs: 1_000_000 }), /^wrong_clock unavailable: Writes may fail with INVALID_TIMESTAMP, because/],
    [withReports({ directories: [{ ...directory, isFull: true }] }), /^full_disk unavailable: .* Check its inodes/],
    [withReports({ connectionLimit: 'the limit' }), /^failing_requests warning: Broker 1 rejects new connections: the limit/],
    [
      factsOf({ unreachableBrokers: [2] }, [{ peers: [{ ...peer, connectionLimit: 'the limit' }] }, null]),
      /^failing_requests warning: Broker 2 rejects new connections/,
    ],
    [withReports({ connectionLimit: 'too many files (ulimit -n)' }), /rejects new connections: .* Raise `ulimit -n`/],
    [withReports({ foreignStoreObject: 'a point' }), /^store_ahead warning/],
    [withReports({ foreignStoreObject: 'a point', hasTier: true }), /^store_ahead unavailable/],
    [withReports({ tierFaults: [{ cause: 'outage', reason: 'timeout' }] }), /^tier_unreadable warning: Broker 1 .*timeout/],
    [withReports({ tierFaults: [{ cause: 'not_configured', reason: '' }] }), /^tier_unreadable unavailable: .*Set remote.log/],
    [factsOf({ offlineControllers: [9] }), /^voter_down degraded: Controller 9 is down/],
    [factsOf({ unreachableBrokers: [2] }), /^unreachable degraded: Broker 2 does not respond/],
    [
      withReports({ missingDisks: [{ path: '/more', partitionCount: 1, partitions: [{ topicName: 'orders', partition: 3 }] }] }),
      /^missing_disk unavailable: \/more is no longer in log.dirs of broker 1, but holds orders-3\..*elect orders:3 --unclean`/,
    ],
    [
      withReports({ missingDisks: [{ path: '/more', partitionCount: 12, partitions: [] }] }),
      /but holds 12 offline partition.*`jackdaw partition elect --unclean`/,
    ],
    [factsOf({ staleNodes: [2] }), /^stale_metadata degraded: Node 2 has stale metadata/],
    [withReports({ directories: [{ ...directory, isFailed: true }] }), /^failed_disk degraded: Log directory \/data on broker 1/],
    [withReports({ directories: [{ ...directory, isFull: true, freeBytes: 0 }] }), /^full_disk unavailable: Broker 1 cannot/],
    [withReports({ directories: [directory, { ...directory, freeBytes: 9 }] }), /^low_disk warning: Broker 1 has 9 % free/],
    [
      withReports({ damage: [{ outcome: 'lost', foundMs: 0, count: 3, names: ['t-0', '/data/x'] }] }),
      /^damaged_data warning: Broker 1 found damaged data in t-0, \/data\/x and 1 more at 1970.*; this broker has lost records/,
    ],
    [withReports({ damage: [{ outcome: 'repaired', foundMs: 0, count: 1, names: [] }] }), / in 1 partition .*; it was repaired/],
    [withReports({ damage: [{ outcome: 'newer', foundMs: 0, count: 2, names: [] }] }), / in 2 partitions .*; it is unknown/],
    [withReports({ droppedLogLines: 7, lastLogDropMs: 9_000_000 }), /^dropped_logs warning: Broker 1 has dropped 7 log line/],
    [withReports({ symptoms: [storageErrors] }), /^failing_requests unavailable: Writes .* KAFKA_STORAGE_ERROR .*\(t\)/],
    [withReports({ symptoms: [{ ...storageErrors, isBrokerFault: false }] }), /^failing_requests warning:/],
    [
      withReports({ symptoms: [{ ...slowWrites, operation: 'compaction', cause: 'its backlog has grown', topics: ['t'] }] }),
      /^compaction_behind warning: Compaction on broker 1 has been falling behind since .* \(t\); its backlog has grown\. Raise/,
    ],
    [withReports({ symptoms: [slowWrites] }), /^slow_requests warning: Writes .* 900 ms .*; the cause is unknown/],
    [withReports({ symptoms: [slowWrites] }, { fsyncMs: 400 }), /; fsyncs take 400 ms in \/data on broker 2\./],
    [withReports({ symptoms: [slowWrites], laggingReplicas: [{ brokerId: 2, lagMs: 800 }] }), /; replication to broker 2 lags/],
    [withReports({ symptoms: [slowWrites] }, { loopBusyPercent: 95 }), /; the event loop is saturated on broker 2/],
    [withReports({}, { nodeId: 1 }), /^wrong_address unavailable: Clients cannot reach broker 2, because node 1 .* b2:9092/],
    [withReports({}, { clusterId: 'other' }), /^wrong_address unavailable: .* node 2 of another cluster/],
    [factsOf({ members: membersOf({ clientAddress: 'b1:9092' }) }, [null, null]), /^wrong_address .* both advertise b1:9092/],
    [withReports({ peers: [{ ...peer, responderId: 1 }] }), /^wrong_address degraded: .* b2:9093, because node 1 responds/],
    [withReports({ peers: [{ ...peer, responderId: -1 }] }), /^suspect_address warning: Broker 1 cannot reach node 2 .* b2:9093/],
    [withReports({ sharedAddresses: [{ nodeId: 2, listener: 'OUT', address: 'lb:1' }] }), /^suspect_address warning: .* lb:1/],
  ];
  for (const [facts, expected] of cases) {
    const findings = assessHealth(facts).map((finding) => `${finding.kind} ${finding.impact}: ${findingText(finding)}`);
    assert.equal(findings.length, 1, `${expected}: ${findings.join('\n')}`);
    assert.match(findings[0] ?? '', expected);
  }
});

const throttled = { cpuLimitMillicores: 250, cpuThrottledPercent: 95, cpuDelayMs: 300, fsyncMs: 280 };
const textOf = (facts: HealthFacts): string => assessHealth(facts).map(findingText).join('\n');

test('CPU throttling is named instead of the disk or the link that it makes seem slow', () => {
  const leader = { symptoms: [slowWrites], laggingReplicas: [{ brokerId: 2, lagMs: 800 }] };
  const sick = (reason: string) => [{ brokerId: 2, isSidelined: true, reason, detail: 'late', sinceMs: 0 }];
  const cases = [
    withReports({ ...leader, ...throttled }),
    withReports(leader, throttled),
    withReports({ ...throttled, symptoms: [{ ...slowWrites, operation: 'compaction' }] }),
    withReports({ ...throttled, symptoms: [{ ...slowWrites, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }] }),
    factsOf({ sickBrokers: sick('disk') }, [{}, throttled]),
    factsOf({ sickBrokers: sick('link') }, [{}, throttled]),
    factsOf({ sickBrokers: sick('slow') }, [{}, throttled]),
    factsOf({ staleNodes: [2] }, [{}, throttled]),
  ];
  for (const text of cases.map(textOf)) {
    assert.match(text, /CPU limit throttles broker \d \(250m\) in 95 % of the periods.*aise the CPU limit/);
    assert.doesNotMatch(text, /fsyncs|check /i);
  }
});

test('a slow disk or link is still named under a CPU limit', () => {
  const slowDisk = { ...throttled, fsyncMs: 700 };
  assert.match(textOf(withReports({ symptoms: [slowWrites], ...slowDisk })), /fsyncs take 700 ms.*CPU limit.*volumes.*CPU limit/);
  const sickBrokers = [{ brokerId: 2, isSidelined: true, reason: 'disk', detail: 'late', sinceMs: 0 }];
  assert.match(textOf(factsOf({ sickBrokers }, [{}, slowDisk])), /Check that disk/);
  assert.match(textOf(factsOf({ sickBrokers }, [{}, { ...throttled, fsyncMs: 260, cpuDelayMs: 60 }])), /Check that disk/);
  const laggingReplicas = [{ brokerId: 2, lagMs: 800 }];
  const lightly = { cpuLimitMillicores: 1_000, cpuThrottledPercent: 10, cpuDelayMs: 12 };
  assert.match(textOf(withReports({ symptoms: [slowWrites], laggingReplicas, ...lightly })), /2 lags\. Check the network[^;]*$/);
});

test('the lack of a controller explains writes that hang or are rejected', () => {
  for (const errorCode of [ErrorCode.NONE, ErrorCode.REQUEST_TIMED_OUT, ErrorCode.NOT_LEADER_OR_FOLLOWER]) {
    const text = textOf(factsOf({ hasController: false }, [{ symptoms: [{ ...slowWrites, errorCode }] }, null]));
    assert.match(text, /Writes on broker 1 .*; there is no active controller, so .* Start the stopped voters/);
  }
});

test('a report that came from the wrong broker says nothing about the disks of the one that was asked', () => {
  const full = { directories: [{ ...directory, isFull: true }] };
  const findings = assessHealth(withReports(full, { ...full, nodeId: 1 }));
  assert.deepEqual(
    findings.map(({ kind, nodeId }) => `${kind} ${nodeId}`),
    ['wrong_address 2', 'full_disk 1'],
  );
});

test('an older broker or a missing ACL leaves facts unknown, and the disks of an older broker are still judged', () => {
  const older = factsOf({ olderDirectories: new Map([[2, [{ ...directory, isFailed: true }]]]) }, [{}, null]);
  assert.match(unknownFacts(older).join(), /^whether requests fail or are slow on broker 2: that needs Jackdaw 0.7.0/);
  assert.equal(assessHealth(older)[0]?.kind, 'failed_disk');
  const denied = factsOf({ offlineControllers: null }, [{ isAuthorized: false }, { isAuthorized: false }]);
  assert.equal(unknownFacts(denied).filter((fact) => fact.endsWith('needs DESCRIBE on the cluster')).length, 2);
});

test('a replica that a reassignment is adding neither counts as missing nor hides one that is', () => {
  const problemsOf = (isr: number[]) => {
    const counts = { ...noPartitionProblems };
    countPartition(counts, { leader: 1, isr, replicas: [1, 2, 3], addingReplicas: [3] }, 3);
    return [counts.underReplicated, counts.underMinIsr];
  };
  assert.deepEqual(
    [problemsOf([1, 2]), problemsOf([1, 3]), problemsOf([1])],
    [
      [0, 0],
      [1, 0],
      [1, 1],
    ],
  );
});

test('the warning about dropped log lines ends after an hour', () => {
  assert.deepEqual(assessHealth(factsOf({}, [{ droppedLogLines: 7, lastLogDropMs: 6_000_000 }])), []);
});

test('an ignored config is reported once, with the command that removes it', () => {
  const ignoredConfigs = [
    { resourceType: 'broker', resourceName: '', name: 'log.roll.ms', reason: 'Too low' },
    { resourceType: 'group', resourceName: "it's $x", name: 'a.b', reason: 'Too low' },
    { resourceType: 'topic', resourceName: null, name: 'a.b', reason: 'Too low' },
  ];
  assert.deepEqual(
    assessHealth(factsOf({}, [{ ignoredConfigs }, { ignoredConfigs }])).map(({ remedy }) => remedy),
    [
      'remove it with `jackdaw broker config unset default log.roll.ms`',
      "remove it with `jackdaw group config unset 'it'\\''s $x' a.b`",
      'find the topic with `jackdaw cluster health` as an administrator, and ' +
        'remove it with `jackdaw topic config unset NAME a.b`',
    ],
  );
});
