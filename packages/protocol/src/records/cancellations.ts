/** What producers and brokers must agree on to cancel a scheduled record. */

/**
 * Marks a cancellation that its producer sends to every partition in which the record may be. A partition accepts it even if it
 * has nothing to cancel. The header's value is ignored.
 */
export const broadcastHeader = { key: 'deliver-broadcast', value: 'true' } as const;
