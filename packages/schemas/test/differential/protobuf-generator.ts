/**
 * Generates .proto files in proto2, proto3 and edition 2023, and messages for them as JSON text. A message can contain one odd
 * value, which is invalid or on the edge of what the JSON mapping allows.
 */
import type { Prng } from '@jackdaw/base';
import { pick, randomReal, times } from './records.ts';

interface Field {
  /** The keys that the JSON can use. */
  readonly keys: readonly string[];
  readonly type: string;
  readonly label: 'single' | 'required' | 'repeated' | 'oneof' | 'map';
  readonly keyType: string;
}

export interface GeneratedMessage {
  readonly json: string;
  /** The odd value's type and JSON, or '' if there is none. */
  readonly oddity: string;
}

const list = (text: string): string[] => text.split(' ');
const quoted = (text: string): string[] => list(text).map((one) => `"${one}"`);

const integers = list('int32 sint32 sfixed32 uint32 fixed32 int64 sint64 sfixed64 uint64 fixed64');
const scalars = [...integers, ...list('float double bool string bytes')];
const wrappers = list('Double Float Int64 UInt64 Int32 UInt32 Bool String Bytes').map((name) => `${name}Value`);
const wellKnown = [...wrappers, ...list('Timestamp Duration FieldMask Struct Value ListValue Any Empty')];
const imports = list('any duration empty field_mask struct timestamp wrappers');
const fieldNames = list('id user_name a_1 x2_y _lead Upper camelCase two__parts constructor toString value type end_');
const messageCount = 3;

const usual: Readonly<Record<string, readonly string[]>> = {
  float: [...list('0 0.1 -1.5 1.0 -0.0 16777217 1e-45 3.4028234e38 1E3'), ...quoted('NaN Infinity -Infinity 2.5')],
  double: [...list('0 0.1 -0.0 1e300 5e-324 12345678901234.5678 9007199254740993'), ...quoted('NaN -Infinity 1e-3')],
  bool: list('true false'),
  string: ['""', ...quoted(String.raw`a é€😀 __proto__ \u0000\n\" \ufeffa \ufffd 1.50`)],
  bytes: ['""', ...quoted('AA== /w== _w -_-_ YWI= YWI YWJjZA==')],
  E: [...quoted('ZERO ONE ALIAS NEGATIVE'), ...list('0 1 -1')],
  NullValue: ['null'],
  Timestamp: [
    ...quoted('1970-01-01T00:00:00Z 0001-01-01T00:00:00Z 9999-12-31T23:59:59.999999999Z 1969-12-31T23:59:59.5Z'),
    ...quoted('2024-02-29T01:02:03.000004+05:30 0099-12-31T23:00:00-01:00 2100-03-01T00:00:00.120Z'),
  ],
  Duration: quoted('0s 1.5s -0.000000001s -1.25s 315576000000s -315576000000.999999s 3.000001s'),
  FieldMask: ['""', ...quoted('a a.fooBar,b userName.x1')],
  Empty: ['{}'],
};

const wrongTypes = list('null true 1 "x" "" [] {} [null] {"x":1}');
const odd: Readonly<Record<string, readonly string[]>> = {
  integer: [
    ...list('1.5 -1 2147483648 -2147483649 4294967296 9223372036854775808 -9223372036854775809 18446744073709551616 1e400'),
    ...list('9007199254740993.0 1.0000000000000000001 1e18'),
    ...quoted('1.5 1e2 1.0 +1 01 0x10 1_0 9007199254740993.0 NaN'),
    '" 1"',
  ],
  float: [...list('1e39 -1e39 3.4028235e38 1e-60 1.00000005960464477539062501'), ...quoted('1e39 nan inf')],
  double: [...list('1e400 1e-400'), ...quoted('1e400 nan inf')],
  bool: quoted('true'),
  string: quoted(String.raw`\ud800 a\udc00`),
  bytes: quoted('% A YW=I YWI== é'),
  E: [...list('7 1.5 2147483648'), ...quoted('one 1 toString')],
  Timestamp: [
    ...quoted('2023-02-29T00:00:00Z 0000-12-31T23:59:59Z 2020-01-01T24:00:00Z 2020-01-01T00:00:60Z 2020-01-01T00:00:00'),
    ...quoted('2020-01-01t00:00:00z 2020-01-01T00:00:00.1234567891Z 0001-01-01T00:00:00+01:00 2020-1-1T00:00:00Z'),
  ],
  Duration: quoted('1 315576000001s 1.0000000001s +1s .5s 1e3s'),
  FieldMask: quoted('a_b a,,b'),
  Value: list('1e400 9007199254740993 9007199254740992 "\\ud800"'),
  Any: [
    '{"@type":"type.googleapis.com/Unknown"}',
    '{"@type":"type.googleapis.com/M0"}',
    '{"@type":"type.googleapis.com/google.protobuf.Duration"}',
    '{"@type":"type.googleapis.com/google.protobuf.Duration","value":"1s","x":1}',
  ],
};

