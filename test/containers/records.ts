/**
 * Uses a broker from outside its container, with KafkaJS.
 */
import { until } from '@jackdaw/harness';
import { Kafka, logLevel, Partitioners, type SASLOptions } from 'kafkajs';

const retry = { initialRetryTime: 100, maxRetryTime: 1_000, retries: 60 };

function clientOf(address: string, sasl: SASLOptions | undefined): Kafka {
  return new Kafka({ brokers: [address], logLevel: logLevel.NOTHING, retry, ...(sasl === undefined ? {} : { sasl }) });
}

export async function writeRecord(address: string, topic: string, value: string, sasl?: SASLOptions): Promise<void> {
  const producer = clientOf(address, sasl).producer({ createPartitioner: Partitioners.DefaultPartitioner });
  try {
    await producer.connect();
    await producer.send({ topic, messages: [{ value }] });
  } finally {
    await producer.disconnect();
  }
}

/** Reads the topic from its beginning in a new consumer group, until all of the values have arrived. */
export async function expectRecords(
  address: string,
  topic: string,
  values: readonly string[],
  sasl?: SASLOptions,
): Promise<void> {
  const consumer = clientOf(address, sasl).consumer({ groupId: `reader-${Date.now()}`, maxWaitTimeInMs: 100 });
  const read = new Set<string>();
  try {
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void read.add(String(message.value)) });
    await until(`${topic} has ${values.join(', ')}`, () => values.every((value) => read.has(value)), {
      timeoutMs: 90_000,
      lastSeen: () => [...read].join(', '),
    });
  } finally {
    await consumer.disconnect();
  }
}
