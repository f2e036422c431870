/**
 * The feature levels of a new cluster, from `server format --release-version` and `--feature`, by the rules of kafka-storage.
 */
import { jackdawVersionFeature, kraftVersionFeature, metadataVersionFeature, supportedFeatures } from '@jackdaw/metadata';
import { UsageError } from './failure.ts';
import { metadataVersionLevel, metadataVersionName } from './metadata-versions.ts';

/** For each feature, the releases in which Kafka made level 1, level 2 and so on the default. */
const defaultSince: Readonly<Record<string, readonly string[]>> = {
  'group.version': ['4.0-IV0'],
  'transaction.version': ['4.0-IV2', '4.0-IV2'],
  'eligible.leader.replicas.version': ['4.1-IV0'],
  'share.version': ['4.2-IV0', '4.4-IV0'],
  'streams.version': ['4.2-IV1'],
};

const elrFeature = 'eligible.leader.replicas.version';
const minElrRelease = '4.0-IV1';

export interface FeatureArguments {
  readonly release: string | undefined;
  /** Each is `name=level`. */
  readonly features: readonly string[];
  /** Whether the voters are those of `controller.quorum.voters`. */
  readonly hasStaticVoters: boolean;
}

/** Returns the chosen levels by feature. A feature that is missing gets its highest level. */
export function initialFeatures({ release, features, hasStaticVoters }: FeatureArguments): ReadonlyMap<string, number> {
  const given = new Map(features.map(parseFeature));
  if (given.get(kraftVersionFeature) === 0 && !hasStaticVoters) {
    throw new UsageError(`--feature ${kraftVersionFeature}=0 needs controller.quorum.voters`, 'set it, or omit this feature');
  }
  if (release !== undefined && given.has(metadataVersionFeature)) {
    throw new UsageError(`--release-version conflicts with --feature ${metadataVersionFeature}`, 'remove one of them');
  }
  const version = release === undefined ? given.get(metadataVersionFeature) : parseRelease(release);
  if (version === undefined) return given;
  if (given.get(elrFeature) === 1 && version < parseRelease(minElrRelease)) {
    const remedy = `choose release ${minElrRelease} or later, or omit this feature`;
    throw new UsageError(`--feature ${elrFeature}=1 is not supported by release ${metadataVersionName(version)}`, remedy);
  }
  const defaults = Object.entries(defaultSince).map(([name, releases]): [string, number] => {
    return [name, releases.filter((since) => parseRelease(since) <= version).length];
  });
  return new Map([[metadataVersionFeature, version], ...defaults, ...given]);
}

function parseRelease(release: string): number {
  const level = metadataVersionLevel(release);
  if (level !== null) return level;
  const { min, max } = rangeOf(metadataVersionFeature);
  throw new UsageError(
    `--release-version: "${release}" is not a supported release of Kafka`,
    `use one from ${metadataVersionName(min)} to ${metadataVersionName(max)}, such as 4.1`,
  );
}

function parseFeature(text: string): [name: string, level: number] {
  const [, name = text, digits = ''] = /^([^=]*)=(\d+)$/.exec(text.replaceAll(' ', '')) ?? [];
  if (digits === '') throw new UsageError(`--feature: "${text}" has no level`, 'write NAME=LEVEL, such as group.version=0');
  const { min, max } = rangeOf(name);
  const level = Number(digits);
  if (level >= min && level <= max) return [name, level];
  throw new UsageError(`--feature: ${name} has no level ${digits}`, `use one from ${min} to ${max}`);
}

/** `jackdaw.version` cannot be chosen, because the other features and the first users depend on it. */
function rangeOf(name: string): { min: number; max: number } {
  const features = supportedFeatures.filter((one) => one.name !== jackdawVersionFeature);
  const feature = features.find((one) => one.name === name);
  if (feature !== undefined) return { min: feature.minSupportedVersion, max: feature.maxSupportedVersion };
  throw new UsageError(`--feature: cannot set "${name}"`, `the features are ${features.map((one) => one.name).join(', ')}`);
}
