/** The format of audit events, which brokers write to the audit topic as JSON and clients read. */

/** `denied`: not authenticated or not authorized. `unknown`: the change may have been applied, as after a timeout. */
export type AuditOutcome = 'success' | 'denied' | 'failed' | 'unknown';

export const auditOutcomes: readonly AuditOutcome[] = ['success', 'denied', 'failed', 'unknown'];

/** A null value means "not set". `old` is absent if the broker does not know it, or if `new` only describes the request. */
export interface AuditChange {
  readonly name: string;
  readonly old?: string | null | undefined;
  readonly new: string | null;
}

export interface AuditEvent {
  /** In ISO 8601 format. */
  readonly time: string;
  readonly nodeId: number;
  /** Identifies the broker's process, which numbers its events from 1 without gaps. */
  readonly incarnationId: string;
  readonly sequence: number;
  /** For a denied login, this is the name that the client claimed, or null. */
  readonly principal: string | null;
  /** The `sub` claim of the user's access token, or null if there is none. Absent in events from before 0.7.0. */
  readonly tokenSubject?: string | null;
  /** The user's groups, such as `Group:sales`, whose permissions allowed the request. Absent in events from before 0.7.0. */
  readonly grantingGroups?: readonly string[];
  readonly address: string | null;
  /** A listener's name, or a component such as `console`. */
  readonly via: string | null;
  readonly clientId: string | null;
  readonly action: string;
  readonly resourceType: string;
  readonly resource: string;
  readonly changes: readonly AuditChange[];
  readonly outcome: AuditOutcome;
  readonly error: string | null;
  /** The number of occurrences that this event stands for. */
  readonly count: number;
}
