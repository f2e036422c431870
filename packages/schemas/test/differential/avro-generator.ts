/**
 * Generates Avro schemas, and values for them as JSON text. A value can contain one odd part, which is invalid or on the edge of
 * what the JSON encoding allows.
 */
import type { Prng } from '@jackdaw/base';
import { pick, randomReal, times } from './records.ts';

/** A schema as JSON, its label in a union, and a generator of its values. */
interface Type {
  readonly schema: unknown;
  readonly label: string;
  readonly value: (depth: number) => string;
}

const list = (text: string): string[] => text.split(' ');
const texts = list(String.raw`"" "a" "é€😀" "__proto__" "\u0000\n\"" "\ufeffa" "\ufffd" "1.50" "7"`);
const wrongTypes = list('null true 1 "x" [] {} [1] {"x":1}');

const primitives: Readonly<Record<string, readonly [usual: readonly string[], odd: readonly string[]]>> = {
  null: [['null'], wrongTypes],
  boolean: [list('true false'), list('"true" 0')],
  int: [list('0 -1 63 64 -65 2147483647 -2147483648'), list('2147483648 -2147483649 1.5 1.0 1e2 "1" 1.00000001')],
  long: [
    list('0 -1 2147483648 9007199254740993 -9007199254740993 9223372036854775807 -9223372036854775808'),
    list('9223372036854775808 -9223372036854775809 1.5 1.0 1e18 9007199254740993.0 1.0000000000000000001 "1"'),
  ],
  float: [
    list('0 -0.0 0.1 1.50 16777217 3.4028235e38 1e-45'),
    list('1e39 -1e400 1e-60 7.038531e-26 1.00000005960464477539062501 "1.5" "INF" "NaN" "Infinity" "-Infinity"'),
  ],
  double: [
    list('0 -0.0 0.1 1e300 5e-324 12345678901234.5678 9007199254740993'),
    list('1e400 1e-400 "1.5" "INF" "NaN" "Infinity" "-Infinity"'),
  ],
  bytes: [list(String.raw`"" "\u0000\u00ff" "plain"`), list('"€"')],
  string: [texts, list(String.raw`"\ud800" "a\udc00"`)],
};
const logicalTypes: Readonly<Record<string, object>> = {
  int: { logicalType: 'date' },
  long: { logicalType: 'timestamp-micros' },
  bytes: { logicalType: 'decimal', precision: 20, scale: 2 },
};

export class AvroGenerator {
  readonly text: string;
  readonly #random: Prng;
  readonly #root: Type;
  #names = 0;
  #oddity: string | null = '';

  constructor(random: Prng) {
    this.#random = random;
    const root = this.#type(0);
    // Confluent's serializers write a top-level `bytes` without Avro's encoder.
    this.#root = root.label === 'bytes' ? this.#record(0) : root;
    this.text = JSON.stringify(this.#root.schema);
  }

  /** `oddity` is the odd part's type and JSON, or '' if there is none. */
  value(hasOddity: boolean): { readonly json: string; readonly oddity: string } {
    this.#oddity = hasOddity ? null : '';
    const json = this.#root.value(0);
    return { json, oddity: this.#oddity ?? '' };
  }

  #type(level: number, isBranch = false): Type {
    const random = this.#random;
    if (level > 3 || random.chance(level === 0 ? 0.1 : 0.5)) return this.#primitive(pick(random, Object.keys(primitives)));
    const kind = pick(random, list(`record record enum fixed array map${isBranch ? '' : ' union union'}`));
    if (kind === 'record') return this.#record(level);
    if (kind === 'union') return this.#union(times(1 + random.below(4), () => this.#type(level + 1, true)));
    if (kind === 'enum' || kind === 'fixed') {
      const name = this.#name();
      if (kind === 'enum')
        return this.#withOdd(kind, { type: kind, name, symbols: ['A', 'B'] }, name, ['"C"', '0'], () =>
          pick(random, ['"A"', '"B"']),
        );
      const value = (): string => JSON.stringify(String.fromCharCode(...random.bytes(2)));
      return this.#withOdd(kind, { type: kind, name, size: 2 }, name, list('"a" "abc" "a€"'), value);
    }
    const element = this.#type(level + 1);
    const schema = { type: kind, [kind === 'array' ? 'items' : 'values']: element.schema };
    return this.#withOdd(kind, schema, kind, wrongTypes, (depth) => {
      const keys = [...new Set(times(random.below(4), () => pick(random, texts)))];
      const items = keys.map((key) => (kind === 'map' ? `${key}:` : '') + element.value(depth + 1)).join(',');
      return kind === 'map' ? `{${items}}` : `[${items}]`;
    });
  }

  #name(): string {
    return `${pick(this.#random, ['a', 'a.b', 'c'])}.N${this.#names++}`;
  }

  #primitive(type: string): Type {
    const random = this.#random;
    const [usual = [], odd = []] = primitives[type] ?? [];
    const schema = random.chance(0.2) ? { type, ...logicalTypes[type] } : type;
    return this.#withOdd(type, schema, type, odd, () => {
      if (random.chance(0.5)) return pick(random, usual);
      if (type === 'float' || type === 'double') return randomReal(random, type);
      if (type !== 'int' && type !== 'long') return pick(random, usual);
      return String(Buffer.from(random.bytes(8)).readBigInt64LE() >> BigInt(random.below(32) + (type === 'int' ? 32 : 0)));
    });
  }

  #record(level: number): Type {
    const random = this.#random;
    const name = this.#name();
    // Java's JSON codec does not write or read the braces of a top-level record without fields.
    const names = ['id', ...list('constructor __proto__ b_2 value').filter(() => random.chance(0.4))];
    const fields = names.map((field) => [field, this.#type(level + 1)] as const);
    if (random.chance(0.2)) {
      const next = (depth: number): string => (depth > 4 || random.chance(0.5) ? 'null' : `{"${name}":${value(depth + 1)}}`);
      fields.push(['next', { schema: ['null', name], label: '', value: next }]);
    }
    const value = (depth: number): string => {
      const entries = fields.map(([field, type]) => `"${field}":${type.value(depth + 1)}`);
      if (this.#oddity === null && random.chance(0.1)) {
        this.#oddity = random.chance(0.5) && entries.pop() !== undefined ? 'missing field' : 'unknown field';
        if (this.#oddity === 'unknown field') entries.push('"unknown":1');
      }
      return `{${(random.chance(0.2) ? entries.toReversed() : entries).join(',')}}`;
    };
    const schema = { type: 'record', name, fields: fields.map(([field, type]) => ({ name: field, type: type.schema })) };
    return this.#withOdd('record', schema, name, list('null 1 "x" []'), value);
  }

  #union(candidates: readonly Type[]): Type {
    const branches = [...new Map(candidates.map((type) => [type.label, type])).values()];
    const schema = branches.map((branch) => branch.schema);
    return this.#withOdd('union', schema, '', list('{"null":null} {"int":1,"long":1} {"N0":{}}'), (depth) => {
      const { label, value } = pick(this.#random, branches);
      return label === 'null' ? 'null' : `{"${label}":${value(depth)}}`;
    });
  }

  #withOdd(kind: string, schema: unknown, label: string, odd: readonly string[], usual: Type['value']): Type {
    const value = (depth: number): string => {
      if (this.#oddity !== null || !this.#random.chance(kind in primitives ? 0.3 : 0.08)) return usual(depth);
      const json = pick(this.#random, this.#random.chance(0.7) ? odd : wrongTypes);
      this.#oddity = `${kind} ${json}`;
      return json;
    };
    return { schema, label, value };
  }
}
