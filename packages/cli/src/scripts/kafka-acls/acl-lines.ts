/**
 * Formats ACLs with the exact whitespace of Kafka 4.4's kafka-acls, which differs from that of `jackdaw acl list -o kafka`.
 */
import type { Acl } from '@jackdaw/client';
import type { Resource } from '../../access/acl-args.ts';

/** Returns a heading, one line per entry and an empty line for each resource. */
export function kafkaLines(verb: 'Current' | 'Adding', acls: readonly Acl[]): string[] {
  const byResource = new Map<string, Acl[]>();
  for (const acl of acls) {
    const resource = kafkaResourceText(acl);
    byResource.set(resource, [...(byResource.get(resource) ?? []), acl]);
  }
  const padding = verb === 'Adding' ? ' ' : '';
  return Array.from(byResource).flatMap(([resource, entries]) => [
    `${verb} ACLs for resource \`${resource}\`:${padding}`,
    ...kafkaEntryLines(entries, padding),
    '',
  ]);
}

/** Some of Kafka's messages have a space before their first entry, which is passed as `padding`. */
export function kafkaEntryLines(acls: readonly Acl[], padding: string): string[] {
  return acls.map((acl, i) => `${i === 0 ? padding : ''}\t${kafkaEntryText(acl)}`);
}

export function kafkaResourceText({ resourceType, resourceName, patternType }: Resource): string {
  return `ResourcePattern(resourceType=${resourceType}, name=${resourceName}, patternType=${patternType})`;
}

export function kafkaEntryText({ principal, host, operation, permission }: Acl): string {
  return `(principal=${principal}, host=${host}, operation=${operation}, permissionType=${permission})`;
}
