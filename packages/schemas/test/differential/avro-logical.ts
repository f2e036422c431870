/**
 * Compares the plain JSON of Avro's logical types with Java's library and with fastavro. The reference writes the text that
 * Jackdaw has printed for a stored value, Jackdaw writes the text that the reference has printed, and both must give the stored
 * bytes.
 */
import { join } from 'node:path';
import { Prng } from '@jackdaw/base';
import { dataCodecOf, exactJsonText } from '../../src/index.ts';
import { askJudge, avroVersion } from '../avro/beside-java/judge.ts';
import { logicalTypes } from '../data/avro-logical-values.ts';
import { fastavroVersion, runPython, sourceDirectory } from './python.ts';
import { encoded, recordHeader, schemaId, times } from './records.ts';
import { isRejection, onlyTheyReject, Tally, type KnownDifference } from './tally.ts';

const valuesPerType = 500;

const knownInFastavro: readonly KnownDifference[] = [
  ['fastavro lacks nanoseconds, durations, big decimals and fixed UUIDs', onlyTheyReject(/does not support the logical type/)],
  ["Python's years are 1 to 9999", onlyTheyReject(/^! (OverflowError|ValueError: (year|ordinal))/)],
];

export function compareAvroLogicalTypes(seed: number): Tally {
  const tally = new Tally(`logical types in Java's Avro ${avroVersion}`, []);
  return compare(seed, tally, (lines) => askJudge(lines, join(sourceDirectory, 'AvroLogicalReference.java')));
}

export function compareFastavro(seed: number): Tally {
  const tally = new Tally(`logical types in fastavro ${fastavroVersion}`, knownInFastavro);
  return compare(seed, tally, (lines) => runPython('avro_logical_reference.py', lines) as string[]);
}

function compare(seed: number, tally: Tally, ask: (lines: readonly string[]) => readonly string[]): Tally {
  const random = new Prng(seed);
  const cases = logicalTypes.flatMap((type) => {
    const schema = JSON.stringify({ type: 'record', name: 'R', fields: [{ name: 'f', type: ['null', type.schema] }] });
    const stored = { id: schemaId, type: 'AVRO', text: schema, references: [] } as const;
    const [codec, writer] = [dataCodecOf(stored), dataCodecOf({ ...stored, usesAvroJsonEncoding: true })];
    return times(valuesPerType, () => {
      const record = writer.encode({ f: { [type.schema.name ?? type.schema.type]: type.value(random) } });
      const json = exactJsonText((codec.decode(record) as { readonly f: unknown }).f);
      return { kind: type.schema.logicalType, schema, codec, json, hex: record.toHex().slice(recordHeader.length) };
    });
  });
  // The references exchange texts without quotes, and a duration as "1,2,3".
  const results = ask(cases.map(({ schema, hex, json }) => `${schema} ${hex} ${json.replaceAll(/"\w+":|["{}]/g, '')}`));
  for (const [index, { kind, schema, codec, json, hex }] of cases.entries()) {
    const result = results[index] ?? '';
    const [text = '', theirHex] = result.split(' ');
    const theirJson = json.startsWith('"')
      ? `"${text}"`
      : text.replace(/^(\d+),(\d+),(\d+)$/, '{"months":$1,"days":$2,"milliseconds":$3}');
    const theirs = isRejection(result) ? result : `${theirHex} ${encoded(codec, recordHeader, `{"f":${theirJson}}`)}`;
    tally.add({ kind, schema, input: `${json}, which the reference prints as ${text}`, ours: `${hex} ${hex}`, theirs });
  }
  return tally;
}
