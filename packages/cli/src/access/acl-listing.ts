/**
 * Formats ACLs as tables and in the output format of kafka-acls.
 */
import type { Acl } from '@jackdaw/client';
import type { Listing } from '../output/output.ts';
import { resourceText, toKebabCase, type Resource } from './acl-args.ts';

export function aclListing(acls: readonly Acl[], whenEmpty: string): Listing<Acl> {
  const sorted = acls.toSorted((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
  return {
    rows: sorted,
    columns: [
      { header: 'USER', value: ({ principal }) => principal },
      { header: 'PERMISSION', value: ({ permission }) => toKebabCase(permission), tone: toneOf },
      { header: 'OPERATION', value: ({ operation }) => toKebabCase(operation) },
      { header: 'RESOURCE', value: resourceText },
      { header: 'HOST', value: ({ host }) => host },
    ],
    name: (acl) => `${acl.principal} ${toKebabCase(acl.permission)} ${toKebabCase(acl.operation)} ${resourceText(acl)}`,
    kafka: () => kafkaLines('Current', sorted),
    whenEmpty,
  };
}

function toneOf({ permission }: Acl): 'bad' | 'plain' {
  return permission === 'DENY' ? 'bad' : 'plain';
}

function sortKey({ principal, resourceType, resourceName, permission, operation, host }: Acl): string {
  return JSON.stringify([principal, resourceType, resourceName, permission, operation, host]);
}

/** Formats ACLs like kafka-acls: for each resource a heading, one line per entry, and an empty line. */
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
