/**
 * Turns a group id into a metric label of bounded length. Clients choose group ids, so a long one is shortened; a hash of the
 * whole id keeps the labels distinct, because Prometheus drops samples of duplicate series.
 */
import { createHash } from 'node:crypto';

const maxIdLength = 256;
const hashLength = 16;

/**
 * Like `groupLabel`, for a client id whose label is retained. A shortened label is copied, because a string slice would keep the
 * whole id in memory.
 */
export function clientIdLabel(clientId: string): string {
  return clientId.length <= maxIdLength ? clientId : Buffer.from(groupLabel(clientId)).toString();
}

export function groupLabel(groupId: string): string {
  if (groupId.length <= maxIdLength) return groupId;
  // The result is longer than any unshortened id, so it cannot collide with one.
  const prefix = groupId.slice(0, maxIdLength).replace(/[\ud800-\udbff]$/, '');
  return `${prefix}~${createHash('sha256').update(groupId).digest('hex').slice(0, hashLength)}`;
}
