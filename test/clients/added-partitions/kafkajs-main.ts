/** Runs a kafkajs group with the default offset reset. main.ts describes the arguments and the output. */
import * as kafkajs from 'kafkajs';

const [bootstrap = '', role = ''] = process.argv.slice(2);
const groupId = `kafkajs-classic-${role}`;
const consumer = new kafkajs.default.Kafka({ brokers: bootstrap.split(',') }).consumer({ groupId, metadataMaxAge: 2_000 });
await consumer.subscribe({ topic: 'orders' });
await consumer.run({
  eachMessage: ({ message }) => {
    console.log(`${groupId} ${String(message.value)}`);
    if (String(message.value) === role) setImmediate(() => void consumer.disconnect());
    return Promise.resolve();
  },
});
