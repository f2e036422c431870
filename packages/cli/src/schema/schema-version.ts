/**
 * The registry's description of a subject version, and its table format.
 */
import { pushAll } from '@jackdaw/base';
import type { Listing } from '../output/output.ts';
import type { RegistryClient } from './registry-client.ts';

/** The maximum number of schemas that a registry returns per request. */
const pageSize = 1_000;

export interface DescribedSchema {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** Older registries omit this for Avro. */
  readonly schemaType?: string;
  readonly schema: string;
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
  readonly deleted?: boolean;
  readonly metadata?: Readonly<Record<string, unknown>>;
  readonly ruleSet?: Readonly<Record<string, unknown>>;
}

/** Reads all pages of `GET /schemas`. */
export async function listSchemas(registry: RegistryClient, query: string): Promise<DescribedSchema[]> {
  const all: DescribedSchema[] = [];
  for (;;) {
    const page = await registry.request<DescribedSchema[]>(`/schemas?${query}&offset=${all.length}&limit=${pageSize}`);
    pushAll(all, page);
    if (page.length < pageSize) return all;
  }
}

export function versionListing(rows: readonly DescribedSchema[], whenEmpty: string): Listing<DescribedSchema> {
  return {
    rows,
    columns: [
      { header: 'SUBJECT', value: ({ subject }) => subject },
      { header: 'VERSION', align: 'right', value: ({ version }) => version },
      { header: 'ID', align: 'right', value: ({ id }) => id },
      { header: 'TYPE', value: ({ schemaType = 'AVRO' }) => schemaType.toLowerCase() },
      {
        header: 'STATE',
        value: ({ deleted }) => (deleted === true ? 'deleted' : ''),
        wide: !rows.some(({ deleted }) => deleted),
      },
      {
        header: 'REFERS TO',
        value: ({ references = [] }) => references.map(({ subject, version }) => `${subject}:${version}`).join(', '),
        wide: true,
      },
    ],
    name: ({ subject, version }) => `${subject}:${version}`,
    whenEmpty,
  };
}

/** Returns a subject's URL path. The name is encoded because it may contain slashes and colons. */
export function pathOf(subject: string): string {
  return `/subjects/${encodeURIComponent(subject)}`;
}
