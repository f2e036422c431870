/**
 * The schema registry over HTTP. What it needs of its broker is in `host.ts`.
 */
export type { Caller, ReadRecords, RegistryAnswer, RegistryHost, RegistryRequest, Right } from './host.ts';
export { SchemaRegistry, type NewSchema, type RegistryStats } from './schema-registry.ts';
export { SchemaWorker, type SchemaWork, type WorkResult } from './schema-work.ts';
