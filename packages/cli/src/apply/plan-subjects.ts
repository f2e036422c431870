/**
 * Plans the versions and the compatibility levels of subjects, with every reference before the schema that uses it.
 *
 * Each new version is registered in a model of the registry. If everything that a version depends on already exists, the real
 * registry decides whether it is new and compatible, because another vendor's rules may differ from the model's.
 */
import { referredSubject } from '@jackdaw/schemas';
import { CommandError, UsageError } from '../failure.ts';
import { checkCompatibility } from '../schema/compatibility.ts';
import { RegistryError, type RegistryClient } from '../schema/registry-client.ts';
import type { SentSchema } from '../schema/schema-file.ts';
import { pathOf, type DescribedSchema } from '../schema/schema-version.ts';
import { additionsOf, type Plan, type Step } from './plan.ts';
import {
  configPathOf,
  forEachConcurrently,
  getOrNull,
  listAllSchemas,
  RegistryModel,
  type SubjectConfig,
} from './registry-model.ts';
import { KeyError } from './shapes.ts';
import type { DeclaredReference, DeclaredSubject, DeclaredVersion } from './subject-format.ts';

interface Version {
  /** For a new version, this is a prediction until the version has been registered. */
  number: number;
  readonly isNew: boolean;
}

interface Subject {
  readonly declared: DeclaredSubject;
  /** The subject's own compatibility level. */
  level: string | undefined;
  /** The versions that have been planned so far. Null for one that has a problem. */
  readonly versions: (Version | null)[];
  isPlanning: boolean;
  hasSteps: boolean;
}

export class SubjectPlanner {
  readonly #plan: Plan;
  readonly #registry: RegistryClient;
  readonly #model = new RegistryModel();
  readonly #subjects: ReadonlyMap<string, Subject>;

