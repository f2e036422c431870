/** Generates random data for any Avro schema, in Avro's JSON encoding. */
import type { Prng } from '@jackdaw/base';
import type { AvroSchema } from '../../src/avro/schema.ts';
import { labelOf } from '../../src/data/avro-unions.ts';

const numbers = [0, 1, -1, 63, 64, -64, -65, 8191, 8192, 2 ** 31 - 1, -(2 ** 31)];
const longs = [...numbers, 2 ** 40, -(2 ** 40), 2 ** 53 - 1, 2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n)];
const texts = ['', 'a', 'é€😀', '__proto__', 'constructor', 'x'.repeat(300)];
const byteTexts = ['', '\u0000\u00ff', 'plain', '\u0080'.repeat(130)];

/** Returns a random value, or null if no value of the schema is found within the depth limit. */
export function avroValue(schema: AvroSchema, random: Prng, level = 0): { readonly value: unknown } | null {
  const pick = <T>(values: readonly T[]): T => values[random.below(values.length)] as T;
  if (level > 7) return null;
  switch (schema.type) {
    case 'null':
      return { value: null };
    case 'boolean':
      return { value: random.chance(0.5) };
    case 'int':
      return { value: pick(numbers) };
    case 'long':
      return { value: pick(longs) };
    case 'float':
      return { value: pick([0, 0.1, -1.5, 3.4028235e38, 1e-45, 'NaN', 'Infinity']) };
    case 'double':
      return { value: pick([0, -0, 0.1, 1e300, 5e-324, 'NaN', '-Infinity']) };
    case 'bytes':
      return { value: pick(byteTexts) };
    case 'string':
      return { value: pick(texts) };
    case 'fixed':
      return { value: String.fromCharCode(...random.bytes(schema.size)) };
    case 'enum':
      return schema.symbols.length === 0 ? null : { value: pick(schema.symbols) };
    case 'array':
    case 'map': {
      const count = level > 3 ? 0 : random.below(4);
      const items = Array.from({ length: count }, () => avroValue(schema.element, random, level + 1));
      if (items.includes(null)) return { value: schema.type === 'array' ? [] : {} };
      const values = items.map((item) => item?.value);
      return { value: schema.type === 'array' ? values : Object.fromEntries(values.map((value, i) => [texts[i], value])) };
    }
    case 'record': {
      const fields = schema.fields.map(({ name, schema: type }) => [name, avroValue(type, random, level + 1)] as const);
      if (fields.some(([, field]) => field === null)) return null;
      return { value: Object.fromEntries(fields.map(([name, field]) => [name, field?.value])) };
    }
    case 'union': {
      const branches = random.chance(0.5) || level > 3 ? schema.branches : schema.branches.toReversed();
      for (const branch of branches) {
        const found = avroValue(branch, random, level + 1);
        if (found !== null) return branch.type === 'null' ? found : { value: { [labelOf(branch)]: found.value } };
      }
      return null;
    }
    case 'reference':
      throw new Error('not resolved');
  }
}
