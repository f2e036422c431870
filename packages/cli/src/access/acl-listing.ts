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

/** Formats ACLs like kafka-acls: a "Current ACLs for resource" heading per resource, then one line per entry. */
export function kafkaLines(verb: 'Current' | 'Adding', acls: readonly Acl[]): string[] {
  return Array.from(Map.groupBy(acls, kafkaResourceText)).flatMap(([resource, entries]) => [
    `${verb} ACLs for resource \`${resource}\`: `,
    ...entries.map((acl, i) => ` \t${kafkaEntryText(acl)}${i === entries.length - 1 ? ' ' : ''}`),
  ]);
}

export function kafkaResourceText({ resourceType, resourceName, patternType }: Resource): string {
  return `ResourcePattern(resourceType=${resourceType}, name=${resourceName}, patternType=${patternType})`;
}

export function kafkaEntryText({ principal, host, operation, permission }: Acl): string {
  return `(principal=${principal}, host=${host}, operation=${operation}, permissionType=${permission})`;
}
