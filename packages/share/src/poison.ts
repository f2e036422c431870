/**
 * Isolates poison records. A record that is redelivered repeatedly may be crashing its consumers, which also uses up the
 * delivery attempts of the records around it.
 *
 * Such records are therefore delivered in ever smaller groups, and alone on the last attempt, like the throttled delivery in
 * Kafka's `SharePartition`.
 */

/** Returns how many records with this delivery count may be delivered together, or Infinity if they are not throttled. */
export function maxRecordsPerDelivery(
  deliveryCount: number,
  { deliveryCountLimit, batchRecords }: { readonly deliveryCountLimit: number; readonly batchRecords: number },
): number {
  if (deliveryCountLimit > 2 && deliveryCount === deliveryCountLimit - 1) return 1;
  const suspicious = Math.max(2, Math.ceil(deliveryCountLimit / 2));
  if (deliveryCount < suspicious) return Infinity;
  return Math.max(1, Math.floor(batchRecords / 2 ** (deliveryCount - suspicious + 1)));
}
