// Finds the cluster that the examples use, and creates their topics.
import { once } from 'node:events';
import { connect } from 'node:net';

const localCluster = '127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094';

/** Returns the bootstrap servers. Exits with advice if none of them accepts a connection. */
export async function findBrokers() {
  const brokers = (process.env['JACKDAW_BOOTSTRAP_SERVER'] || localCluster).split(',').map((address) => address.trim());
  try {
    await Promise.any(brokers.map(probe));
  } catch {
    console.error(`No broker is listening on ${brokers.join(', ')}.`);
    console.error('Run "npm start" in another terminal, or set JACKDAW_BOOTSTRAP_SERVER to HOST:PORT,HOST:PORT.');
    process.exit(1);
  }
  return brokers;
}

/** @param {string} address */
async function probe(address) {
  const { hostname, port } = new URL(`tcp://${address}`);
  const socket = connect(Number(port), hostname);
  await once(socket, 'connect', { signal: AbortSignal.timeout(5_000) }).finally(() => socket.destroy());
}

/**
 * Creates a topic unless it exists, and returns its number of partitions.
 * @param {import('kafkajs').Admin} admin
 * @param {string} topic
 */
export async function ensureTopic(admin, topic) {
  if ((await admin.listTopics()).includes(topic)) return (await admin.fetchTopicOffsets(topic)).length;
  const numPartitions = 3;
  // The brokers choose the replication factor.
  await admin.createTopics({ topics: [{ topic, numPartitions }] });
  return numPartitions;
}
