/** Runs ShapedLoad.java: a steady load from Kafka's Java producers and consumers. */
import { totalmem } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { runTool } from './java-tool.ts';

const source = fileURLToPath(new URL('../../../bench/tools/ShapedLoad.java', import.meta.url));

/** The client's young generation is so large that its own pauses rarely fall into a measurement. */
const heapMib = Math.floor(Math.min(8 * 1024, Math.min(totalmem(), process.constrainedMemory() || Infinity) / 3 / 2 ** 20));
const heapFlags = [`-Xms${heapMib}M`, `-Xmx${heapMib}M`, `-Xmn${Math.floor((heapMib * 7) / 8)}M`, '-XX:SurvivorRatio=30'];

export const defaultShape = {
  topics: 1,
  /** How many of the topics receive records. */
  writtenTopics: Infinity,
  partitions: 12,
  producers: 1,
  /** Records per second, from all producers together. */
  rate: 1_000,
  recordBytes: 1_024,
  /** The number of distinct keys. With 0, records have none. */
  keys: 1_000_000,
  /** The consumer groups of each topic. */
  groups: 1,
  members: 1,
  /** Whether each group subscribes to all topics. */
  isWide: false,
  /** `sync` and `async` commit after every poll that returned records. */
  commit: 'auto' as 'auto' | 'sync' | 'async',
  /** If positive, each producer commits a transaction at this interval. */
  transactionMs: 0,
  /** If positive, the first group starts from the beginning of the topic this long after the warm-up. */
  backlogSeconds: 0,
  warmupSeconds: 4,
  seconds: 10,
  topicConfigs: {} as Readonly<Record<string, string>>,
  producerConfigs: {} as Readonly<Record<string, string>>,
};

export type Shape = Partial<typeof defaultShape>;

/** A figure is null if it does not apply to the shape or to the broker. */
export type Figures = Readonly<Record<string, number | null>>;

export interface RunningLoad {
  /** Resolves after the shape's warm-up. */
  readonly began: Promise<unknown>;
  /** Resolves once all records are acknowledged. */
  readonly ended: Promise<unknown>;
  readonly figures: Promise<Figures>;
}

/** The topics must exist. */
export function startLoad(cluster: BenchCluster, topics: readonly string[], shape: Shape): RunningLoad {
  const { topicConfigs: _, producerConfigs, ...load } = { ...defaultShape, ...shape };
  const options = {
    ...load,
    writtenTopics: Math.min(topics.length, load.writtenTopics),
    ...Object.fromEntries(Object.entries(producerConfigs).map(([key, value]) => [`producer.${key}`, value])),
  };
  const onLine = new Map<string, () => void>();
  const output = runTool({
    className: source,
    args: [cluster.bootstrap, topics.join(), ...Object.entries(options).map((option) => option.join('='))],
    // The client's optimizing compiler would compete with the broker for the whole of a short run.
    jvmFlags: ['-XX:TieredStopAtLevel=1', ...heapFlags],
    timeoutMs: 600_000 + options.seconds * 1_000,
    onLine: (line) => onLine.get(line)?.(),
  });
  const figures = output.then((text) => JSON.parse(text.split('\n').at(-1) ?? '') as Figures);
  // A failure is reported through `figures` alone.
  const whenPrinted = (line: string): Promise<unknown> =>
    Promise.race([new Promise<void>((resolve) => onLine.set(line, resolve)), figures.catch(() => {})]);
  return { began: whenPrinted('measuring'), ended: whenPrinted('measured'), figures };
}
