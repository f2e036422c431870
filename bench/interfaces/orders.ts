/** Generates the benchmark's input: orders as JSON lines of a chosen size, with a key each. Every run gets the same orders. */
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Prng } from '@jackdaw/base';
import { Digest } from './digest.ts';

export interface Shape {
  readonly recordBytes: number;
  readonly partitions: number;
  /** A factor for the amount of work. At 1, the input has 100 MB or 500,000 records, whichever is less. */
  readonly volume: number;
}

export interface Order {
  /** A decimal number, so that the gateway can read and write the key as JSON. */
  readonly key: string;
  readonly value: string;
}

export interface Input extends Shape {
  readonly count: number;
  /** A file with one value on each line. */
  readonly valuesFile: string;
  /** A file with a key, a tab and a value on each line. */
  readonly keyedFile: string;
  readonly schemaFile: string;
  readonly digests: Readonly<Record<Selection, Digest>>;
}

/** All values, all lines of the keyed file, the values with `searchedText`, and the values whose cost is above `searchedCost`. */
export type Selection = 'values' | 'keyed' | 'textMatches' | 'costMatches';

/** The size of an order with an empty note. */
export const minRecordBytes = 50;
/** The SKU of every thousandth order. Generated words have no digits, so nothing else contains this text. */
export const searchedText = 'qx77';
export const searchedCost = 990;

const fullVolumeBytes = 100_000_000;
const fullVolumeRecords = 500_000;
/** Notes are consecutive parts of one text. It is far longer than a batch, so that no codec sees a note twice. */
const maxTextChars = 16_000_000;
const charsPerWrite = 1_000_000;

const schema = {
  type: 'record',
  name: 'Order',
  fields: Object.entries({ id: 'long', sku: 'string', cost: 'double', note: 'string' }).map(([name, type]) => ({ name, type })),
};

export function recordCountOf({ recordBytes, volume }: Shape): number {
  return Math.ceil(Math.min(fullVolumeRecords, fullVolumeBytes / recordBytes) * volume);
}

export function* generateOrders(shape: Shape): Generator<Order, void> {
  const prng = new Prng(1);
  const count = recordCountOf(shape);
  const text = generateText(prng, Math.min(maxTextChars, count * shape.recordBytes));
  let position = 0;
  for (let id = 0; id < count; id++) {
    const isSearched = id % 1_000 === 0;
    const sku = isSearched ? searchedText : generateWord(prng, 2);
    // A cost is never whole, because Python would print it with ".0".
    const cents = (isSearched ? searchedCost : prng.below(1_000)) * 100 + prng.between(1, 99);
    const start = `{"id":${id},"sku":"${sku}","cost":${cents / 100},"note":"`;
    const noteChars = Math.max(0, shape.recordBytes - start.length - '"}'.length);
    if (position + noteChars > text.length) position = 0;
    yield { key: String(prng.below(100_000)), value: `${start}${text.slice(position, position + noteChars)}"}` };
    position += noteChars;
  }
}

/** Returns the orders in groups of about `groupBytes`. */
export function* groupOrders(shape: Shape, groupBytes: number): Generator<Order[], void> {
  let group: Order[] = [];
  for (const order of generateOrders(shape)) {
    if (group.push(order) * shape.recordBytes < groupBytes) continue;
    yield group;
    group = [];
  }
  if (group.length > 0) yield group;
}

export function writeInput(shape: Shape, directory: string): Input {
  const digests = { values: new Digest(), keyed: new Digest(), textMatches: new Digest(), costMatches: new Digest() };
  const [valuesFile, keyedFile] = [join(directory, 'values.ndjson'), join(directory, 'keyed.tsv')];
  const [values, keyed] = [new LineWriter(valuesFile), new LineWriter(keyedFile)];
  for (const { key, value } of generateOrders(shape)) {
    const keyedLine = `${key}\t${value}`;
    values.write(value);
    keyed.write(keyedLine);
    digests.values.add(value);
    digests.keyed.add(keyedLine);
    if (value.includes(searchedText)) digests.textMatches.add(value);
    if ((JSON.parse(value) as { cost: number }).cost > searchedCost) digests.costMatches.add(value);
  }
  values.close();
  keyed.close();
  const schemaFile = join(directory, 'order.avsc');
  writeFileSync(schemaFile, JSON.stringify(schema));
  return { ...shape, count: digests.values.count, valuesFile, keyedFile, schemaFile, digests };
}

function generateText(prng: Prng, minChars: number): string {
  const vocabulary = Array.from({ length: 4_000 }, () => generateWord(prng, prng.between(1, 5)));
  const words: string[] = [];
  for (let chars = 0; chars <= minChars;) {
    const word = vocabulary[prng.below(vocabulary.length)] ?? '';
    words.push(word);
    chars += word.length + 1;
  }
  return words.join(' ');
}

function generateWord(prng: Prng, syllables: number): string {
  const pick = (letters: string): string => letters.charAt(prng.below(letters.length));
  let word = '';
  for (let i = 0; i < syllables; i++) word += pick('bcdfghjklmnprstvwz') + pick('aeiou');
  return word;
}

class LineWriter {
  readonly #fd: number;
  #pending = '';

  constructor(file: string) {
    this.#fd = openSync(file, 'w');
  }

  write(line: string): void {
    this.#pending += `${line}\n`;
    if (this.#pending.length >= charsPerWrite) this.#flush();
  }

  close(): void {
    this.#flush();
    closeSync(this.#fd);
  }

  #flush(): void {
    writeFileSync(this.#fd, this.#pending);
    this.#pending = '';
  }
}
