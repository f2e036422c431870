/**
 * Checks a new schema against a subject's earlier versions. BACKWARD means that it can read their data, FORWARD that they can
 * read its data, and FULL both. Transitive levels check all versions, and the others only the latest.
 */
import type { ParsedSchema } from '../format.ts';
import type { Config } from './config.ts';
import type { JsonObject } from './content-fields.ts';
import { propertyOf } from './data-contract.ts';
import type { Steps } from './decision.ts';
import type { RegistryState } from './registry-state.ts';
import type { SchemaVersion } from './schema-version.ts';

export interface Candidate {
  readonly type: string;
  readonly schema: ParsedSchema;
  readonly metadata: JsonObject | null;
}

/** The maximum length of an old schema's text in a response. */
const maxShownCharacters = 10 * 1024;

/**
 * Returns user-facing messages about the newest incompatible version, or none if all are compatible. `versions` must be
 * ascending and exclude deleted ones.
 */
export function* incompatibilities(
  state: RegistryState,
  candidate: Candidate,
  {
    versions,
    config,
    isLatestOnly = false,
  }: { readonly versions: readonly SchemaVersion[]; readonly config: Config; readonly isLatestOnly?: boolean },
): Steps<string[]> {
  const { compatibilityLevel: level, compatibilityGroup: group } = config;
  if (level === 'NONE') return [];
  const inGroup = versions.filter(
    ({ content }) => group === undefined || propertyOf(content.metadata, group) === propertyOf(candidate.metadata, group),
  );
  const compared = level.endsWith('_TRANSITIVE') && !isLatestOnly ? inGroup.toReversed() : inGroup.slice(-1);
  for (const version of compared) {
    const problems = problemsWithVersion(state, candidate, { version, config });
    if (problems.length > 0) return [...problems, `{validateFields: 'false', compatibility: '${level}'}`];
    yield;
  }
  return [];
}

function problemsWithVersion(
  state: RegistryState,
  { type, schema }: Candidate,
  { version, config }: { readonly version: SchemaVersion; readonly config: Config },
): string[] {
  if (version.content.type !== type) return ['Incompatible because of different schema type'];
  const { compatibilityLevel: level, compatibilityPolicy: policy } = config;
  const old = state.schemas.ofVersion(version);
  const problems = [
    ...(level.startsWith('BACKWARD') ? [] : old.problemsReading(schema, policy)),
    ...(level.startsWith('FORWARD') ? [] : schema.problemsReading(old, policy)),
  ];
  if (problems.length === 0) return [];
  const { text } = version.content;
  const shown = text.length > maxShownCharacters ? `<truncated> '${text.slice(0, maxShownCharacters)}...'` : `'${text}'`;
  return [...problems, `{oldSchemaVersion: ${version.version}}`, `{oldSchema: ${shown}}`];
}
