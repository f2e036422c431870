/** Compares Protobuf conversion in both directions with the JSON mapping of Google's library for Python. */
import { Prng } from '@jackdaw/base';
import { dataCodecOf } from '../../src/index.ts';
import { ProtobufGenerator } from './protobuf-generator.ts';
import { protobufVersion, runPython } from './python.ts';
import { comparable, corrupted, decoded, differOnlyInNumbers, encoded, pick, recordHeader, schemaId, times } from './records.ts';
import { bothAccept, isRejection, onlyTheyReject, onlyWeReject, Tally, type KnownDifference } from './tally.ts';

const schemaCount = 250;
const messagesPerSchema = 30;
/** The record header and the index of the file's first message. */
const header = `${recordHeader}00`;

const known: readonly KnownDifference[] = [
  [
    'Python prints the same float differently: it rounds a tie to an even digit, and gives a subnormal at least six digits',
    ({ kind, ours, theirs }) => kind !== 'encode' && differOnlyInNumbers(ours, theirs, isSameFloat),
  ],
  [
    'Python prints null for a NullValue other than 0, and Jackdaw prints its number',
    ({ kind, schema, ours, theirs }) =>
      kind === 'decode corrupt' &&
      schema.includes('NullValue') &&
      differOnlyInNumbers(ours, theirs, (a, b) => Number.isInteger(a) && Number.isNaN(b)),
  ],
  [
    'Python rounds a decimal to a double first, which changes some integers and floats',
    bothAccept(/^integer "?9007199254740993\.0|^float 1\.0000000596/),
  ],
  ['Python rounds a fraction to an integer or an enum value', onlyWeReject(/^integer 1\.0+1$|^E 1\.5$/)],
  [
    'Python rounds an integer in a Value, and a Duration with more than nine decimals',
    onlyWeReject(/^Value 9007199254740993$|^Duration "1\.0{9}1s"$/),
  ],
  ['Python writes infinity for some numbers that are out of range', onlyWeReject(/^(float "1e39"|double "1e400"|Value 1e400)$/)],
  ['Python skips characters that are not base64', onlyWeReject(/^bytes "(%|YW=I|é)"$/)],
  [
    'Python accepts spellings that the mapping does not: "inf", "1_0", "+1s" and months with one digit',
    onlyWeReject(/^(float|double) "inf"$|^integer "1_0"$|^Duration "\+1s"$|^Timestamp "2020-1-1T/),
  ],
  [
    'Python takes true as a number, and "" or [] as a message',
    onlyWeReject(/^(E|NullValue|float|double) true$|^(M\d|SubGroup|Empty) (""|\[\])$/),
  ],
  ['Python ignores further keys in an Any that holds a well-known type', onlyWeReject(/^Any .*"x":1\}$/)],
  [
    'Python does not count a null Value as a member of its oneof',
    ({ input, oddity, ours }) => oddity === 'two fields of a oneof' && input.includes(':null') && isRejection(ours),
  ],
  [
    'Python overlooks a missing required field in some map values',
    ({ schema, ours }) => /map<\w+, M\d>/.test(schema) && ours.endsWith('the required field is missing'),
  ],
  [
    'Python keeps a map entry whose value a closed enum does not declare, with the default value; the entry is an unknown field',
    ({ kind, schema, ours, theirs }) => {
      const withoutZeros = (json: string): string => json.replaceAll(/"(?:[^"\\]|\\.)*":"ZERO"|,/g, '');
      return kind === 'decode corrupt' && /proto2.*, E>/s.test(schema) && withoutZeros(ours) === withoutZeros(theirs);
    },
  ],
  ['Python skips a declared field that has the wrong wire type', onlyWeReject(/wire type \d does not match/)],
  ['Python accepts a tag with more than 32 bits', onlyWeReject(/invalid tag encoding/)],
  ['Python rejects the shortest decimal of the largest float, which it prints itself', onlyTheyReject(/^float 3\.4028235e38$/)],
  [
    'Python rejects null for a list or map of NullValue, and for its items, which it prints itself',
    (one) =>
      /(repeated|,) google\.protobuf\.NullValue/.test(one.schema) &&
      onlyTheyReject(/null is not allowed to be used|not 'NoneType'|not allowed to repeated field/)(one),
  ],
  [
    'Python raises AttributeError on null for a list of Value, which the mapping reads as an empty list',
    onlyTheyReject(/'RepeatedCompositeFieldContainer' object has no attribute 'null_value'/),
  ],
];

/** True if two decimals are the same float, and Jackdaw's is not the longer one. */
function isSameFloat(ours: number, theirs: number): boolean {
  return (
    Math.fround(ours) === Math.fround(theirs) &&
    ours.toExponential().length <= theirs.toExponential().length &&
    theirs.toExponential().length < 16
  );
}

type Task = readonly [schema: number, form: 'json' | 'hex', input: string];
type Conversion = readonly [hex: string, json: string];

export function compareProtobuf(seed: number): Tally {
  const random = new Prng(seed);
  const tally = new Tally(`Python's protobuf ${protobufVersion}`, known);
  const generators = times(schemaCount, (index) => new ProtobufGenerator(random, index));
  const schemas = generators.map(({ text }) => text);
  const convert = <T extends { readonly task: Task }>(cases: readonly T[]): (T & { readonly python: Conversion })[] => {
    const results = runPython('protobuf_reference.py', { schemas, tasks: cases.map(({ task }) => task) }) as Conversion[];
    return cases.map((one, at) => ({ ...one, python: results[at] as Conversion }));
  };
  const messages = convert(
    generators.flatMap((generator, index) => {
      const codec = dataCodecOf({ id: schemaId, type: 'PROTOBUF', text: generator.text, references: [] });
      return times(messagesPerSchema, (number) => {
        const { json, oddity } = generator.message(number % 2 === 1);
        const task: Task = [index, 'json', json];
        return { task, index, codec, schema: generator.text, json, oddity, hex: encoded(codec, header, json) };
      });
    }),
  );

  // Maps have no order, so Python reads our bytes, and the messages and their sizes are compared.
  const summary = ([hex, json]: Conversion): string => (isRejection(hex) ? hex : `${hex.length / 2} bytes: ${comparable(json)}`);
  const reread = convert(messages.map((one) => ({ ...one, expected: one.python, task: [one.index, 'hex', one.hex] as const })));
  for (const { schema, json, oddity, hex, python, expected } of reread) {
    const ours = isRejection(hex) ? hex : summary([hex, python[1]]);
    tally.add({ kind: 'encode', schema, input: json, oddity, ours, theirs: summary(expected) });
  }

  const valid = messages.filter(({ python, oddity }) => oddity === '' && !isRejection(python[0]));
  const records = valid.flatMap(({ index, codec, schema, python: [hex] }) => {
    const other = pick(
      random,
      valid.filter((one) => one.index === index),
    ).python[0];
    const inputs = { decode: hex, 'decode merged': hex + other, 'decode corrupt': corrupted(hex, random) };
    return Object.entries(inputs).map(([kind, input]) => ({ kind, codec, schema, input, task: [index, 'hex', input] as const }));
  });
  for (const { kind, codec, schema, input, python } of convert(records)) {
    tally.add({ kind, schema, input, ours: comparable(decoded(codec, header, input)), theirs: comparable(python[1]) });
  }
  return tally;
}
