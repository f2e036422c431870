// Writes and reads orders. service.mjs runs this code, and orders.test.mjs tests it.

/** @typedef {{ id: string, customer: string, cents: number }} Order */

export const ordersTopic = 'example.orders';

/**
 * Resolves once every in-sync replica has the order. If it rejects, the order may still have been stored.
 * @param {import('kafkajs').Producer} producer
 * @param {Order} order
 */
export async function placeOrder(producer, order) {
  // Records with the same key go to the same partition, so each customer's orders stay in sequence.
  // Write to one partition in each `send`. Otherwise kafkajs can lose records when a leader changes.
  await producer.send({ topic: ordersTopic, messages: [{ key: order.customer, value: JSON.stringify(order) }] });
}

/**
 * Passes each order to the handler, and commits its offset afterwards. If the handler throws, the order is retried.
 * An order can arrive twice after a failure, so the handler must be idempotent, for example by storing the order under its id.
 * @param {import('kafkajs').Consumer} consumer
 * @param {(order: Order) => Promise<void> | void} handle
 */
export async function consumeOrders(consumer, handle) {
  await consumer.connect();
  // Without `fromBeginning`, a partition with no committed offset would lose the orders that arrive while the consumer rejoins.
  await consumer.subscribe({ topics: [ordersTopic], fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      const order = parseOrder(partition, message);
      if (order !== null) await handle(order);
    },
  });
}

/**
 * Reports an invalid record and returns null. Throwing would block its partition, because no retry can succeed.
 * @param {number} partition
 * @param {import('kafkajs').KafkaMessage} message
 * @returns {Order | null}
 */
export function parseOrder(partition, { offset, value }) {
  try {
    const { id, customer, cents } = JSON.parse(String(value));
    if (typeof id === 'string' && typeof customer === 'string' && Number.isInteger(cents)) return { id, customer, cents };
  } catch {
    // The value is not a JSON object.
  }
  console.error(`skipped offset ${offset} of partition ${partition}, which is not an order`);
  return null;
}
