/** Creates the store that the settings describe. */
import { DirectoryStore } from './directory/directory-store.ts';
import type { ObjectStore } from './object-store.ts';
import { S3Store } from './s3/s3-store.ts';
import type { StoreSettings } from './store-settings.ts';

/** Performs no I/O, so a wrong setting shows only when the store is first used. */
export function openStore(settings: StoreSettings): ObjectStore {
  return settings.kind === 'directory' ? new DirectoryStore(settings.path) : new S3Store(settings);
}
