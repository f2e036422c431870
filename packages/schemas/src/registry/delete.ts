/**
 * Deletes versions and subjects in two steps: a soft delete, after which consumers can still fetch the schemas by id, and then
 * a permanent one. Referenced schemas cannot be deleted.
 */
import type { Decision } from './decision.ts';
import { deleteSubjectRecord, schemaKey, schemaRecord, settingKey, type RegistryRecord } from './records.ts';
import { registryErrors } from './registry-error.ts';
import type { RegistryState } from './registry-state.ts';
import { latestVersion } from './schema-parser.ts';
import type { SchemaVersion } from './schema-version.ts';
import { expectNotReadOnly, tombstoneOf } from './settings.ts';

interface Deletion {
  readonly isPermanent: boolean;
}

/** Deletes one version. The result is its version number. */
export function deleteVersion(
  state: RegistryState,
  { subject, version: requested }: { readonly subject: string; readonly version: number },
  { isPermanent }: Deletion,
): Decision<number> {
  const found = requested === latestVersion ? state.latest(subject) : state.version(subject, requested);
  if (found === null) throw state.versions(subject).length > 0 ? registryErrors.versionNotFound(requested) : noSubject(subject);
  const { version, id, content, isDeleted } = found;
  if (isDeleted && !isPermanent) throw registryErrors.versionSoftDeleted(subject, version);
  expectNotReadOnly(state, subject);
  if (referrersOf(state, found, { isPermanent }).length > 0) throw registryErrors.referenceExists(subject, version);
  if (!isPermanent) {
    const { type: schemaType, text: schema, ...others } = content;
    const record = schemaRecord({ subject, version, id, schemaType, schema, ...others, deleted: true });
    return { records: state.withStrayKeys(record), result: version };
  }
  if (!isDeleted) throw registryErrors.versionNotSoftDeleted(subject, version);
  const isLast = state.versions(subject).length === 1;
  const records = [...tombstoneOf(state, schemaKey(subject, version)), ...(isLast ? settingsOf(state, subject) : [])];
  return { records, result: version };
}

/** Deletes a subject. The result lists the deleted version numbers. */
export function deleteSubject(state: RegistryState, subject: string, { isPermanent }: Deletion): Decision<readonly number[]> {
  const all = state.versions(subject);
  const live = all.filter(({ isDeleted }) => !isDeleted);
  if (all.length === 0) throw noSubject(subject);
  if (live.length === 0 && !isPermanent) throw registryErrors.subjectSoftDeleted(subject);
  expectNotReadOnly(state, subject);
  const versions = isPermanent ? all : live;
  for (const one of versions) {
    const referrers = referrersOf(state, one, { isPermanent }).filter((referrer) => referrer.subject !== subject);
    if (referrers.length > 0) throw registryErrors.referenceExists(subject, one.version);
  }
  const result = versions.map(({ version }) => version);
  if (!isPermanent) return { records: [deleteSubjectRecord(subject, result.at(-1) ?? 0)], result };
  if (live.length > 0) throw registryErrors.subjectNotSoftDeleted(subject);
  // Delete the latest version first, because later versions may reference earlier ones in the same subject.
  const tombstones = result.toReversed().flatMap((version) => tombstoneOf(state, schemaKey(subject, version)));
  return { records: [...tombstones, ...settingsOf(state, subject)], result };
}

/** Returns the versions that reference this one. For a permanent delete, soft-deleted versions count too. */
function referrersOf(state: RegistryState, { subject, version }: SchemaVersion, { isPermanent }: Deletion): SchemaVersion[] {
  return state.referrersOf(subject, version).filter(({ isDeleted }) => isPermanent || !isDeleted);
}

/** Returns tombstones for the subject's mode and config, which are deleted with its last version. */
function settingsOf(state: RegistryState, subject: string): RegistryRecord[] {
  return [
    ...(state.modes.has(subject) ? tombstoneOf(state, settingKey('MODE', subject)) : []),
    ...(state.configs.has(subject) ? tombstoneOf(state, settingKey('CONFIG', subject)) : []),
  ];
}

function noSubject(subject: string): Error {
  return registryErrors.subjectNotFound(subject);
}
