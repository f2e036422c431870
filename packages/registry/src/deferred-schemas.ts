/**
 * Schema formats that leave long work to another thread, although decisions of the registry are synchronous. If a result is
 * missing, the decision ends with a {@link WorkNeededError}. The caller has the work done and starts the decision again. That is
 * safe as often as necessary, because a decision changes nothing before it is complete.
 */
import { createHash } from 'node:crypto';
import { InvalidSchemaError, type Formats, type Imports, type ParsedSchema, type SchemaFormat } from '@jackdaw/schemas';
import type { SchemaSource, SchemaWork, WorkResult } from './schema-work.ts';

export class WorkNeededError extends Error {
  override readonly name = 'WorkNeededError';
  readonly key: string;
  readonly work: SchemaWork;

  constructor(key: string, work: SchemaWork) {
    super('the result of another thread is needed');
    this.key = key;
    this.work = work;
  }
}

/** Characters that are parsed on the event loop: this takes some milliseconds. */
const maxQuickCharacters = 4 * 1024;
/** The same for comparisons. Those of JSON Schema try all combinations of subschemas. */
const maxQuickComparisons: ReadonlyMap<string, number> = new Map([['JSON', 1024]]);
/** Characters of all results that are kept. */
const maxKeptCharacters = 16 * 1024 * 1024;

export class DeferredSchemas {
  readonly #results = new Map<string, WorkResult>();
  #keptCharacters = 0;

  /** The same formats, with long work in the other thread. */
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

  /** Throws {@link WorkNeededError} when it is not there yet. */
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
        const own = isQuick ? format.parse(text, imports) : null;
        return new DeferredSchema({ type: format.type, isStored, text, imports: [...imports] }, own, this);
      },
    };
  }
}

type OwnSchema = ParsedSchema & { readonly serialized?: () => string };

class DeferredSchema implements ParsedSchema {
  readonly text: string;
  readonly #source: SchemaSource;
  /** Null: it is parsed in the other thread only. */
  readonly #own: OwnSchema | null;
  readonly #work: DeferredSchemas;
  #digest: string | null = null;

  constructor(source: SchemaSource, own: OwnSchema | null, work: DeferredSchemas) {
    this.#source = source;
    this.#own = own;
    this.#work = work;
    this.text = own?.text ?? this.#textOf('text');
  }

  normalized(): string {
    return this.#own?.normalized() ?? this.#textOf('normalized');
  }

  serialized(): string {
    return this.#own === null ? this.#textOf('serialized') : (this.#own.serialized?.() ?? this.text);
  }

  problemsReading(writer: ParsedSchema): readonly string[] {
    if (!(writer instanceof DeferredSchema)) return ['the schemas have different formats'];
    const most = maxQuickComparisons.get(this.#source.type) ?? maxQuickCharacters;
    const isQuick =
      this.text.length + writer.text.length <= most && !mayHavePatterns(this.#source) && !mayHavePatterns(writer.#source);
    if (isQuick && this.#own !== null && writer.#own !== null) return this.#own.problemsReading(writer.#own);
    const key = `problems ${this.#key()} ${writer.#key()}`;
    return this.#work.resultOf(key, { kind: 'problems', schema: this.#source, writer: writer.#source }) as readonly string[];
  }

  #textOf(kind: 'text' | 'normalized' | 'serialized'): string {
    return this.#work.resultOf(`${kind} ${this.#key()}`, { kind, schema: this.#source }) as string;
  }

  #key(): string {
    return (this.#digest ??= createHash('sha256').update(JSON.stringify(this.#source)).digest('base64'));
  }
}

/** Comparing `patternProperties` compiles patterns, which can take seconds. An escape could hide the keyword. */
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
