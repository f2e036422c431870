/** The producers, readers and dependents of a topic. docs/operate/topic-usage.md explains the kinds and the times. */
import type { Page } from './envelopes.ts';

export interface TopicUserRow {
  readonly role: 'producer' | 'reader';
  readonly kind: 'client' | 'gateway' | 'console' | 'group' | 'mirror' | 'broker' | 'hidden' | 'omitted';
  /** The id of a group, or the name of a mirror. */
  readonly name: string | null;
  readonly user: string | null;
  readonly clientId: string | null;
  readonly address: string | null;
  readonly software: string | null;
  readonly version: string | null;
  /** Null if it is not measured or not revealed. */
  readonly bytesPerSecond: number | null;
  /** The time since the last use. */
  readonly idleMs: number;
}

export interface DependentRow {
  readonly kind: string;
  /** The name of a queue, a group or a topic. Null if it is not revealed. */
  readonly name: string | null;
  /** A phrase that can follow "needed by". */
  readonly text: string;
}

export interface TopicUsagePage extends Page<TopicUserRow> {
  readonly dependents: readonly DependentRow[];
  /** The time for which the brokers would have seen any use of the topic. */
  readonly observedMs: number;
  /** The time for which the topic has certainly not been used. */
  readonly unusedMs: number;
  readonly unreachableBrokers: readonly number[];
}
