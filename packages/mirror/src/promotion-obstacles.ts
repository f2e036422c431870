/**
 * Decides which findings of a verification prevent a promotion. The CLI and the console apply the same rule.
 */
import type { Finding } from './findings.ts';

/** Returns the findings that a promotion would make permanent, and the checks that could not be completed. */
export function promotionObstacles(findings: readonly Finding[]): Finding[] {
  return findings.filter(isObstacle);
}

/** Returns the other findings that the operator should see. */
export function promotionRemarks(findings: readonly Finding[]): Finding[] {
  return findings.filter((one) => !isObstacle(one) && (one.severity === 'warning' || one.resolvedBy !== 'promotion'));
}

function isObstacle({ severity, code, resolvedBy, isPromoted }: Finding): boolean {
  // Findings about already promoted topics do not block this promotion, because delaying it cannot repair them.
  if (isPromoted === true || resolvedBy === 'promotion') return false;
  // Running consumers and open transactions are only warnings in a verification, because they are normal until the switch.
  return severity !== 'warning' || code === 'group-active' || code === 'transaction';
}
