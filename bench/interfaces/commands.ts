/** Builds the command lines of the `jackdaw` command and of kcat. */
import { jackdawBaseline, programOf } from '../cluster/jackdaw.ts';
import type { Stage } from './row.ts';
import { expectProgram, quote } from './shell.ts';
import { SingleBroker, type BrokerOptions } from './single-broker.ts';

/** Starts another broker of the stage's checkout, which runs until the row ends. */
export async function startBroker({ checkout, resources }: Stage, options: BrokerOptions = {}): Promise<SingleBroker> {
  return resources.use(await SingleBroker.start(jackdawBaseline(checkout.directory, []), options));
}

/** Returns the checkout's `jackdaw` command with these arguments, without a connection. */
export function offlineCli({ checkout }: Stage, args: string): string {
  return `${quote(process.execPath)} ${quote(programOf(checkout.directory))} ${args}`;
}

/** Returns the checkout's `jackdaw` command with these arguments, connected to the stage's broker. */
export function cli(stage: Stage, args: string): string {
  const { bootstrap, encryption } = stage.broker.cluster;
  const security = encryption === null ? '' : ` --command-config ${quote(encryption.toolConfig)}`;
  return offlineCli(stage, `${args} -b ${bootstrap}${security}`);
}

/** Prints the whole topic with the `jackdaw` command, and exits. */
export function consume(stage: Stage, topic: string): string {
  return cli(stage, `consume ${topic} --from-beginning --exit`);
}

/*
 * By default, librdkafka pauses for up to a second whenever one of its queues is full, and notices the end of a partition only
 * after half a second. These settings remove the pauses, which would favor Jackdaw. They cost kcat memory.
 */
const fastProducer = '-X queue.buffering.max.messages=0';
const promptEnd = '-X fetch.wait.max.ms=10';
const longQueue = '-X queued.min.messages=10000000 -X queued.max.messages.kbytes=2097151';

/** The option with which both commands read a tab between a key and its value. kcat also writes it. */
export const tabSeparated = "-K '\t'";

export function kcatProduce(stage: Stage, topic: string): string {
  return `${kcat(stage)} -P -t ${topic} ${fastProducer}`;
}

/** Prints the whole topic, and exits. */
export function kcatConsume(stage: Stage, topic: string, queue: 'long' | 'default' = 'long'): string {
  return `${kcat(stage)} -C -t ${topic} -e -q ${promptEnd}${queue === 'long' ? ` ${longQueue}` : ''}`;
}

export function kcatProduceKeyed(stage: Stage, topic: string, codec = 'none'): string {
  return `${kcatProduce(stage, topic)} ${tabSeparated} -X compression.codec=${codec} -l ${quote(stage.input.keyedFile)}`;
}

function kcat({ broker }: Stage): string {
  expectProgram('kcat', '-V');
  const { bootstrap, encryption } = broker.cluster;
  const security = encryption === null ? '' : ` -X security.protocol=ssl -X ssl.ca.location=${quote(encryption.caFile)}`;
  return `kcat -b ${bootstrap}${security}`;
}
