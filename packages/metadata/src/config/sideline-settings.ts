/**
 * The thresholds for sidelining a broker. A timeout that the user has set is a promise to tolerate a fault for that long, so no
 * verdict comes sooner.
 */

import type { NumberKey } from './broker-keys.ts';
import type { ConfigView } from './config-view.ts';

export interface SidelineSettings {
  readonly isAutomatic: boolean;
  /** How long a broker may leave the quorum's heartbeats unanswered before it counts as silent. */
  readonly silenceMs: number;
  /** How long a broker must be silent before it is sidelined. */
  readonly silenceVerdictMs: number;
  /** How much later than the other replicas a replica may store a write. */
  readonly lagMs: number;
  /** The lower limit that applies to a replica whose own fsyncs take this long, which distance does not explain. */
  readonly diskLagMs: number;
  /** How long leaders must report a lagging broker before it is sidelined. */
  readonly lagVerdictMs: number;
  readonly probationMs: number;
}

/** Three times the longest scheduling delay seen on a badly overloaded machine. */
const minSilenceMs = 1_500;
/** Leaders report once a second, so by then the controller has heard from both ends of a link. */
const minLagVerdictMs = 1_200;

export function sidelineSettings(view: ConfigView): SidelineSettings {
  const explicit = (key: NumberKey): number => (view.isSet(key) ? view.number(key) : 0);
  const silenceMs = Math.max(minSilenceMs, 1.5 * view.number('controller.quorum.election.timeout.ms'));
  const lagMs = view.number('jackdaw.sideline.lag.ms');
  return {
    isAutomatic: view.boolean('jackdaw.sideline.enable'),
    silenceMs,
    silenceVerdictMs: Math.max(silenceMs, explicit('broker.session.timeout.ms'), explicit('broker.disconnect.fencing.ms')),
    lagMs,
    diskLagMs: 0.4 * lagMs,
    lagVerdictMs: Math.max(minLagVerdictMs, explicit('replica.lag.time.max.ms')),
    probationMs: view.number('jackdaw.sideline.probation.ms'),
  };
}
