/** Resolves the effective configs of a tiered topic. */
import type { ConfigValue } from './config-key.ts';

/**
 * The effective configs of a tiered topic. Special values that mean "same as another config" have been replaced by that config's
 * value. −1 disables a limit.
 */
export interface TierConfig {
  readonly localRetentionMs: number;
  readonly localRetentionBytes: number;
  readonly copyLagMs: number;
  readonly copyLagBytes: number;
  readonly isCopyDisabled: boolean;
}

export function tierConfigOf(value: (name: string) => ConfigValue): TierConfig {
  const numberOr = (name: string, placeholder: number, fallback: number): number =>
    value(name) === placeholder ? fallback : Number(value(name));
  const localRetentionMs = numberOr('local.retention.ms', -2, Number(value('retention.ms')));
  const localRetentionBytes = numberOr('local.retention.bytes', -2, Number(value('retention.bytes')));
  return {
    localRetentionMs,
    localRetentionBytes,
    copyLagMs: numberOr('remote.copy.lag.ms', -1, localRetentionMs),
    copyLagBytes: numberOr('remote.copy.lag.bytes', -1, localRetentionBytes),
    isCopyDisabled: value('remote.log.copy.disable') === true,
  };
}
