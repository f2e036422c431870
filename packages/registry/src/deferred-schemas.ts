/**
 * Wraps schema formats so that expensive work runs on a worker thread, even though the registry's decisions are synchronous. If
 * a result is not cached, the decision throws a {@link WorkNeededError}. The caller then runs the work and retries the
 * decision. Retrying is always safe, because a decision has no side effects until it completes.
 */
import { createHash } from 'node:crypto';
import {
  InvalidSchemaError,
  type CompatibilityPolicy,
  type Formats,
  type Imports,
  type ParsedSchema,
  type SchemaFormat,
} from '@jackdaw/schemas';
import { printed, type SchemaSource, type SchemaWork, type TextKind, type WorkResult } from './schema-work.ts';

export class WorkNeededError extends Error {
  override readonly name = 'WorkNeededError';
  readonly key: string;
  readonly work: SchemaWork;

  constructor(key: string, work: SchemaWork) {
    super('a result from the worker thread is required');
    this.key = key;
    this.work = work;
  }
}

/** The largest schema, in characters, that is parsed on the event loop. That takes a few milliseconds. */
const maxQuickCharacters = 4 * 1024;
/** Lower limits for comparing schemas on the event loop. A JSON Schema comparison tries all combinations of subschemas. */
const maxQuickComparisons: ReadonlyMap<string, number> = new Map([['JSON', 1024]]);
/** The size limit of the result cache, in characters. */
const maxKeptCharacters = 16 * 1024 * 1024;

export class DeferredSchemas {
  readonly #results = new Map<string, WorkResult>();
  #keptCharacters = 0;

  /** Wraps the formats so that they offload expensive work to the worker thread. */
  formats({ formats, storedFormats = [] }: Formats): Formats {
    return {
      formats: formats.map((format) => this.#deferred(format, { isStored: false })),
      storedFormats: storedFormats.map((format) => this.#deferred(format, { isStored: true })),
    };
  }

  add(key: string, result: WorkResult): void {
    this.#results.set(key, result);
    this.#keptCharacters += sizeOf(result);
    for (const [oldest, { value, invalid }] of this.#results) {
      if (this.#keptCharacters <= maxKeptCharacters || oldest === key) break;
      this.#results.delete(oldest);
      this.#keptCharacters -= sizeOf({ value, invalid });
    }
  }

  /** Returns a cached result, or throws {@link WorkNeededError} if there is none. */
  resultOf(key: string, work: SchemaWork): string | readonly string[] {
    const result = this.#results.get(key);
    if (result === undefined) throw new WorkNeededError(key, work);
    if (result.invalid !== null) throw new InvalidSchemaError(result.invalid);
    return result.value;
  }

  #deferred(format: SchemaFormat, { isStored }: { readonly isStored: boolean }): SchemaFormat {
    return {
      type: format.type,
      parse: (text, imports) => {
        const isQuick = sizeOfAll(text, imports) <= maxQuickCharacters;
        const local = isQuick ? format.parse(text, imports) : null;
        return new DeferredSchema({ type: format.type, isStored, text, imports: [...imports] }, local, this);
      },
    };
  }
}

class DeferredSchema implements ParsedSchema {
  readonly text: string;
  readonly #source: SchemaSource;
  /** The locally parsed schema, or null if it is parsed only on the worker thread. */
  readonly #local: ParsedSchema | null;
  readonly #work: DeferredSchemas;
  #digest: string | null = null;

  constructor(source: SchemaSource, local: ParsedSchema | null, work: DeferredSchemas) {
    this.#source = source;
    this.#local = local;
    this.#work = work;
    this.text = this.#textOf('text');
  }

  identity(): string {
    return this.#textOf('identity');
  }

  confluentIdentity(): string {
    return this.#textOf('confluentIdentity');
  }

  confluentNormalIdentity(): string {
    return this.#textOf('confluentNormalIdentity');
  }

  normalized(): string {
    return this.#textOf('normalized');
  }

  recordNames(): string {
    return this.#textOf('recordNames');
  }

  serialized(): string {
    return this.#textOf('serialized');
  }

  resolved(): string {
    return this.#textOf('resolved');
  }

  problemsReading(writer: ParsedSchema, policy: CompatibilityPolicy = 'STRICT'): readonly string[] {
    if (!(writer instanceof DeferredSchema)) return ['the schemas have different formats'];
    const maxCharacters = maxQuickComparisons.get(this.#source.type) ?? maxQuickCharacters;
    const isQuick =
      this.text.length + writer.text.length <= maxCharacters &&
      !mayHavePatterns(this.#source) &&
      !mayHavePatterns(writer.#source);
    if (isQuick && this.#local !== null && writer.#local !== null) return this.#local.problemsReading(writer.#local, policy);
    const key = `problems ${policy} ${this.#key()} ${writer.#key()}`;
    return this.#work.resultOf(key, {
      kind: 'problems',
      schema: this.#source,
      writer: writer.#source,
      policy,
    }) as readonly string[];
  }

  #textOf(kind: TextKind): string {
    if (this.#local !== null) return printed(this.#local, kind);
    return this.#work.resultOf(`${kind} ${this.#key()}`, { kind, schema: this.#source }) as string;
  }

  #key(): string {
    return (this.#digest ??= createHash('sha256').update(JSON.stringify(this.#source)).digest('base64'));
  }
}

/**
 * Whether the schema might use `patternProperties`, whose patterns can take seconds to compile. A Unicode escape could hide the
 * keyword.
 */
function mayHavePatterns({ type, text, imports }: SchemaSource): boolean {
  return type === 'JSON' && (imports.length > 0 || /patternProperties|\\u/.test(text));
}

function sizeOfAll(text: string, imports: Imports): number {
  let size = text.length;
  for (const imported of imports.values()) size += imported.length;
  return size;
}

function sizeOf({ value, invalid }: WorkResult): number {
  const texts = typeof value === 'string' ? [value] : value;
  return texts.reduce((sum, text) => sum + text.length, 100 + (invalid?.length ?? 0));
}
