/** The `jackdaw` command beside kcat, with and without TLS, and the broker's cost of compressed batches beside Kafka's. */
import { kafka } from '../../cluster/kafka.ts';
import { BenchError } from '../../run/bench-error.ts';
import { cli, consume, kcatConsume, kcatProduce, kcatProduceKeyed, offlineCli, startBroker, tabSeparated } from '../commands.ts';
import { searchedCost, searchedText } from '../orders.ts';
import { MissingFeatureError, wallGoal, type Contender, type Row, type Stage, type Trial } from '../row.ts';
import { expectProgram, quote, runShell } from '../shell.ts';
import { SingleBroker } from '../single-broker.ts';
import { kcatCopy, kcatReads, kcatSearches, kcatWrites, printing, writing } from '../trials.ts';
import { withServerUsage } from '../usage.ts';

/** A single start is too short to time. */
const startsPerTrial = 10;
/** The JVM needs about 1 GB of batches before its CPU time levels off. */
const jvmWarmUps = 10;

export const cliRows: readonly Row[] = [
  {
    name: 'produce-lines',
    jackdaw: writing((stage, topic) => `${cli(stage, `produce ${topic}`)} < ${quote(stage.input.valuesFile)}`, 'values'),
    peer: writing((stage, topic) => `${kcatProduce(stage, topic)} < ${quote(stage.input.valuesFile)}`, 'values'),
    peerTitle: 'kcat',
    goal: wallGoal(1.5),
  },
  { name: 'produce-keyed', jackdaw: writing(produceKeyed, 'keyed'), peer: kcatWrites, peerTitle: 'kcat', goal: wallGoal(1.5) },
  ...['lz4', 'snappy', 'zstd', 'gzip'].map((codec) => ({
    name: `produce-${codec}`,
    jackdaw: writing((stage, topic) => produceKeyed(stage, topic, codec), 'keyed', { codec }),
    peer: writing((stage, topic) => kcatProduceKeyed(stage, topic, codec), 'keyed', { codec }),
    peerTitle: 'kcat',
    goal: wallGoal(1.2),
  })),
  { name: 'consume-lines', jackdaw: printing(consume), peer: kcatReads, peerTitle: 'kcat', goal: wallGoal(2) },
  {
    name: 'consume-json',
    jackdaw: printing((stage, topic) => `${consume(stage, topic)} -f json`, { valueIn: fieldOf('value') }),
    peer: printing((stage, topic) => `${kcatConsume(stage, topic)} -J`, { valueIn: fieldOf('payload') }),
    peerTitle: 'kcat',
    goal: wallGoal(1),
  },
  {
    name: 'consume-slow-pipe',
    jackdaw: printing((stage, topic) => `${consume(stage, topic)} | ${slowReader(stage)}`),
    peer: printing((stage, topic) => `${kcatConsume(stage, topic, 'default')} | ${slowReader(stage)}`),
    peerTitle: 'kcat with its default queue',
  },
  {
    name: 'search-text',
    jackdaw: printing((stage, topic) => `${consume(stage, topic)} --contains ${searchedText}`, { selection: 'textMatches' }),
    peer: kcatSearches,
    peerTitle: 'kcat and grep',
    goal: wallGoal(1.5),
  },
  {
    name: 'search-field',
    jackdaw: printing((stage, topic) => `${consume(stage, topic)} --match 'json.cost > ${searchedCost}'`, {
      selection: 'costMatches',
    }),
    peer: printing(kcatAndJq, { selection: 'costMatches' }),
    peerTitle: 'kcat and jq',
    goal: wallGoal(0.5),
  },
  { name: 'copy', jackdaw: copyTopic, peer: copyWithKcat, peerTitle: 'two kcats', goal: wallGoal(1) },
  { name: 'copy-pipe', jackdaw: copyThroughPipe, peer: copyWithKcat, peerTitle: 'two kcats' },
  { name: 'list-topics', jackdaw: listTopics, peer: startNode, peerTitle: 'an empty Node.js program', goal: wallGoal(3) },
  {
    name: 'tls-produce',
    jackdaw: withTls(writing(produceKeyed, 'keyed')),
    peer: withTls(kcatWrites),
    peerTitle: 'kcat',
    warmUps: 1,
  },
  { name: 'tls-consume', jackdaw: withTls(printing(consume)), peer: withTls(kcatReads), peerTitle: 'kcat', warmUps: 1 },
  brokerRow('zstd', 1),
  brokerRow('lz4', 0.8),
];

