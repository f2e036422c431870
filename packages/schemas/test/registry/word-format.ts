/**
 * A toy schema format for registry tests. A schema is a list of words, and can read another schema's data if that has all of
 * its words except the optional, bracketed ones. `@name` expands to the words of a reference. Only stored schemas may have
 * words with dashes.
 */
import { createHash } from 'node:crypto';
import { InvalidSchemaError } from '../../src/invalid-schema-error.ts';
import type { ParsedSchema, SchemaFormat, SchemaType } from '../../src/format.ts';
import { RegistryState } from '../../src/registry/registry-state.ts';
import type { Md5 } from '../../src/registry/guid.ts';

interface WordSchema extends ParsedSchema {
  readonly words: readonly string[];
}

export function wordFormat(type: SchemaType, { isStored = false } = {}): SchemaFormat {
  return {
    type,
    parse: (text, imports): WordSchema => {
      const own = text.trim().split(/\s+/);
      const words = own.flatMap((word) => {
        if (!word.startsWith('@')) return [word];
        const imported = imports.get(word.slice(1));
        if (imported === undefined) throw new InvalidSchemaError(`${word} is not known`);
        return imported.split(' ');
      });
      if (words.includes('!')) throw new InvalidSchemaError('! is no word');
      const dashed = words.find((word) => word.includes('-'));
      if (dashed !== undefined && !isStored) throw new InvalidSchemaError(`${dashed} has a dash`);
      // Replace inlined references with their `@name`, as Avro's serialization does.
      const padded = [...imports].reduce((all, [name, other]) => all.replace(` ${other} `, ` @${name} `), ` ${own.join(' ')} `);
      return {
        text: padded.trim(),
        words,
        normalized: () => own.toSorted().join(' '),
        problemsReading: (writer) => {
          const written = (writer as WordSchema).words.map(bare);
          return words.filter((word) => !isOptional(word) && !written.includes(word)).map((word) => `${word} is missing`);
        },
      };
    },
  };
}

export const md5: Md5 = (parts) => {
  const hash = createHash('md5');
  for (const part of parts) hash.update(part);
  return hash.digest('hex');
};

export function newState(): RegistryState {
  return new RegistryState({
    formats: [wordFormat('AVRO'), wordFormat('JSON')],
    storedFormats: [wordFormat('AVRO', { isStored: true })],
    md5,
  });
}

function isOptional(word: string): boolean {
  return word.startsWith('[');
}

function bare(word: string): string {
  return word.replaceAll(/[[\]]/g, '');
}
