/**
 * Isolates poison records. A record that is redelivered repeatedly may be crashing its consumers, which also uses up the
 * delivery attempts of the records around it.
 *
 * Such records are therefore delivered in ever smaller groups, and alone on the last attempt, like the throttled delivery in
 * Kafka's `SharePartition`.
 */

/** Returns whether a delivery, counted from 1, must be the only record in its response. */
export function isDeliveredAlone(delivery: number, deliveryCountLimit: number): boolean {
  return deliveryCountLimit > 2 && delivery === deliveryCountLimit;
}

/** Returns how many records with this delivery count may be delivered together, or Infinity if they are not throttled. */
export function maxRecordsPerDelivery(
  deliveryCount: number,
  { deliveryCountLimit, batchRecords }: { readonly deliveryCountLimit: number; readonly batchRecords: number },
): number {
  if (isDeliveredAlone(deliveryCount + 1, deliveryCountLimit)) return 1;
  const suspicious = Math.max(2, Math.ceil(deliveryCountLimit / 2));
  if (deliveryCount < suspicious) return Infinity;
  return Math.max(1, Math.floor(batchRecords / 2 ** (deliveryCount - suspicious + 1)));
}
