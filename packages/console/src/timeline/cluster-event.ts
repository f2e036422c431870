/**
 * A cluster event in the form that brokers exchange. It has no event id or incident number, because each broker assigns its
 * own.
 */
import type { TimelineKind } from '../contract.ts';

/** Another broker's timeline events. */
export interface SeenEvents {
  /** The reporting broker's applied index in the metadata log. */
  readonly appliedIndex: number;
  readonly happenings: readonly ClusterEvent[];
}

export interface ClusterEvent {
  readonly kind: TimelineKind;
  readonly at: number;
  /** When the event ended. It is later than `at` if the event spans some time, such as a series of leader elections. */
  readonly lastAt: number;
  /** Groups related events, for example `broker 2`. Empty for a standalone event. */
  readonly cause: string;
  /** When the cause was first detected, if that was before the event. */
  readonly firstSignAt: number | null;
  /** Present if this broker cannot know when the failure happened. It is not sent to other brokers. */
  readonly isTimeUnknown?: true;
  /** True if the cause was still unresolved at the time of the event. */
  readonly isBroken: boolean;
  readonly brokerId: number | null;
  readonly count: number | null;
  readonly text: string;
  /** The applied index of the metadata log at the time of the event. */
  readonly index: number;
}
