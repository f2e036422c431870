/**
 * Describes a fault as data: its kind, time and target. The target node is chosen when the fault fires, using the action's own
 * seed, so that removing one action does not change the others.
 */

export type FaultKind =
  | 'kill'
  | 'kill-at-effect'
  | 'power-cut'
  | 'power-cut-all'
  | 'stop'
  | 'pause'
  | 'isolate'
  | 'halves'
  | 'majority-ring'
  | 'bridge'
  | 'one-way-in'
  | 'one-way-out'
  | 'broken-link'
  | 'flap'
  | 'clog'
  | 'slow-link'
  | 'reset-connections'
  | 'client-cut'
  | 'slow-disk'
  | 'sick-disk'
  | 'full-disk'
  | 'failing-sync'
  | 'failing-write'
  | 'failing-database'
  | 'bit-rot'
  | 'old-image'
  | 'wipe'
  | 'damaged-database'
  | 'clock-jump'
  | 'join'
  | 'decommission'
  | 'blink'
  | 'unregister-away'
  | 'relay'
  | 'lagging-leader'
  | 'rebirth'
  | 'two-elections'
  | 'promote-wiped'
  | 'cut-snapshots'
  | 'slow-reads'
  | 'rot-index'
  | 'rot-epoch'
  | 'rot-alone'
  | 'rot-behind'
  | 'lone-leader'
  | 'half-told'
  | 'late-grant'
  | 'cut-and-crash'
  | 'cut-and-roll'
  | 'fail-in-sync'
  | 'fail-write-back'
  | 'trim-and-fill'
  | 'rot-twice'
  | 'rot-down'
  | 'cut-voter'
  | 'fail-in-stop'
  | 'stop-while-hung'
  | 'cut-after-stop'
  | 'cut-at-roll'
  | 'relay-tail'
  | 'clear-elr'
  | 'fenced-restart'
  | 'late-isr-change'
  | 'cut-to-point'
  | 'trim-under-walk'
  | 'cut-new-leader'
  | 'cut-compaction'
  | 'drain'
  | 'kill-in-rebalance'
  | 'kill-in-delivery'
  | 'fail-in-release'
  | 'fail-in-round'
  | 'fail-in-append'
  | 'move-leader'
  | 'interrupt-handover'
  | 'delete-in-handover'
  | 'sicken-leader'
  | 'cut-leader-link'
  | 'isolate-leader'
  | 'fail-followers'
  | 'starve-successor'
  | 'throttle-leader'
  | 'throttle-followers'
  | 'snapshot-in-handover'
  | 'duplicate';

/** The role of the node that the fault targets. The actual node is chosen when the fault is injected. */
export type FaultTarget = 'any' | 'controller' | 'leader' | 'follower' | 'coordinator';

export interface FaultAction {
  readonly atMs: number;
  readonly kind: FaultKind;
  readonly target: FaultTarget;
  /** How long the fault lasts before it is undone, for example by a restart or by reopening a link. */
  readonly durationMs: number;
  /** The seed for this action's random choices. */
  readonly number: number;
}
