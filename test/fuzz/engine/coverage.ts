/**
 * Tracks which branches one execution took and how often. It reads the counters of the probes that `instrument.ts` inserts into
 * the packages' modules at load time. Tests and dependencies are not instrumented.
 *
 * Hit counts are bucketed: one, two, three, and then by powers of two. Checking an execution for new coverage takes
 * microseconds. V8's block coverage took about ten milliseconds, which was too slow to check after every execution.
 */
import { registerHooks } from 'node:module';
import { instrument, marksName } from './instrument.ts';

/** More than the number of probes in all packages. Probes beyond this limit are not counted. */
const maxProbes = 65_536;

/** Maps a hit count to the bit of its bucket. */
const classes = Uint8Array.from({ length: 256 }, (_, count) => {
  if (count < 4) return count === 0 ? 0 : 1 << (count - 1);
  return 1 << Math.min(7, 1 + Math.floor(Math.log2(count)));
});

const packageModule = /\/packages\/[a-z]+\/dist\/src\/[\w./-]+\.js$/;
const marks = new Uint8Array(maxProbes);
let probeCount = 0;

/** Enables instrumentation of the packages' modules. Must be called once per thread, before any of them is loaded. */
export function startProbing(): void {
  Object.assign(globalThis, { [marksName]: marks });
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (!packageModule.test(url)) return loaded;
      const { code, probes } = instrument((loaded.source as Buffer).toString(), probeCount);
      probeCount += probes;
      return { ...loaded, source: code };
    },
  });
}

/** The new coverage from an execution: none, a new hit count for a known branch, or a new branch. */
export type Novelty = 'none' | 'count' | 'branch';

export class Coverage {
  /** For each probe, a bitmask of the hit-count buckets seen so far. */
  readonly #known = new Uint8Array(maxProbes);
  readonly #words = new Int32Array(marks.buffer);
  #branches = 0;

  /** The number of branches taken by any execution so far. */
  get branches(): number {
    return this.#branches;
  }

  /** Resets the hit counts before an execution. */
  begin(): void {
    marks.fill(0, 0, this.#probes());
  }

  /** Merges the last execution's hit counts into the known coverage, and returns what was new. */
  end(): Novelty {
    let novelty: Novelty = 'none';
    const words = this.#words;
    const length = (this.#probes() + 3) >> 2;
    for (let word = 0; word < length; word++) {
      if (words[word] === 0) continue;
      for (let at = word * 4; at < word * 4 + 4; at++) {
        const known = this.#known[at] as number;
        const seen = known | (classes[marks[at] as number] as number);
        if (seen === known) continue;
        this.#known[at] = seen;
        if (known === 0) this.#branches++;
        if (known === 0 || novelty === 'branch') novelty = 'branch';
        else novelty = 'count';
      }
    }
    return novelty;
  }

  #probes(): number {
    return Math.min(maxProbes, probeCount);
  }
}