export class ProtobufGenerator {
  readonly text: string;
  readonly #random: Prng;
  readonly #package: string;
  readonly #syntax: string;
  readonly #messages = new Map<string, Field[]>();
  #oddity: string | null = '';

  /** The file's first message is `p<index>.M0`. */
  constructor(random: Prng, index: number) {
    this.#random = random;
    this.#package = `p${index}`;
    this.#syntax = pick(random, ['proto2', 'proto3', 'proto3', '2023']);
    this.text = [
      this.#syntax === '2023' ? 'edition = "2023";' : `syntax = "${this.#syntax}";`,
      `package ${this.#package};`,
      ...imports.map((name) => `import "google/protobuf/${name}.proto";`),
      ...times(messageCount, (number) => this.#declareMessage(number)),
      'enum E { option allow_alias = true; ZERO = 0; ONE = 1; ALIAS = 1; NEGATIVE = -1; }',
    ].join('\n');
  }

  message(hasOddity: boolean): GeneratedMessage {
    this.#oddity = hasOddity ? null : '';
    const json = this.#message('M0', 0);
    return { json, oddity: this.#oddity ?? '' };
  }

  #declareMessage(number: number): string {
    const random = this.#random;
    const fields: Field[] = [];
    const lines: string[] = [];
    const oneof: string[] = [];
    for (const [index, name] of fieldNames.filter(() => random.chance(0.35)).entries()) {
      const type = pick(
        random,
        pick(random, [scalars, scalars, wellKnown, ['E', 'NullValue', `M${random.below(messageCount)}`]]),
      );
      let label = pick<Field['label']>(random, ['single', 'single', 'required', 'repeated', 'oneof', 'map']);
      if (label === 'required' && (this.#syntax !== 'proto2' || /^M\d/.test(type))) label = 'single';
      const keyType = pick(random, [...integers, 'bool', 'string', 'string', 'string']);
      const jsonName = random.chance(0.1) ? `custom-${index}` : null;
      const camelCase = name.replaceAll(/_+(.?)/g, (_, letter: string) => letter.toUpperCase());
      const field = { keys: [name, jsonName ?? camelCase], type, label, keyType };
      const options = [...(jsonName === null ? [] : [`json_name = "${jsonName}"`]), ...this.#options(field)];
      const tag = pick(random, [1, 1, 100, 536_870_000]) + index;
      fields.push(field);
      const suffix = options.length === 0 ? '' : ` [${options.join(', ')}]`;
      (label === 'oneof' ? oneof : lines).push(`${this.#declaredType(field)} ${name} = ${tag}${suffix};`);
    }
    if (oneof.length > 0) lines.push(`oneof choice { ${oneof.join(' ')} }`);
    let extension = '';
    if (this.#syntax === 'proto2' && random.chance(0.5)) {
      lines.push('optional group SubGroup = 50 { optional int32 n = 1; } extensions 60 to 70;');
      extension = ` extend M${number} { repeated sint32 more_${number} = 60; }`;
      this.#messages.set('SubGroup', [{ keys: ['n'], type: 'int32', label: 'single', keyType: '' }]);
      fields.push({ keys: ['subgroup'], type: 'SubGroup', label: 'single', keyType: '' });
      fields.push({ keys: [`[${this.#package}.more_${number}]`], type: 'sint32', label: 'repeated', keyType: '' });
    }
    this.#messages.set(`M${number}`, fields);
    return `message M${number} { ${lines.join(' ')} }${extension}`;
  }

  #declaredType({ type, label, keyType }: Field): string {
    const name = wellKnown.includes(type) || type === 'NullValue' ? `google.protobuf.${type}` : type;
    if (label === 'map') return `map<${keyType}, ${name}>`;
    if (label === 'repeated' || label === 'required') return `${label} ${name}`;
    const isOptional = this.#syntax === 'proto2' || (this.#syntax === 'proto3' && this.#random.chance(0.3));
    return label === 'single' && isOptional ? `optional ${name}` : name;
  }

  #options({ type, label }: Field): string[] {
    if (this.#random.chance(0.6)) return [];
    const isEdition = this.#syntax === '2023';
    if (label === 'repeated' && [...integers, 'float', 'bool', 'E'].includes(type)) {
      return [isEdition ? 'features.repeated_field_encoding = EXPANDED' : `packed = ${this.#syntax === 'proto2'}`];
    }
    if (isEdition && label !== 'map' && /^M\d/.test(type)) return ['features.message_encoding = DELIMITED'];
    if (isEdition && label === 'single' && scalars.includes(type)) return ['features.field_presence = IMPLICIT'];
    return this.#syntax === 'proto2' && label === 'single' && integers.includes(type) ? ['default = 7'] : [];
  }

  /** Returns true at most once per message. */
  #isOddHere(chance: number): boolean {
    return this.#oddity === null && this.#random.chance(chance);
  }

  #message(name: string, depth: number, entries: string[] = []): string {
    const random = this.#random;
    let hasChoice = false;
    for (const field of this.#messages.get(name) ?? []) {
      if (field.label !== 'required' && (depth > 2 || random.chance(0.3))) continue;
      if (field.label === 'required' && this.#isOddHere(0.2)) {
        this.#oddity = 'missing required field';
        continue;
      }
      if (field.label === 'oneof' && hasChoice) {
        if (!this.#isOddHere(0.2)) continue;
        this.#oddity = 'two fields of a oneof';
      }
      hasChoice ||= field.label === 'oneof';
      entries.push(`"${pick(random, field.keys)}":${this.#field(field, depth)}`);
    }
    return `{${entries.join(',')}}`;
  }

  #field({ type, label, keyType }: Field, depth: number): string {
    if (label !== 'repeated' && label !== 'map') return this.#value(type, depth);
    if (this.#isOddHere(0.05)) return this.#odd(label, list('null 1 "x" true'));
    const count = this.#random.below(4);
    if (label === 'repeated') return `[${times(count, () => this.#value(type, depth)).join(',')}]`;
    const keys = new Set(times(count, () => this.#key(keyType)));
    return `{${[...keys].map((key) => `${key}:${this.#value(type, depth)}`).join(',')}}`;
  }

  #key(type: string): string {
    if (type === 'string') return pick(this.#random, usual['string'] ?? []);
    if (this.#isOddHere(0.05)) return this.#odd('key', quoted('x 1.5 True 18446744073709551616'));
    return `"${type === 'bool' ? this.#random.chance(0.5) : this.#integer(type)}"`;
  }

  #odd(type: string, values: readonly string[]): string {
    const value = pick(this.#random, values);
    this.#oddity = `${type} ${value}`;
    return value;
  }

  #value(declared: string, depth: number): string {
    const random = this.#random;
    const type = wrappers.includes(declared) ? declared.slice(0, -'Value'.length).toLowerCase() : declared;
    const family = integers.includes(type) ? 'integer' : type;
    if (this.#isOddHere(0.25)) return this.#odd(family, random.chance(0.7) ? (odd[family] ?? wrongTypes) : wrongTypes);
    if (family === 'integer') return pick(random, [`${this.#integer(type)}`, `"${this.#integer(type)}"`, '1.0', '2e1']);
    if ((type === 'float' || type === 'double') && random.chance(0.5)) return randomReal(random, type);
    if (type === 'Timestamp' && random.chance(0.5)) {
      return `"${new Date((random.below(3_652_000) - 719_162) * 86_400_000 + random.below(86_400_000)).toISOString()}"`;
    }
    if (type === 'Any') return this.#any(depth);
    if (type === 'Value' || type === 'Struct' || type === 'ListValue') return this.#dynamic(type, depth);
    return this.#messages.has(type) ? this.#message(type, depth + 1) : pick(random, usual[type] ?? []);
  }

  #integer(type: string): bigint {
    const random = this.#random;
    const bits = type.endsWith('64') ? 64 : 32;
    const any = Buffer.from(random.bytes(8)).readBigUInt64LE() >> BigInt(random.below(64));
    const value = pick(random, [0n, 1n, -1n, 2n ** BigInt(bits - 1), 2n ** BigInt(bits - 1) - 1n, 2n ** 53n + 1n, any, -any]);
    return /^[uf]/.test(type) ? BigInt.asUintN(bits, value) : BigInt.asIntN(bits, value);
  }

  #any(depth: number): string {
    const type = pick(this.#random, depth > 2 ? ['Duration'] : [...wellKnown, 'M1', 'M1', 'M2', 'M2', '']);
    if (type === '') return '{}';
    const url = `"@type":"type.googleapis.com/${wellKnown.includes(type) ? 'google.protobuf' : this.#package}.${type}"`;
    if (type === 'Empty' || !wellKnown.includes(type)) return this.#message(type, depth + 1, [url]);
    return `{${url},"value":${this.#value(type, depth + 1)}}`;
  }

  #dynamic(type: string, depth: number): string {
    const random = this.#random;
    const count = depth > 3 ? 0 : random.below(4);
    const inner = (): string => this.#dynamic('Value', depth + 1);
    if (type === 'ListValue') return `[${times(count, inner).join(',')}]`;
    if (type === 'Struct')
      return `{${[...new Set(times(count, () => this.#key('string')))].map((key) => `${key}:${inner()}`).join(',')}}`;
    if (random.chance(0.3)) return this.#dynamic(pick(random, ['Struct', 'ListValue']), depth);
    return pick(random, [...list('null true false 0 -0.0 1.50 "NaN"'), randomReal(random, 'double'), this.#key('string')]);
  }
}
