/**
 * The inputs and results of a verification, which compares what a mirror selects in its source with what this cluster has.
 */
import type { MirrorSourceListing, MirrorStatus } from '@jackdaw/client';
import type { FindingCode } from './finding-codes.ts';
import type { SourceGroup } from './source-groups.ts';
import type { AclEntry, QuotaEntry } from './source-inventory.ts';

export interface Finding {
  /** `unknown` means that something could not be checked. A migration is complete only if every finding is a `warning`. */
  readonly severity: 'difference' | 'unknown' | 'warning';
  readonly code: FindingCode;
  /** A local topic name or a group id, or '' if the finding concerns the whole mirror. */
  readonly resource: string;
  readonly message: string;
  readonly remedy: string;
  /**
   * What resolves the finding:
   * - `mirror`: it may go away while the mirror keeps running.
   * - `promotion`: a promotion resolves it, or waits until it is gone.
   * - `operator`: an operator must act, and waiting does not help.
   */
  readonly resolvedBy: 'mirror' | 'promotion' | 'operator';
  /** True if the finding concerns only topics that are already promoted. */
  readonly isPromoted?: boolean;
}

/** What the mirror selects at the source cluster, in four sections. A section is null if it was not read. */
export interface SourceInventory {
  readonly topics: MirrorSourceListing;
  readonly groups: MirrorSourceListing | null;
  readonly acls: MirrorSourceListing | null;
  readonly quotas: MirrorSourceListing | null;
}

/** Stands for something in this cluster that the caller could not read. */
export interface Unreadable {
  readonly error: string;
}

export interface LocalTopic {
  /** The effective configs. */
  readonly configs: ReadonlyMap<string, string>;
  /** The log start offsets, indexed by partition. */
  readonly startOffsets: readonly number[];
}

export interface LocalGroup {
  readonly hasMembers: boolean;
  readonly offsets: SourceGroup['offsets'];
  readonly configs: SourceGroup['configs'];
}

export interface LocalInventory {
  readonly status: MirrorStatus;
  /** The mirrored and promoted topics. */
  readonly topics: ReadonlyMap<string, LocalTopic | Unreadable>;
  readonly groups: ReadonlyMap<string, LocalGroup | Unreadable>;
  /** Null if this cluster has no authorizer. */
  readonly acls: readonly AclEntry[] | Unreadable | null;
  readonly quotas: readonly QuotaEntry[] | Unreadable;
}

/** The remedy for a difference that a running mirror resolves by itself. */
export function waitRemedy({ name, isPaused }: MirrorStatus): string {
  return isPaused ? `run \`jackdaw mirror resume ${name}\`` : 'verify again once the mirror has synced';
}

export function isComplete(findings: readonly Finding[]): boolean {
  return findings.every(({ severity }) => severity === 'warning');
}

/** Returns the problem that the mirror itself reports for a resource, which usually says why a difference persists. */
export function reportedProblem({ problems }: MirrorStatus, kind: string, resource: string): string | undefined {
  return problems.find((problem) => problem.kind === kind && problem.resource === resource)?.message;
}

export function localUnreadable(resource: string, what: string, { error }: Unreadable): Finding {
  return {
    severity: 'unknown',
    code: 'local-unreadable',
    resource,
    message: `cannot read ${what} in this cluster: ${error}`,
    remedy: 'check your ACLs and `jackdaw cluster health`, and verify again',
    resolvedBy: 'operator',
  };
}
