/**
 * Formats ACLs with the exact whitespace of Kafka 4.4's kafka-acls, which differs from that of `jackdaw acl list -o kafka`.
 */
import type { Acl } from '@jackdaw/client';
import { kafkaEntryText, kafkaResourceText } from '../../access/acl-listing.ts';

/** Returns a heading, one line per entry and an empty line for each resource. */
export function kafkaLines(verb: 'Current' | 'Adding', acls: readonly Acl[]): string[] {
  const padding = verb === 'Adding' ? ' ' : '';
  return Array.from(Map.groupBy(acls, kafkaResourceText)).flatMap(([resource, entries]) => [
    `${verb} ACLs for resource \`${resource}\`:${padding}`,
    ...kafkaEntryLines(entries, padding),
    '',
  ]);
}

/** Some of Kafka's messages have a space before their first entry, which is passed as `padding`. */
export function kafkaEntryLines(acls: readonly Acl[], padding: string): string[] {
  return acls.map((acl, i) => `${i === 0 ? padding : ''}\t${kafkaEntryText(acl)}`);
}
