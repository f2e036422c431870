/**
 * The fuzzer's corpus: the inputs that reached new code and are therefore worth mutating further.
 *
 * A corpus is stored in `corpus/<target>.txt`, with one base64 line per input, smallest first.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Prng } from '@jackdaw/base';

export const corpusDirectory = fileURLToPath(new URL('../../../../test/fuzz/corpus/', import.meta.url));

/** The maximum number of inputs in memory. Beyond that, new inputs replace random old ones. */
const maxInputs = 4_096;
/** The size limit of a stored corpus, which keeps all of them together below two megabytes. */
export const maxStoredBytes = 36 * 1024;
const maxStoredInputBytes = 3 * 1024;

export class Corpus {
  readonly #accepted: Uint8Array[] = [];
  readonly #rejected: Uint8Array[] = [];

  get size(): number {
    return this.#accepted.length + this.#rejected.length;
  }

  get inputs(): readonly Uint8Array[] {
    return [...this.#accepted, ...this.#rejected];
  }

  add(input: Uint8Array, { isAccepted, prng }: { isAccepted: boolean; prng: Prng }): void {
    const inputs = isAccepted ? this.#accepted : this.#rejected;
    if (inputs.length < maxInputs / 2) inputs.push(input);
    else inputs[prng.below(inputs.length)] = input;
  }

  /**
   * Picks an input to mutate. It favours accepted inputs, because rejected ones reach little code. Half of the time it picks
   * one of the newest, which are the least explored.
   */
  pick(prng: Prng): Uint8Array {
    const [first, second] = prng.chance(0.75) ? [this.#accepted, this.#rejected] : [this.#rejected, this.#accepted];
    const inputs = first.length > 0 ? first : second;
    const { length } = inputs;
    const newest = Math.min(length, 32);
    const index = prng.chance(0.5) ? length - 1 - prng.below(newest) : prng.below(length);
    return inputs[index] ?? new Uint8Array(0);
  }
}

export function loadCorpus(name: string): Uint8Array[] {
  const path = join(corpusDirectory, `${name}.txt`);
  if (!existsSync(path)) return [];
  const lines = readFileSync(path, 'utf8').split('\n');
  return lines.filter((line) => line !== '').map((line) => Buffer.from(line, 'base64'));
}

/** Stores as many inputs as fit in the size limit, and returns their number. `inputs` must be ordered by importance. */
export function saveCorpus(name: string, inputs: readonly Uint8Array[]): number {
  const lines: string[] = [];
  let bytes = 0;
  for (const input of inputs) {
    const line = Buffer.from(input).toString('base64');
    if (line === '' || input.length > maxStoredInputBytes || bytes + line.length + 1 > maxStoredBytes) continue;
    bytes += line.length + 1;
    lines.push(line);
  }
  lines.sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
  writeFileSync(join(corpusDirectory, `${name}.txt`), `${lines.join('\n')}\n`);
  return lines.length;
}
