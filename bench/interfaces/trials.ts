/** The two kinds of work that most rows consist of: a pipeline that prints a topic, and one that fills a topic. */
import { kcatConsume, kcatProduce, kcatProduceKeyed, tabSeparated } from './commands.ts';
import { Digest, expectCount } from './digest.ts';
import { searchedText, type Selection } from './orders.ts';
import type { Contender, Stage, Trial } from './row.ts';
import { runShell } from './shell.ts';
import type { SingleBroker } from './single-broker.ts';
import { withServerUsage } from './usage.ts';

type Pipeline = (stage: Stage, topic: string) => string;

export interface Printed {
  /** The records that the pipeline must print, one on each line. Defaults to all values. */
  readonly selection?: Selection;
  /** Extracts a record's value from a line. By default, the line is the value. */
  readonly valueIn?: (line: string) => string;
}

/** Measures a pipeline that prints the records of the broker's source topic. */
export function printing(pipeline: Pipeline, printed: Printed = {}): Contender {
  return async (stage) => printTrial(stage, pipeline(stage, await stage.broker.sourceTopic(stage.input)), printed);
}

export function printTrial({ broker, input }: Stage, pipeline: string, printed: Printed = {}): Trial {
  const { selection = 'values', valueIn = (line: string): string => line } = printed;
  const expected = input.digests[selection];
  return (shouldDigest) =>
    withServerUsage(broker.cluster.pids, async () => {
      if (shouldDigest) {
        const digest = new Digest();
        const usage = await runShell(pipeline, (line) => digest.add(valueIn(line)));
        digest.expectEqual(expected, 'the output');
        return usage;
      }
      let lineCount = NaN;
      const usage = await runShell(`${pipeline} | wc -l`, (line) => (lineCount = Number(line)));
      expectCount(lineCount, expected.count, 'the output');
      return usage;
    });
}

export interface Written {
  /** The codec that the stored batches must have. */
  readonly codec?: string;
  /** The process ids of further servers that the pipeline uses. */
  readonly otherPids?: readonly number[];
}

/** Measures a pipeline that writes the input to a new topic. */
export function writing(pipeline: Pipeline, selection: 'values' | 'keyed', { codec, otherPids = [] }: Written = {}): Contender {
  return (stage) => async (shouldDigest) => {
    const { broker, input } = stage;
    await using topic = await broker.createTopic(input);
    const command = pipeline(stage, topic.name);
    const usage = await withServerUsage([...broker.cluster.pids, ...otherPids], () => runShell(command));
    await broker.expectRecordCount(topic.name, input);
    if (codec !== undefined) await broker.expectCodec(topic.name, input, codec);
    if (shouldDigest) await broker.expectRecords(topic.name, input, selection);
    return usage;
  };
}

// The peers that several rows share.
export const kcatReads: Contender = printing(kcatConsume);
export const kcatWrites: Contender = writing(kcatProduceKeyed, 'keyed');
export const kcatSearches: Contender = printing((stage, topic) => `${kcatConsume(stage, topic)} | grep -F ${searchedText}`, {
  selection: 'textMatches',
});

/** Measures two kcats that copy the stage's source topic to the target broker, which may be the stage's own. */
export async function kcatCopy(stage: Stage, target: SingleBroker): Promise<Trial> {
  const read = `${kcatConsume(stage, await stage.broker.sourceTopic(stage.input))} ${tabSeparated}`;
  const copy: Pipeline = (targetStage, topic) => `${read} | ${kcatProduce(targetStage, topic)} ${tabSeparated}`;
  const otherPids = target === stage.broker ? [] : stage.broker.cluster.pids;
  return writing(copy, 'keyed', { otherPids })({ ...stage, broker: target });
}
