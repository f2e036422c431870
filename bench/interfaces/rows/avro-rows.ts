/** The `jackdaw` command's conversion between JSON lines and Avro, beside confluent-kafka for Python with fastavro. */
import { fileURLToPath } from 'node:url';
import { installPython } from '../../../test/faults/payments/programs.ts';
import { cli, consume } from '../commands.ts';
import { wallGoal, type Contender, type Row, type Stage } from '../row.ts';
import { quote, runShell } from '../shell.ts';
import { printTrial, type Printed } from '../trials.ts';
import { withServerUsage } from '../usage.ts';

interface AvroTool {
  produce(stage: Stage, topic: string): string;
  consume(stage: Stage, topic: string): string;
}

const root = new URL('../../../../', import.meta.url);
const peerTitle = 'Python with fastavro';
/** The tools put different white space into their JSON. */
const asCompactJson: Printed = { valueIn: (line) => JSON.stringify(JSON.parse(line)) };

let interpreter: string | undefined;

const jackdaw: AvroTool = {
  produce: (stage, topic) => cli(stage, `produce ${topic} --value-schema ${quote(stage.input.schemaFile)}`),
  consume,
};

const python: AvroTool = {
  produce: (stage, topic) => `${pythonClient(stage, topic)} produce ${quote(stage.input.schemaFile)}`,
  consume: (stage, topic) => `${pythonClient(stage, topic)} consume ${stage.input.partitions} ${stage.input.count}`,
};

export const avroRows: readonly Row[] = [
  { name: 'avro-produce', jackdaw: producing(jackdaw), peer: producing(python), peerTitle, goal: wallGoal(0.5) },
  { name: 'avro-consume', jackdaw: consuming(jackdaw), peer: consuming(python), peerTitle, goal: wallGoal(0.25) },
];

function producing(tool: AvroTool): Contender {
  return (stage) => async (shouldDigest) => {
    const { broker, input } = stage;
    await using topic = await broker.createTopic(input);
    const command = `${tool.produce(stage, topic.name)} < ${quote(input.valuesFile)}`;
    const usage = await withServerUsage(broker.cluster.pids, () => runShell(command));
    await broker.expectRecordCount(topic.name, input);
    if (shouldDigest) await printTrial(stage, jackdaw.consume(stage, topic.name), asCompactJson)(true);
    return usage;
  };
}

function consuming(tool: AvroTool): Contender {
  return async (stage) => {
    const topic = stage.resources.use(await stage.broker.createTopic(stage.input));
    const command = tool.consume(stage, topic.name);
    await runShell(`${jackdaw.produce(stage, topic.name)} < ${quote(stage.input.valuesFile)}`);
    return printTrial(stage, command, asCompactJson);
  };
}

/** Installs the library below tmp/ on first use. */
function pythonClient({ broker, apiUrl }: Stage, topic: string): string {
  const library = { requirement: 'confluent-kafka[avro]', module: 'confluent_kafka.schema_registry.avro' };
  interpreter ??= installPython(fileURLToPath(new URL('tmp/bench/python', root)), library);
  const script = fileURLToPath(new URL('bench/interfaces/avro_client.py', root));
  return `${quote(interpreter)} ${quote(script)} ${broker.cluster.bootstrap} ${apiUrl} ${topic}`;
}
