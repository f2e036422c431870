/** The audit trail. docs/operate/audit.md describes the fields of an event. */
import type { AuditEvent } from '@jackdaw/client';

export type AuditRow = AuditEvent;

export interface AuditPage {
  /** False if the cluster has no audit topic. */
  readonly isEnabled: boolean;
  /** The newest event comes first. */
  readonly events: readonly AuditRow[];
  /** How many events the brokers reported as dropped in the searched range. */
  readonly dropped: number;
  /** How many requests might have matched `resource`, but were only counted, because their client sent too many. */
  readonly unnamed: number;
  /** The `before` parameter that continues the search, or null at its end. A page may be empty before the end. */
  readonly next: number | null;
}
