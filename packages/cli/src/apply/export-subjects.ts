/** Writes the registry's subjects as the items of a file, so that an empty registry accepts them and ends up the same. */
import { isEmpty, referredSubject } from '@jackdaw/schemas';
import type { RegistryClient } from '../schema/registry-client.ts';
import type { DescribedSchema } from '../schema/schema-version.ts';
import type { LeaveOut } from './export-topics.ts';
import {
  configPathOf,
  forEachConcurrently,
  getOrNull,
  listAllSchemas,
  RegistryModel,
  type SubjectConfig,
} from './registry-model.ts';

type Subjects = ReadonlyMap<string, readonly DescribedSchema[]>;

export async function exportSubjects(registry: RegistryClient, leaveOut: LeaveOut): Promise<object[]> {
  const all = await listAllSchemas(registry, { withDeleted: true });
  const model = new RegistryModel();
  model.add(all);
  const live = all.filter(({ deleted }) => deleted !== true).sort((a, b) => a.version - b.version);
  const subjects = new Map(
    Array.from(
      Map.groupBy(live, ({ subject }) => subject),
      ([name, versions]) => [name, distinct(versions)],
    ),
  );
  const names = [...subjects.keys()].sort();
  const configs = new Map<string, SubjectConfig | null>();
  await forEachConcurrently(names, async (name) => void configs.set(name, await getOrNull(registry, configPathOf(name))));
  return names.map((name) => {
    const { compatibilityLevel: level, ...others } = configs.get(name) ?? {};
    const versions = subjects.get(name) ?? [];
    const settings = Object.keys(others).filter((key) => others[key] !== null);
    if (settings.length > 0) leaveOut(`the settings ${settings.join(', ')} of subject ${name}`);
    if (versions.some(({ metadata = null, ruleSet = null }) => !isEmpty(metadata) || !isEmpty(ruleSet)))
      leaveOut(`the metadata and rules of subject ${name}`);
    if (typeof level === 'string') model.state.configs.set(name, { compatibilityLevel: level });
    return {
      name,
      ...(typeof level === 'string' && { compatibility: level.toLowerCase() }),
      versions: versions.map((version, i) => versionItem(version, versions.slice(0, i), model, subjects)),
    };
  });
}

/** Versions that differ only in their metadata or rules would be registered once. The latest stands for them. */
function distinct(versions: readonly DescribedSchema[]): DescribedSchema[] {
  const latest = new Map(versions.map((version) => [contentOf(version), version]));
  return versions.filter((version) => latest.get(contentOf(version)) === version);
}

function contentOf({ schemaType = 'AVRO', schema, references = [] }: DescribedSchema): string {
  return JSON.stringify([schemaType, schema, references]);
}

function versionItem(
  described: DescribedSchema,
  earlier: readonly DescribedSchema[],
  model: RegistryModel,
  subjects: Subjects,
): object {
  const { subject, schema, schemaType = 'AVRO', references = [] } = described;
  const numbers = earlier.map(({ version }) => version);
  // The level may have been lower when the version was registered.
  const needsForce = numbers.length > 0 && !model.isCompatible(subject, { schema, schemaType, references }, numbers);
  // An empty registry numbers the versions without the gaps that deletions have left, so a reference names a position.
  const items = references.map(({ name, subject: target, version }) => {
    const position = (subjects.get(referredSubject(subject, target)) ?? []).findIndex((one) => one.version === version) + 1;
    return { name, subject: target, ...(position > 0 ? { position } : { version }) };
  });
  return {
    type: schemaType.toLowerCase(),
    ...(items.length > 0 && { references: items }),
    ...(needsForce && { force: true }),
    schema,
  };
}
