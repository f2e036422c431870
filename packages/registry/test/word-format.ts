/**
 * A schema format for tests. A schema is a list of words, and words in brackets are optional. A reader is compatible with a
 * writer that has all its required words.
 */
import { InvalidSchemaError, type ParsedSchema, type SchemaFormat } from '@jackdaw/schemas';

export const wordFormat: SchemaFormat = {
  type: 'AVRO',
  parse: (text): ParsedSchema & { serialized(): string } => {
    const words = text.trim().split(/\s+/);
    if (words.includes('!')) throw new InvalidSchemaError('! is no word');
    return {
      text: words.join(' '),
      serialized: () => Buffer.from(words.join(' ')).toString('base64'),
      normalized: () => words.toSorted().join(' '),
      problemsReading: (writer) => {
        const written = writer.text.replaceAll(/[[\]]/g, '').split(' ');
        return words.filter((word) => !word.startsWith('[') && !written.includes(word)).map((word) => `${word} is missing`);
      },
    };
  },
};
