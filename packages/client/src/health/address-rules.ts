/**
 * Judges the brokers' advertised addresses. Only a response from the wrong node is a fault. An address that cannot be reached
 * from here may be meant for another network.
 */
import { brokersNamed, type HealthFinding } from './finding.ts';
import type { HealthSurvey, NodeReport } from './survey.ts';

type Peer = NodeReport['peers'][number];

export function* addressFindings({ members, reports }: Pick<HealthSurvey, 'members' | 'reports'>): Generator<HealthFinding> {
  const misdirected = new Set<number>();
  for (const { nodeId, clientAddress } of members.brokers) {
    const report = reports.get(nodeId);
    if (report === undefined || (report.nodeId === nodeId && report.clusterId === members.clusterId)) continue;
    const responder = responderText({ responderId: report.nodeId, isOtherCluster: report.clusterId !== members.clusterId });
    misdirected.add(nodeId);
    yield wrongAddress(nodeId, `clients cannot reach broker ${nodeId}, because ${responder} responds at ${clientAddress}`);
  }
  // Kafka's brokers do not say who they are, but only one of them can respond at an address.
  const unreported = members.brokers.filter(({ nodeId, isFenced }) => !isFenced && !reports.has(nodeId));
  for (const broker of unreported) {
    const first = unreported.find(({ clientAddress }) => clientAddress === broker.clientAddress) ?? broker;
    if (first === broker || broker.clientAddress === undefined) continue;
    const problem = `brokers ${first.nodeId} and ${broker.nodeId} both advertise ${broker.clientAddress}`;
    yield wrongAddress(broker.nodeId, `${problem}, so clients cannot reach one of them`);
  }
  const own = [...reports].filter(([id]) => !misdirected.has(id)).map(([, report]) => report);
  yield* replicationFindings(own, new Set(own.map(({ nodeId }) => nodeId)));
  for (const { nodeId: otherId, sharedAddresses } of own) {
    for (const { nodeId, listener, address } of sharedAddresses) {
      if (misdirected.has(nodeId)) continue;
      const problem = `brokers ${otherId} and ${nodeId} both advertise ${address} on listener ${listener}`;
      const remedy = 'give each broker its own address in advertised.listeners, or the clients of that listener reach only one';
      yield { kind: 'suspect_address', impact: 'warning', nodeId, problem, remedy };
    }
  }
}

/** A node that is down responds to no peer either, so a failed connection counts only if the node is `running`. */
function* replicationFindings(reports: readonly NodeReport[], running: ReadonlySet<number>): Generator<HealthFinding> {
  const checks = reports.flatMap(({ nodeId: fromId, peers }) => peers.map((peer) => ({ ...peer, fromId })));
  const failed = checks.filter(({ nodeId, responderId, isOtherCluster }) => responderId !== nodeId || isOtherCluster);
  for (const nodeId of new Set(failed.map((check) => check.nodeId))) {
    const ofNode = failed.filter((check) => check.nodeId === nodeId);
    const wrong = ofNode.find(({ responderId }) => responderId >= 0);
    const from = brokersNamed(ofNode.map(({ fromId }) => fromId));
    const problem = `${from} cannot reach node ${nodeId} at its replication address ${(wrong ?? ofNode[0])?.address}`;
    const remedy = `check the network and DNS, or correct the controller listener in advertised.listeners on node ${nodeId}`;
    if (wrong !== undefined) {
      const cause = `${responderText(wrong)} responds there`;
      yield { kind: 'wrong_address', impact: 'degraded', nodeId, problem: `${problem}, because ${cause}`, remedy };
    } else if (running.has(nodeId)) yield { kind: 'suspect_address', impact: 'warning', nodeId, problem, remedy };
  }
}

function wrongAddress(nodeId: number, problem: string): HealthFinding {
  const remedy = `give broker ${nodeId} its own address in advertised.listeners, and restart it`;
  return { kind: 'wrong_address', impact: 'unavailable', nodeId, problem, remedy };
}

function responderText({ responderId, isOtherCluster }: Pick<Peer, 'responderId' | 'isOtherCluster'>): string {
  return `node ${responderId}${isOtherCluster ? ' of another cluster' : ''}`;
}
