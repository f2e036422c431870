/**
 * Object stores for tiered storage and backups. Start reading at object-store.ts, which defines what every store guarantees.
 */
export { checkConditionalWrites } from './conditional-writes.ts';
export { Deletions } from './deletions.ts';
export { listAll } from './listing.ts';
export { MemoryStore } from './memory-store.ts';
export {
  StoreError,
  type CallOptions,
  type GetOptions,
  type ListOptions,
  type ObjectBody,
  type ObjectInfo,
  type ObjectPage,
  type ObjectStore,
  type PutOptions,
  type StoreErrorKind,
} from './object-store.ts';
export { openStore } from './open-store.ts';
export type { CredentialSource } from './s3/credential-source.ts';
export type { StoreOptions } from './setting-values.ts';
export { resolveStoreSettings, storeKindOf, type StoreSettings } from './store-settings.ts';
