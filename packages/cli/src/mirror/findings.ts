/**
 * Runs a verification for the mirror commands, and formats its findings.
 */
import type { Cluster } from '@jackdaw/client';
import { verifyMirror, type Finding, type ScanProgress, type VerifyOptions } from '@jackdaw/mirror';
import type { Output } from '../output/output.ts';
import type { Paint } from '../output/style.ts';
import { escapeControls } from '../output/table.ts';

/** A short verification timeout, for commands that must also work when the mirror's source cluster is gone. */
export const quickTimeoutMs = 5_000;

/** Verifies the mirror, and reports the progress of long comparisons. */
export async function findingsOf(
  out: Output,
  cluster: Cluster,
  mirror: string,
  options: VerifyOptions,
): Promise<readonly Finding[]> {
  const { findings } = await verifyMirror(cluster, mirror, {
    ...options,
    onProgress: (progress) => reportProgress(out, progress),
  });
  return findings;
}

export function reportProgress(out: Output, { topic, partition, offset, endOffset }: ScanProgress): void {
  out.note(`comparing the records of ${topic}-${partition}: at offset ${offset} of ${endOffset}`);
}

/** Lists the findings with their remedies, warnings last. */
export function findingLines(findings: readonly Finding[], out: Output, paint: Paint): string[] {
  const rank = ({ severity }: Finding): number => ['difference', 'unknown', 'warning'].indexOf(severity);
  return findings
    .toSorted((a, b) => rank(a) - rank(b))
    .flatMap(({ severity, message, remedy }) => [
      `${paint(severity === 'warning' ? 'warn' : 'bad', `${severity}:`)} ${escapeControls(message)}`,
      `  remedy: ${escapeControls(out.expandCommands(remedy))}`,
    ]);
}

/** Prints findings to stderr, for a command whose result is something else. */
export function reportFindings(out: Output, findings: readonly Finding[]): void {
  out.errorLines(findingLines(findings, out, out.paintErr));
}
