/**
 * Generates the keys and values of kafka-producer-perf-test.
 */
import { resolve } from 'node:path';
import { errorMessageOf, expectDefined, Prng } from '@jackdaw/base';
import { int32Max } from '@jackdaw/protocol';
import { readFileSync } from 'node:fs';
import { UsageError } from '../../failure.ts';
import { validText } from '../../input/valid-text.ts';
import { parseInteger } from '../../input/quantities.ts';
import type { Output } from '../../output/output.ts';
import { expectOneAction } from '../option-rules.ts';
import type { ScriptArgs, ScriptOptions } from '../script-args.ts';
import { positiveInteger } from './perf-options.ts';

export const recordOptions: ScriptOptions = {
  'record-size': { takes: 'value', describe: 'Send values of this many random letters' },
  'payload-file': { takes: 'value', describe: 'Send random lines of this file' },
  'payload-delimiter': { takes: 'value', describe: 'The regular expression that separates those lines' },
  'payload-monotonic': { takes: 'nothing', describe: 'Send the numbers from 0' },
  'key-distribution': { takes: 'value', describe: 'none, range or random' },
  'record-key-range': { takes: 'value', describe: 'The number of different keys' },
  'random-seed': { takes: 'value', describe: 'The seed of random keys and values; default 0' },
};

export type RecordGenerator = (index: number) => { readonly key: string | null; readonly value: Uint8Array };

export function recordGenerator(args: ScriptArgs, out: Output): RecordGenerator {
  const random = new Prng(args.integer('random-seed') ?? 0);
  const [keyAt, valueAt] = [keyGenerator(args, random), valueGenerator(args, random, out)];
  return (index) => ({ key: keyAt(index), value: valueAt(index) });
}

function keyGenerator(args: ScriptArgs, random: Prng): (index: number) => string | null {
  const distribution = args.value('key-distribution') ?? 'none';
  if (distribution === 'none' && !args.has('record-key-range')) return () => null;
  if (distribution !== 'range' && distribution !== 'random')
    throw new UsageError(
      `--key-distribution: "${distribution}" generates no keys`,
      'use range or random, with --record-key-range',
    );
  const range = positiveInteger(args, 'record-key-range');
  return (index) => String(distribution === 'range' ? index % range : random.below(range));
}

function valueGenerator(args: ScriptArgs, random: Prng, out: Output): (index: number) => Uint8Array {
  const option = expectOneAction(args, ['record-size', 'payload-file', 'payload-monotonic']);
  if (option === 'payload-monotonic') return (index) => Buffer.from(String(index));
  if (option === 'record-size') {
    const sizeBytes = parseInteger(args.required(option), '--record-size', { min: 1, max: int32Max });
    return () => randomLetters(sizeBytes, random);
  }
  const file = resolve(args.required(option));
  out.line(`Reading payloads from: ${file}`);
  const lines = validText(readFileSync(file), file).split(delimiterOf(args));
  if (lines.at(-1) === '') lines.pop();
  if (lines.length === 0) throw new UsageError(`--payload-file: ${file} is empty`);
  out.line(`Number of records read: ${lines.length}`);
  const payloads = lines.map((line) => Buffer.from(line));
  return () => expectDefined(payloads[random.below(payloads.length)], 'the index is below the length');
}

function delimiterOf(args: ScriptArgs): RegExp {
  try {
    // `split` would return the text of a capturing group as a payload.
    return new RegExp((args.value('payload-delimiter') ?? '\n').replaceAll(/(?<!\\)\((?!\?)/g, '(?:'));
  } catch (error) {
    throw new UsageError(`--payload-delimiter: ${errorMessageOf(error)}`, 'escape special characters with \\');
  }
}

/** Every value is new, as in Kafka's tool, so that compression gains as little. Each random number yields four letters. */
function randomLetters(count: number, random: Prng): Uint8Array {
  const letters = Buffer.allocUnsafe(count);
  for (let i = 0, bits = 0; i < count; i++) {
    bits = i % 4 === 0 ? random.uint32() : bits >>> 8;
    letters[i] = 0x41 + ((bits & 0xff) % 26);
  }
  return letters;
}