  constructor(plan: Plan, registry: RegistryClient, declared: readonly DeclaredSubject[]) {
    this.#plan = plan;
    this.#registry = registry;
    this.#subjects = new Map(
      declared.map((one) => [one.name, { declared: one, level: undefined, versions: [], isPlanning: false, hasSteps: false }]),
    );
  }

  async planChanges(): Promise<void> {
    this.#model.add(await listAllSchemas(this.#registry, { withDeleted: true }));
    const subjects = [...this.#subjects.values()];
    await forEachConcurrently(subjects, (subject) => this.#read(subject));
    for (const subject of subjects) if (subject.versions.length === 0) this.#planLevel(subject);
    for (const subject of subjects) await this.#planUpTo(subject, subject.declared.versions.length);
    for (const { declared, versions } of subjects) {
      const [last, latest] = [versions.at(-1)?.number, this.#model.liveVersions(declared.name).at(-1)];
      if (last !== undefined && latest !== undefined && last < latest)
        this.#plan.warnings.push(
          `subject ${declared.name} keeps version ${latest}, which is newer than the files' version ${last}`,
        );
    }
  }

  /** Deletes a subject only after those that refer to it. */
  planDeletions(): void {
    const model = this.#model;
    const pending = new Set(
      model.state.subjects.filter(
        (name) => this.#plan.mayPrune(name) && !this.#subjects.has(name) && model.liveVersions(name).length > 0,
      ),
    );
    const obstacles = new Map<string, string>();
    for (let count = Infinity; pending.size < count;) {
      count = pending.size;
      for (const name of pending) {
        const identity = model.liveVersions(name).join();
        try {
          model.delete(name);
        } catch (error) {
          if (!(error instanceof RegistryError)) throw error;
          obstacles.set(name, error.message);
          continue;
        }
        pending.delete(name);
        const consequences = ['producers will no longer find its schemas, but existing records can still be decoded'];
        this.#plan.add({ action: 'delete', kind: 'subject', name, changes: [], consequences, at: null, identity }, () =>
          this.#registry.request(pathOf(name), { method: 'DELETE' }),
        );
      }
    }
    for (const name of pending) this.#plan.warnings.push(`subject ${name} is not pruned: ${obstacles.get(name)}`);
  }

  async #read(subject: Subject): Promise<void> {
    const { name, compatibility, versions, at } = subject.declared;
    try {
      await this.#readUnlisted(name);
      if (compatibility === undefined) return;
      const level = (await getOrNull<SubjectConfig>(this.#registry, configPathOf(name)))?.['compatibilityLevel'];
      subject.level = typeof level === 'string' ? level : undefined;
    } catch (error) {
      this.#plan.reject(at, `subject ${name} cannot be compared`, error);
      subject.versions.push(...versions.map(() => null));
    }
  }

  /** A listing omits the subjects that the user may not read. Only a request by name tells them from missing ones. */
  async #readUnlisted(name: string): Promise<void> {
    if (this.#model.state.versions(name).length > 0) return;
    for (const version of (await getOrNull<number[]>(this.#registry, `${pathOf(name)}/versions`)) ?? []) {
      this.#model.add([
        { ...(await this.#registry.request<DescribedSchema>(`${pathOf(name)}/versions/${version}`)), subject: name },
      ]);
    }
  }

  #planLevel(subject: Subject): void {
    const { name, compatibility, at } = subject.declared;
    if (compatibility === undefined || compatibility === subject.level) return;
    const changes = [{ key: 'compatibility', before: subject.level?.toLowerCase() ?? null, after: compatibility.toLowerCase() }];
    this.#addStep(subject, { changes, consequences: [], at }, () =>
      this.#registry.request(configPathOf(name), { method: 'PUT', body: { compatibility } }),
    );
  }

  async #planUpTo(subject: Subject, count: number): Promise<void> {
    const { declared, versions } = subject;
    for (const version of declared.versions.slice(versions.length, count)) {
      subject.isPlanning = true;
      const planned = await this.#planVersion(subject, version).catch((error: unknown) => {
        this.#plan.reject(error instanceof KeyError ? error.at : version.at, `subject ${declared.name}`, error);
        return null;
      });
      versions.push(planned);
      subject.isPlanning = false;
    }
  }

  /** Returns null if the version depends on one whose problem has been reported. */
  async #planVersion(subject: Subject, declared: DeclaredVersion): Promise<Version | null> {
    const { name } = subject.declared;
    if (subject.versions.includes(null)) return null;
    const targets: Version[] = [];
    for (const reference of declared.references) {
      const target = await this.#resolve(name, reference);
      if (target === null) return null;
      targets.push(target);
    }
    const sent = (): SentSchema => ({
      schema: declared.schema,
      schemaType: declared.schemaType,
      references: declared.references.map((one, i) => ({
        name: one.name,
        subject: one.subject,
        version: targets[i]?.number ?? 0,
      })),
    });
    const hasNewReferences = targets.some(({ isNew }) => isNew);
    const existing = await this.#findRegistered(name, sent(), hasNewReferences);
    const previous = subject.versions.at(-1);
    if (existing !== null) {
      if (previous?.isNew !== true) return { number: existing, isNew: false };
      throw new UsageError(
        `this schema is already version ${existing}, so the new schema before it would become the latest version`,
        'list the versions from the oldest to the newest, and remove those that have been deleted',
      );
    }
    const isFirst = this.#model.liveVersions(name).length === 0;
    const isChecked = !isFirst && !declared.isForced && !subject.hasSteps && !hasNewReferences;
    if (isChecked) await this.#expectCompatible(name, sent());
    if (previous?.isNew !== true) await this.#readSettings(subject);
    const version = { number: this.#register(name, sent(), declared.isForced || isChecked), isNew: true };
    const changes = additionsOf([[`version ${version.number}`, declared.file ?? `${declared.schemaType.toLowerCase()} schema`]]);
    const isRisky =
      declared.isForced && subject.versions.filter((one) => one?.isNew).length < this.#model.liveVersions(name).length - 1;
    const consequences = isRisky ? ['its compatibility is not checked, so consumers may be unable to read records'] : [];
    this.#addStep(subject, { changes, consequences, at: declared.at, isFirst }, async () => {
      const request = { method: 'POST', body: sent() } as const;
      await this.#registry.request(`${pathOf(name)}/versions${declared.isForced ? '?force=true' : ''}`, request);
      version.number = (await this.#registry.request<DescribedSchema>(pathOf(name), request)).version;
    });
    return version;
  }

  async #resolve(referrer: string, reference: DeclaredReference): Promise<Version | null> {
    const name = referredSubject(referrer, reference.subject);
    const { position, version } = reference;
    const subject = this.#subjects.get(name);
    const fail = (key: string, message: string, hint?: string) => new KeyError(reference, key, { message, hint });
    const isRegistered = version !== undefined && this.#model.state.version(name, version) !== null;
    if (subject !== undefined && !isRegistered) {
      const count = position ?? subject.declared.versions.length;
      if (count > subject.declared.versions.length)
        throw fail('position', `the files have only ${subject.declared.versions.length} version(s) of ${name}`);
      if (subject.isPlanning && count > subject.versions.length) throw fail('subject', `the reference to ${name} forms a cycle`);
      await this.#planUpTo(subject, count);
      if (version === undefined || subject.versions.includes(null)) return subject.versions[count - 1] ?? null;
    }
    if (position !== undefined) throw fail('position', `position needs subject ${name} in the files`, 'write version instead');
    await this.#readUnlisted(name);
    const number = version ?? this.#model.liveVersions(name).at(-1);
    if (number === undefined) throw fail('subject', `it refers to subject ${name}, which is neither in the files nor registered`);
    if (this.#model.state.version(name, number) === null) throw fail('version', `subject ${name} has no version ${number}`);
    return subject?.versions.find((one) => one?.number === number) ?? { number, isNew: false };
  }

  async #findRegistered(name: string, sent: SentSchema, hasNewReferences: boolean): Promise<number | null> {
    const found = this.#model.find(name, sent);
    if (found !== null || hasNewReferences || this.#model.liveVersions(name).length === 0) return found;
    return (await getOrNull<DescribedSchema>(this.#registry, pathOf(name), sent))?.version ?? null;
  }

  async #expectCompatible(subject: string, sent: SentSchema): Promise<void> {
    const { is_compatible: isCompatible, messages = [] } = await checkCompatibility(this.#registry, sent, { subject });
    if (!isCompatible) throw incompatibility(messages.join(', '));
  }

  /** Gives the model the config and the mode that apply to the subject once its level has been set. */
  async #readSettings({ declared: { name, compatibility } }: Subject): Promise<void> {
    const { configs, modes } = this.#model.state;
    const config = await getOrNull<SubjectConfig>(this.#registry, `${configPathOf(name)}?defaultToGlobal=true`);
    configs.set(name, { ...config, ...(compatibility !== undefined && { compatibilityLevel: compatibility }) });
    const mode = await getOrNull<{ mode: string }>(this.#registry, `/mode/${encodeURIComponent(name)}?defaultToGlobal=true`);
    if (mode !== null) modes.set(name, mode.mode);
  }

  #register(name: string, sent: SentSchema, isForced: boolean): number {
    try {
      return this.#model.register(name, sent, isForced);
    } catch (error) {
      if (!(error instanceof RegistryError) || error.code !== 'INCOMPATIBLE_SCHEMA') throw error;
      throw incompatibility(error.message.replace(/^.*?, details: \[(.*)\]$/s, '$1'));
    }
  }

  #addStep(
    subject: Subject,
    { isFirst = false, ...step }: Pick<Step, 'changes' | 'consequences' | 'at'> & { readonly isFirst?: boolean },
    run: () => Promise<unknown>,
  ): void {
    subject.hasSteps = true;
    this.#plan.add({ action: isFirst ? 'create' : 'update', kind: 'subject', name: subject.declared.name, ...step }, run);
  }
}

function incompatibility(reasons: string): CommandError {
  // The registry also quotes the whole earlier schema.
  const shown = reasons.replace(/, \{oldSchema: .*(?=, \{validateFields)/s, '');
  return new CommandError('INCOMPATIBLE_SCHEMA', `the schema is incompatible with an earlier version: ${shown}`, {
    hint: "change the schema, or the subject's compatibility",
  });
}
