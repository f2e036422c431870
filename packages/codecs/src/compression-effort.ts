/**
 * Bounds the time and memory of one compression. Clients choose both the level and the data, and at the highest levels the worst
 * data takes a hundred times as long as at the lowest. So the level is lowered as the input grows. That also bounds zstd's
 * memory, because it sizes its window and tables by the level and the input.
 */
import { codecGzip, codecZstd, type CodecId } from '@jackdaw/protocol';

/** A level is used only if its worst case for the input is within this time. The cheapest tier is always allowed. */
const maxCompressionNs = 250_000_000;

/** A range of levels with a similar cost. */
interface Tier {
  readonly maxLevel: number;
  /** Measured with the slowest known inputs, such as random text of two letters. */
  readonly nsPerByte: number;
}

interface Levels {
  readonly defaultLevel: number;
  /** From the cheapest to the most expensive. */
  readonly tiers: readonly [Tier, ...Tier[]];
}

const gzipLevels: Levels = {
  defaultLevel: 6,
  tiers: [
    { maxLevel: 1, nsPerByte: 30 },
    { maxLevel: 4, nsPerByte: 45 },
    { maxLevel: 5, nsPerByte: 80 },
    { maxLevel: 6, nsPerByte: 200 },
    { maxLevel: 7, nsPerByte: 400 },
    { maxLevel: 9, nsPerByte: 3_500 },
  ],
};

const zstdLevels: Levels = {
  defaultLevel: 3,
  tiers: [
    { maxLevel: 3, nsPerByte: 30 },
    { maxLevel: 9, nsPerByte: 180 },
    { maxLevel: 12, nsPerByte: 300 },
    { maxLevel: 15, nsPerByte: 900 },
    { maxLevel: 22, nsPerByte: 3_500 },
  ],
};

/** Snappy and LZ4 have a single level. */
const singleLevel: Levels = { defaultLevel: 1, tiers: [{ maxLevel: 1, nsPerByte: 30 }] };

export interface CompressionEffort {
  readonly level: number;
  readonly worstCaseNs: number;
}

/** Returns the level to use instead of `requestedLevel`. As in zlib, gzip's level −1 means the default. */
export function compressionEffort(codec: CodecId, sizeBytes: number, requestedLevel?: number): CompressionEffort {
  const { defaultLevel, tiers } = levelsOf(codec);
  const level = requestedLevel === undefined || (codec === codecGzip && requestedLevel === -1) ? defaultLevel : requestedLevel;
  let [chosen] = tiers;
  for (const tier of tiers) {
    if (level > chosen.maxLevel && tier.nsPerByte * sizeBytes <= maxCompressionNs) chosen = tier;
  }
  return { level: Math.min(level, chosen.maxLevel), worstCaseNs: chosen.nsPerByte * sizeBytes };
}

function levelsOf(codec: CodecId): Levels {
  if (codec === codecGzip) return gzipLevels;
  return codec === codecZstd ? zstdLevels : singleLevel;
}
