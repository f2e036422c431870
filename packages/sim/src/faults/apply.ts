/**
 * Dispatches a fault action to its implementation. Each fault undoes itself after its duration.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { FaultAction, FaultKind } from './actions.ts';
import { contextOf, type FaultContext } from './context.ts';
import { bitRot, damagedDatabase, oldImage, wipe } from './damage-faults.ts';
import { failingDatabase, failingSync, failingWrite, fullDisk, sickDisk, slowDisk } from './disk-faults.ts';
import {
  cutLeaderLink,
  deleteInHandover,
  failFollowers,
  interruptHandover,
  isolateLeader,
  moveLeader,
  sickenLeader,
  snapshotInHandover,
  starveSuccessor,
  throttleFollowers,
  throttleLeader,
} from './handover-faults.ts';
import { decommission, join, jumpClock } from './membership-faults.ts';
import {
  bridge,
  brokenLink,
  clog,
  cutClients,
  flap,
  halves,
  isolate,
  majorityRing,
  oneWayIn,
  oneWayOut,
  resetConnections,
  slowLink,
} from './network-faults.ts';
import { cutAllPower, cutPower, kill, killAtEffect, pause, stop } from './process-faults.ts';
import { cutCompaction } from '../scenarios/compaction.ts';
import { rotAlone, rotBehind, rotDown, rotEpoch, rotIndex, rotTwice } from '../scenarios/corruption.ts';
import { recreateTopic, trimAndFill, trimUnderWalk } from '../scenarios/deletion.ts';
import { failInAppend, failInRelease, failInRound } from '../scenarios/delivery.ts';
import { cutAfterStop, cutAtRoll, failInSync, failWriteBack, stopWhileHung } from '../scenarios/disks.ts';
import { killInRebalance } from '../scenarios/groups.ts';
import { drain } from '../scenarios/membership.ts';
import {
  cutSnapshots,
  cutVoter,
  failInStop,
  halfReplicated,
  lateGrant,
  loneLeader,
  promoteWiped,
  twoElections,
} from '../scenarios/quorum.ts';
import { blink, duplicate, unregisterAway } from '../scenarios/registration.ts';
import {
  clearElr,
  cutNewLeader,
  fencedRestart,
  laggingLeader,
  lateIsrChange,
  relay,
  relayTail,
  slowReads,
} from '../scenarios/replication.ts';
import { killInDelivery } from '../scenarios/share.ts';
import { cutAndCrash, cutAndRoll, cutToPoint } from '../scenarios/truncation.ts';

const faults: Readonly<Record<FaultKind, (context: FaultContext) => void>> = {
  kill,
  'kill-at-effect': killAtEffect,
  'power-cut': cutPower,
  'power-cut-all': cutAllPower,
  stop,
  pause,
  isolate,
  halves,
  'majority-ring': majorityRing,
  bridge,
  'one-way-in': oneWayIn,
  'one-way-out': oneWayOut,
  'broken-link': brokenLink,
  flap,
  clog,
  'slow-link': slowLink,
  'reset-connections': resetConnections,
  'client-cut': cutClients,
  'slow-disk': slowDisk,
  'sick-disk': sickDisk,
  'full-disk': fullDisk,
  'failing-sync': failingSync,
  'failing-write': failingWrite,
  'failing-database': failingDatabase,
  'bit-rot': bitRot,
  'old-image': oldImage,
  wipe,
  'damaged-database': damagedDatabase,
  'clock-jump': jumpClock,
  join,
  decommission,
  blink,
  'unregister-away': unregisterAway,
  relay,
  'lagging-leader': laggingLeader,
  rebirth: recreateTopic,
  'two-elections': twoElections,
  'promote-wiped': promoteWiped,
  'cut-snapshots': cutSnapshots,
  'slow-reads': slowReads,
  'rot-index': rotIndex,
  'rot-epoch': rotEpoch,
  'rot-alone': rotAlone,
  'rot-behind': rotBehind,
  'lone-leader': loneLeader,
  'half-told': halfReplicated,
  'late-grant': lateGrant,
  'cut-and-crash': cutAndCrash,
  'cut-and-roll': cutAndRoll,
  'fail-in-sync': failInSync,
  'fail-write-back': failWriteBack,
  'trim-and-fill': trimAndFill,
  'rot-twice': rotTwice,
  'rot-down': rotDown,
  'cut-voter': cutVoter,
  'fail-in-stop': failInStop,
  'stop-while-hung': stopWhileHung,
  'cut-after-stop': cutAfterStop,
  'cut-at-roll': cutAtRoll,
  'relay-tail': relayTail,
  'clear-elr': clearElr,
  'fenced-restart': fencedRestart,
  'late-isr-change': lateIsrChange,
  'cut-to-point': cutToPoint,
  'trim-under-walk': trimUnderWalk,
  'cut-new-leader': cutNewLeader,
  'cut-compaction': cutCompaction,
  drain,
  'kill-in-rebalance': killInRebalance,
  'kill-in-delivery': killInDelivery,
  'fail-in-release': failInRelease,
  'fail-in-round': failInRound,
  'fail-in-append': failInAppend,
  'move-leader': moveLeader,
  'interrupt-handover': interruptHandover,
  'delete-in-handover': deleteInHandover,
  'sicken-leader': sickenLeader,
  'cut-leader-link': cutLeaderLink,
  'isolate-leader': isolateLeader,
  'fail-followers': failFollowers,
  'starve-successor': starveSuccessor,
  'throttle-leader': throttleLeader,
  'throttle-followers': throttleFollowers,
  'snapshot-in-handover': snapshotInHandover,
  duplicate,
};

export function applyFault(cluster: SimCluster, action: FaultAction): void {
  const context = contextOf(cluster, action);
  if (cluster.world.network.isHealed) return;
  faults[action.kind](context);
}
