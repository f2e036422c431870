/**
 * The table of all scenarios. Consecutive seeds go through it in rotation, so the mix of a batch does not depend on chance.
 */
import { expectDefined } from '@jackdaw/base';
import * as compaction from './compaction.ts';
import * as corruption from './corruption.ts';
import * as deletion from './deletion.ts';
import * as delivery from './delivery.ts';
import * as disks from './disks.ts';
import * as groups from './groups.ts';
import * as handover from './handover.ts';
import * as membership from './membership.ts';
import * as quorum from './quorum.ts';
import * as random from './random.ts';
import * as registration from './registration.ts';
import * as replication from './replication.ts';
import type { Scenario } from './scenario.ts';
import * as share from './share.ts';
import * as sidelining from './sidelining.ts';
import * as transactions from './transactions.ts';
import * as truncation from './truncation.ts';

/** A weight is the number of seeds that the scenario gets in each rotation. */
const table: readonly (readonly [weight: number, scenario: Scenario])[] = [
  [2, random.plain],
  [13, random.logins],
  [3, quorum.loneLeaders],
  [3, quorum.halfReplicatedEntries],
  [2, quorum.lateGrants],
  [2, quorum.cutVoters],
  [2, quorum.failuresInStops],
  [2, quorum.halfDeaf],
  [4, quorum.doubleElections],
  [4, quorum.promotedWipedVoters],
  [7, quorum.lostSnapshots],
  [4, registration.blinkingBrokers],
  [7, registration.unregisteredBrokers],
  [4, registration.rollingStops],
  [3, registration.smallBatches],
  [2, registration.jumpingController],
  [6, registration.copiedNodes],
  [4, membership.changedVoters],
  [2, membership.emptiedBrokers],
  [3, membership.movedLogs],
  [4, membership.killedMoves],
  [3, membership.slowMoves],
  [4, replication.relayedLeaders],
  [3, replication.relayedTails],
  [2, replication.clearedElrs],
  [2, replication.fencedRestarts],
  [2, replication.lateIsrChanges],
  [3, replication.lostResponses],
  [4, replication.laggingLeaders],
  [2, replication.cutNewLeaders],
  [4, replication.slowReaders],
  [1, truncation.crashesInTruncation],
  [2, truncation.crashesBetweenBatches],
  [1, truncation.cutsAndRolls],
  [3, truncation.cutsToPoints],
  [3, disks.fullDisks],
  [1, disks.tornWrites],
  [3, disks.cutsAtRolls],
  [1, disks.failuresInSyncs],
  [3, disks.failedWriteBacks],
  [2, disks.stopsOnHungDisks],
  [2, disks.cutsAfterStops],
  [6, sidelining.sickDisks],
  [4, sidelining.brokenLinks],
  [4, sidelining.silentBrokers],
  [6, sidelining.wrongVerdicts],
  [2, deletion.aggressiveRetention],
  [2, deletion.emptiedPartition],
  [2, deletion.forgottenProducers],
  [2, deletion.walksUnderRetention],
  [1, deletion.trimmedAndFull],
  [2, deletion.recreatedTopics],
  [4, corruption.rottenIndexes],
  [7, corruption.rottenEpochs],
  [4, corruption.rottenOnlyCopies],
  [7, corruption.rotBehindFollowers],
  [1, corruption.rotAndSecondCrash],
  [2, corruption.rotWhileDown],
  [4, corruption.oldImages],
  [3, compaction.compactionsCutShort],
  [1, compaction.expiringTombstones],
  [2, compaction.returningReplicas],
  [5, transactions.killedTransactionCoordinators],
  [2, transactions.lateTransactionRequests],
  [3, transactions.rewrittenLogs],
  [1, groups.consumerGroupKills],
  [1, groups.consumerGroupClockJumps],
  [1, groups.consumerGroupIsolation],
  [2, groups.liveResets],
  [1, groups.streamsGroupKills],
  [1, groups.streamsGroupClockJumps],
  [1, groups.streamsGroupIsolation],
  [2, share.killedInDelivery],
  [1, share.orderedByKey],
  [1, share.shareClockJumps],
  [1, share.isolatedShareLeaders],
  [2, delivery.delayedTopics],
  [1, delivery.changedDelays],
  [3, delivery.scheduledRecords],
  [2, delivery.retriedPayments],
  [1, delivery.cutAppends],
  [3, handover.plannedMoves],
  [7, handover.interruptedMoves],
  [1, handover.deletedTopics],
  [1, handover.sickLeaders],
  [1, handover.brokenLinks],
  [2, handover.isolatedLeaders],
  [1, handover.failedFollowers],
  [1, handover.deadLeaders],
  [1, handover.busyLeaders],
  [1, handover.backlogs],
  [1, handover.snapshots],
];

export const scenarios: readonly Scenario[] = table.map(([, scenario]) => scenario);

const goldenRatio = (Math.sqrt(5) - 1) / 2;

/**
 * One rotation. Each scenario's turns are evenly spaced, and neighbors in the table start far apart, so that a batch of a few
 * seeds also has a mix of subjects.
 */
const rotation: readonly Scenario[] = table
  .flatMap(([weight, scenario], row) =>
    Array.from({ length: weight }, (_, turn) => ({ scenario, position: (turn + ((row * goldenRatio) % 1)) / weight })),
  )
  .toSorted((a, b) => a.position - b.position)
  .map(({ scenario }) => scenario);

export function scenarioOf(seed: number): Scenario {
  return expectDefined(rotation[seed % rotation.length], 'a seed is a whole number');
}