function produceKeyed(stage: Stage, topic: string, codec = 'none'): string {
  return cli(stage, `produce ${topic} ${tabSeparated} -z ${codec} --file ${quote(stage.input.keyedFile)}`);
}

function fieldOf(name: string): (line: string) => string {
  return (line) => String((JSON.parse(line) as Record<string, unknown>)[name]);
}

/** Reads about 1 MB per second for long enough that a consumer without backpressure would buffer the topic, and then the rest. */
function slowReader({ input }: Stage): string {
  return `{ for _ in {1..${Math.ceil(16 * input.volume)}}; do head -c 262144; sleep 0.25; done; cat; }`;
}

function kcatAndJq(stage: Stage, topic: string): string {
  expectProgram('jq', '--version');
  return `${kcatConsume(stage, topic)} | jq -c 'select(.cost > ${searchedCost})'`;
}

async function copyTopic(stage: Stage): Promise<Trial> {
  const { broker, input } = stage;
  let hasCopy = false;
  await runShell(offlineCli(stage, 'topic --help'), (line) => (hasCopy ||= line.includes('topic copy')));
  if (!hasCopy) throw new MissingFeatureError('there is no topic copy');
  const source = await broker.sourceTopic(input);
  return async () => {
    await using target = await broker.createTopic(input);
    const usage = await withServerUsage(broker.cluster.pids, () => runShell(cli(stage, `topic copy ${source} ${target.name}`)));
    // The copy's transaction markers have offsets too, so the end offsets do not count its records.
    await broker.expectRecords(target.name, input, 'keyed');
    return usage;
  };
}

async function copyThroughPipe(stage: Stage): Promise<Trial> {
  const read = `${consume(stage, await stage.broker.sourceTopic(stage.input))} -f json`;
  return writing((_, target) => `${read} | ${cli(stage, `produce ${target} -f json`)}`, 'keyed')(stage);
}

function copyWithKcat(stage: Stage): Promise<Trial> {
  return kcatCopy(stage, stage.broker);
}

async function listTopics(stage: Stage): Promise<Trial> {
  const topic = await stage.broker.sourceTopic(stage.input);
  return () =>
    withServerUsage(stage.broker.cluster.pids, async () => {
      let listed = 0;
      const usage = await runShell(repeated(cli(stage, 'topic list')), (line) => {
        if (line.split(' ', 1)[0] === topic) listed++;
      });
      if (listed !== startsPerTrial) throw new BenchError(`${listed} of ${startsPerTrial} listings have the topic ${topic}`);
      return usage;
    });
}

function startNode({ broker }: Stage): Trial {
  return () => withServerUsage(broker.cluster.pids, () => runShell(repeated(`${quote(process.execPath)} -e ''`)));
}

function repeated(command: string): string {
  return `for _ in {1..${startsPerTrial}}; do ${command} || exit; done`;
}

function withTls(contender: Contender): Contender {
  return async (stage) => contender({ ...stage, broker: await startBroker(stage, { isEncrypted: true }) });
}

/** kcat sends the same compressed batches to both brokers, which must decompress and validate them. */
function brokerRow(codec: string, ratio: number): Row {
  const produce = writing((stage, topic) => kcatProduceKeyed(stage, topic, codec), 'keyed', { codec });
  return {
    name: `broker-${codec}`,
    jackdaw: produce,
    async peer(stage) {
      await kafka.install();
      return produce({ ...stage, broker: stage.resources.use(await SingleBroker.start(kafka)) });
    },
    peerTitle: kafka.title,
    goal: { metric: 'serverCpuSeconds', ratio },
    warmUps: jvmWarmUps,
  };
}
