/**
 * Decides which findings of a verification prevent a promotion. The CLI and the console apply the same rule.
 */
import type { Finding } from './findings.ts';

/** Returns the differences that a promotion would not resolve, and would therefore make permanent. */
export function promotionObstacles(findings: readonly Finding[]): Finding[] {
  // Findings about already promoted topics do not block this promotion, because delaying it cannot repair them.
  return findings.filter((finding) => isBlocking(finding) && finding.resolvedBy !== 'promotion' && finding.isPromoted !== true);
}

/** Returns the findings that the operator should see although the promotion goes ahead. */
export function promotionRemarks(findings: readonly Finding[]): Finding[] {
  return findings.filter(({ severity, resolvedBy }) => severity === 'warning' || resolvedBy !== 'promotion');
}

/**
 * Two kinds of unknowns do not stop a promotion, because they result from ACLs that are enough for mirroring: items that the
 * source may hide, and local groups that the operator may not describe. The broker copies the groups' offsets in any case.
 */
export function isBlocking({ severity, code }: Finding): boolean {
  return severity !== 'warning' && code !== 'hidden' && code !== 'local-unreadable';
}
