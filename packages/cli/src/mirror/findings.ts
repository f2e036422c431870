/**
 * Runs a verification for the mirror commands, and formats its findings.
 */
import { describeFeatures, UnsupportedError, type Cluster } from '@jackdaw/client';
import { jackdawLevels, jackdawVersionFeature } from '@jackdaw/metadata';
import { verifyMirror, type Finding, type ScanProgress, type VerifyOptions } from '@jackdaw/mirror';
import type { Output } from '../output/output.ts';
import type { Paint } from '../output/style.ts';
import { escapeControls } from '../output/table.ts';

/** A short verification timeout, for commands that must also work when the mirror's source cluster is gone. */
export const quickTimeoutMs = 5_000;

export const cannotVerify = 'the brokers run a release that cannot verify a mirror; upgrade them to 0.4.0 or later';

/** Verifies the mirror and returns the findings. Returns null if all brokers run release 0.3.0, which cannot verify a mirror. */
export async function findingsOf(
  out: Output,
  cluster: Cluster,
  mirror: string,
  options: VerifyOptions,
): Promise<readonly Finding[] | null> {
  try {
    return (await verifyMirror(cluster, mirror, { ...options, onProgress: (progress) => reportProgress(out, progress) }))
      .findings;
  } catch (error) {
    if (error instanceof UnsupportedError) return null;
    throw error;
  }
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

/**
 * Whether the cluster's feature level is high enough that, in a promotion, the brokers wait for an idle source and record which
 * topics they have promoted.
 */
export async function hasMirrorRecords(cluster: Cluster): Promise<boolean> {
  const { features } = await describeFeatures(cluster, { onSilent: () => undefined });
  return features.some(({ name, level }) => name === jackdawVersionFeature && level >= jackdawLevels.since040);
}

export async function warnIfPromotionsAreForgotten(out: Output, cluster: Cluster): Promise<void> {
  if (await hasMirrorRecords(cluster)) return;
  out.warn(
    `topics that are already promoted cannot be checked, because ${jackdawVersionFeature} is below ${jackdawLevels.since040}`,
  );
}
