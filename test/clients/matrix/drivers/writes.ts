/** The load of kafkajs for the lost-writes report. bench/sick-broker/lost-writes/writers.ts has the arguments and the output. */
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';

const [bootstrap = '', topic = '', acks, period] = process.argv.slice(2);
const periodMs = Number(period);
const producer = new kafkajs.Kafka({ brokers: bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING }).producer();
await producer.connect();
const startMs = performance.now();
// When kafkajs retries a send to several brokers, it skips a partition that has moved to one that already responded.
await Promise.all([0, 1, 2].map(keepWriting));

/** kafkajs does not batch, so each request has all records that became due during the previous one. */
async function keepWriting(partition: number): Promise<void> {
  for (let next = 0; ;) {
    await sleep(Math.max(0, startMs + next * periodMs - performance.now()));
    const messages: { partition: number; value: string }[] = [];
    do messages.push({ partition, value: String(next++) });
    while (startMs + next * periodMs <= performance.now());
    const outcome = await producer.send({ topic, messages, acks: acks === 'all' ? -1 : Number(acks) }).then(
      () => 'ok',
      () => 'error',
    );
    console.log(messages.map(({ value }) => `${partition} ${value} ${outcome}`).join('\n'));
  }
}
