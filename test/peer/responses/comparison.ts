/**
 * Sends the same requests to both clusters concurrently, in every version that both support, and collects the differences.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { apiDefinitions, apiVersionsRequest, type apiVersionsResponse, type Body } from '@jackdaw/protocol';
import { differences, normalize, type FieldDifference } from './compare.ts';
import type { Question } from './question.ts';
import type { Side } from './side.ts';

/** A difference, with all API versions in which it occurs. */
export interface Found extends FieldDifference {
  readonly api: string;
  readonly label: string;
  readonly versions: number[];
  /** The client identity that sent the request, in runs with ACLs. */
  readonly identity?: string;
}

/** How long to retry a request while background work completes or metadata propagates. */
const settleTimeoutMs = 3_000;
/** API keys from this value upward are Jackdaw-specific. */
const firstCustomKey = 20_000;

type Range = readonly [first: number, last: number];

export class Comparison {
  answers = 0;
  readonly #sides: readonly [kafka: Side, jackdaw: Side];
  readonly #found = new Map<string, Found>();
  readonly #asked = new Set<number>();
  readonly #isEveryVersion: boolean;

  /** If `isEveryVersion` is false, each request is sent only in the newest common version. */
  constructor(kafka: Side, jackdaw: Side, isEveryVersion = true) {
    this.#isEveryVersion = isEveryVersion;
    this.#sides = [kafka, jackdaw];
  }

  get found(): readonly Found[] {
    return [...this.#found.values()];
  }

  async ask(questions: readonly Question[]): Promise<void> {
    const [theirs, ours] = await this.#ranges();
    for (const question of questions) {
      const key = question.request.key ?? -1;
      const [kafka, jackdaw] = [theirs.get(key), ours.get(key)];
      if (kafka === undefined || jackdaw === undefined) throw new Error(`${question.request.name} is not served by both`);
      // Jackdaw supports a few versions that Kafka has dropped, and Kafka advertises some Produce versions that it rejects.
      const first = Math.max(kafka[0], jackdaw[0], apiDefinitions.get(key)?.minVersion ?? 0, question.versions[0]);
      const last = Math.min(kafka[1], jackdaw[1], question.versions[1]);
      if (!this.#isEveryVersion) {
        await this.#askBoth(question, last);
        this.#asked.add(key);
        continue;
      }
      for (let version = first; version <= last; version++) await this.#askBoth(question, version);
      if (this.#asked.has(key)) continue;
      this.#asked.add(key);
      await this.#askBoth({ ...question, label: 'a version to come' }, Math.max(kafka[1], jackdaw[1]) + 1);
    }
  }

  /** Returns the Kafka APIs that Jackdaw advertises but that no request has covered. */
  async unasked(): Promise<string[]> {
    const [, ours] = await this.#ranges();
    const ofKafka = [...ours.keys()].filter((key) => key < firstCustomKey);
    return ofKafka.filter((key) => !this.#asked.has(key)).map((key) => apiDefinitions.get(key)?.name ?? String(key));
  }

  async #ranges(): Promise<readonly [ReadonlyMap<number, Range>, ReadonlyMap<number, Range>]> {
    const [kafka, jackdaw] = this.#sides;
    return [await advertised(kafka), await advertised(jackdaw)];
  }

  async #askBoth(question: Question, version: number): Promise<void> {
    const { request, label } = question;
    const answers = this.#sides.map(async (side) => normalize(side, await settledResponse(side, question, version)));
    const [theirs, ours] = await Promise.all(answers);
    this.answers++;
    const api = request.name.replace(/Request$/, '');
    for (const difference of differences(theirs, ours)) {
      if (question.without.includes(difference.path.split('.').at(-1) ?? '')) continue;
      const key = JSON.stringify([api, label, difference]);
      const known = this.#found.get(key);
      if (known === undefined) this.#found.set(key, { api, label, ...difference, versions: [version] });
      else known.versions.push(version);
    }
  }
}

async function settledResponse(side: Side, { request, body, to, until }: Question, version: number): Promise<unknown> {
  const deadline = performance.now() + settleTimeoutMs;
  for (;;) {
    const response = await side.request(to(side), { request, version, body: body(side) });
    if (typeof response === 'string' || until(response) || performance.now() > deadline) return response;
    await sleep(100);
  }
}

async function advertised(side: Side): Promise<ReadonlyMap<number, Range>> {
  const response = await side.request(1, { request: apiVersionsRequest, version: 0, body: {} });
  const { apiKeys } = response as Body<typeof apiVersionsResponse>;
  return new Map(apiKeys.map(({ apiKey, minVersion, maxVersion }) => [apiKey, [minVersion, maxVersion]]));
}
