/**
 * Every pool and limit of a broker. docs/reference/limits.md is generated from this table, and `limit.ts` describes its rows.
 *
 * The comment on a row gives the evidence that its default lies above real use. A constant that only paces work, and that no
 * client can see in a result, is not a limit and stays with its code.
 */
import { clusterLimits } from './cluster.ts';
import { connectionLimits } from './connections.ts';
import { featureLimits } from './features.ts';
import { groupLimits } from './groups.ts';
import { httpLimits } from './http.ts';
import type { Limit } from './limit.ts';
import { producerLimits } from './producers.ts';
import { recordLimits } from './records.ts';
import { requestLimits } from './requests.ts';
import { schemaLimits } from './schemas.ts';

export const limitTable = {
  ...recordLimits,
  ...producerLimits,
  ...clusterLimits,
  ...groupLimits,
  ...connectionLimits,
  ...requestLimits,
  ...featureLimits,
  ...httpLimits,
  ...schemaLimits,
} as const;

/** The same rows under the headings of the manual. */
export const limitSections: ReadonlyMap<string, Readonly<Record<string, Limit>>> = new Map(
  Object.entries({
    Records: recordLimits,
    'Producers and segments': producerLimits,
    'Topics and brokers': clusterLimits,
    'Groups and transactions': groupLimits,
    Connections: connectionLimits,
    'Requests and responses': requestLimits,
    'Queues, schedules, tiers and telemetry': featureLimits,
    HTTP: httpLimits,
    Schemas: schemaLimits,
  }),
);

type Table = typeof limitTable;
type NameOf<Kind> = { [Name in keyof Table]: Table[Name]['kind'] extends Kind ? Name : never }[keyof Table];
export type PoolName = NameOf<'pool'>;
export type CeilingName = NameOf<'ceiling'>;
export type AdjustableName = PoolName | CeilingName;

export const adjustableNames: readonly AdjustableName[] = Object.entries<Limit>(limitTable)
  .filter(([, { kind }]) => kind === 'pool' || kind === 'ceiling')
  .map(([name]) => name as AdjustableName);
