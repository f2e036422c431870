/** Compares Avro conversion in both directions with the JSON encoding of Avro's library for Java. */
import { join } from 'node:path';
import { Prng } from '@jackdaw/base';
import { dataCodecOf } from '../../src/index.ts';
import { askJudge, avroVersion } from '../avro/beside-java/judge.ts';
import { AvroGenerator } from './avro-generator.ts';
import { sourceDirectory } from './python.ts';
import { comparable, corrupted, decoded, differOnlyInNumbers, encoded, recordHeader, schemaId, times } from './records.ts';
import { bothAccept, isRejection, onlyTheyReject, onlyWeReject, Tally, type KnownDifference } from './tally.ts';

const schemaCount = 1_000;
const valuesPerSchema = 20;

const known: readonly KnownDifference[] = [
  [
    'Java prints some floats with more digits, and Jackdaw prints the shortest decimal for the same float',
    ({ kind, ours, theirs }) =>
      kind !== 'encode' && differOnlyInNumbers(ours, theirs, (a, b) => Math.fround(a) === Math.fround(b)),
  ],
  [
    'Jackdaw prints one float with another digit, because a parser that rounds to a double first would change it',
    ({ kind, ours, theirs }) =>
      kind !== 'encode' &&
      differOnlyInNumbers(ours, theirs, (a, b) => Math.fround(a) === Math.fround(b === 7.038531e-26 ? 7.0385307e-26 : b)),
  ],
  [
    'Java rounds a decimal to a double first, which changes some longs and floats',
    bothAccept(/^long 9007199254740993\.0|^float (7\.038|1\.0000000596)/),
  ],
  [
    'Java takes a block count of -2^63 as the end of an array or map',
    ({ input, ours }) => isRejection(ours) && input.includes('ffffffffffffffffff01') && /truncated|values, the limit/.test(ours),
  ],
  ['Java ignores bytes after the value', onlyWeReject(/the end of the data/)],
  ['Java drops the excess bits of an overlong number', onlyWeReject(/has more than (32|64) bits/)],
  ['Java reads a boolean above 1 as false', onlyWeReject(/a boolean must be 0 or 1/)],
  ['Java replaces invalid UTF-8 with U+FFFD', onlyWeReject(/not valid UTF-8/)],
  [
    'Java writes "?" for an unpaired surrogate, and in bytes for a character above U+00FF',
    onlyWeReject(/^string .*\\ud|^(bytes|fixed) .*€/),
  ],
  ['Java also reads "INF" as infinity', onlyWeReject(/^(float|double) "INF"$/)],
  ['Java writes infinity for a number that is out of range', onlyWeReject(/^(float|double) -?1e(39|400)$/)],
  ['Java rounds a fraction that is close to an integer', onlyWeReject(/^(int|long) 1\.0+1$/)],
  [
    'Java ignores unknown fields, and further branches of a union value',
    onlyWeReject(/^unknown field|^union \{"int":1,"long":1\}/),
  ],
  ['Java accepts {"null": null} for a union; the specification requires null', onlyWeReject(/^union \{"null":null\}/)],
  ['Java writes NaN and the infinities as strings, but does not read them', onlyTheyReject(/^(float|double) "(NaN|-?Infinity)"/)],
];

export function compareAvro(seed: number): Tally {
  const random = new Prng(seed);
  const tally = new Tally(`Java's Avro ${avroVersion}`, known);
  const values = times(schemaCount, () => new AvroGenerator(random)).flatMap((generator) => {
    const codec = dataCodecOf({ id: schemaId, type: 'AVRO', text: generator.text, references: [], usesAvroJsonEncoding: true });
    return times(valuesPerSchema, (number) => {
      const { json, oddity } = generator.value(number % 2 === 1);
      return { codec, schema: generator.text, json, oddity, hex: encoded(codec, recordHeader, json) };
    });
  });

  // Maps have no order, so Java reads both encodings, and the values and their sizes are compared.
  const written = withJava(values, ({ json }) => `json ${json}`).map((one) => ({ ...one, javaHex: one.java }));
  const read = withJava(written, ({ javaHex }) => `hex ${javaHex}`).map((one) => ({ ...one, javaJson: one.java }));
  const summary = (hex: string, json: string): string =>
    isRejection(hex) ? hex : `${hex.length / 2} bytes: ${comparable(json)}`;
  for (const { schema, json, oddity, hex, java, javaHex, javaJson } of withJava(read, (one) => `hex ${one.hex}`)) {
    tally.add({ kind: 'encode', schema, input: json, oddity, ours: summary(hex, java), theirs: summary(javaHex, javaJson) });
  }

  const records = written.flatMap(({ codec, schema, hex, javaHex }) => {
    const input = isRejection(javaHex) ? hex : javaHex;
    if (isRejection(input)) return [];
    return [
      { kind: 'decode', codec, schema, input },
      { kind: 'decode corrupt', codec, schema, input: corrupted(input, random) },
    ];
  });
  for (const { kind, codec, schema, input, java } of withJava(records, (one) => `hex ${one.input}`)) {
    tally.add({ kind, schema, input, ours: comparable(decoded(codec, recordHeader, input)), theirs: comparable(java) });
  }
  return tally;
}

/** Adds Java's result to each case. */
function withJava<T extends { readonly schema: string }>(
  cases: readonly T[],
  lineOf: (one: T) => string,
): (T & { java: string })[] {
  const lines: string[] = [];
  const positions = cases.map((one, at) => {
    if (one.schema !== cases[at - 1]?.schema) lines.push(`schema ${one.schema}`);
    return lines.push(lineOf(one).replaceAll(/[\r\n]/g, ' ')) - 1;
  });
  const results = askJudge(lines, join(sourceDirectory, 'AvroReference.java'));
  const failed = lines.findIndex((line, at) => line.startsWith('schema ') && results[at] !== '');
  if (failed >= 0) throw new Error(`Java rejects the ${lines[failed]}: ${results[failed]}`);
  return cases.map((one, at) => ({ ...one, java: results[positions[at] as number] as string }));
}
