/** Chooses the sizes of the records, batches and requests of `jackdaw produce`. */
import { describeConfigs, type Cluster, type ProducerOptions } from '@jackdaw/client';
import { UsageError } from './failure.ts';

/** The batch size if the topic's limit is unknown. Records without a key also move to another partition after this many bytes. */
const cautiousBatchBytes = 128 * 1024;
/** Larger batches cost the broker less, because it syncs each one to disk. */
const largeBatchBytes = 512 * 1024;
/** Leaves room for the headers of the batch and the request. A broker closes the connection after a request above 100 MiB. */
const maxRecordSizeBytes = 99 * 1024 * 1024;
const limitKey = 'max.message.bytes';

/** Unless the user sets `max.request.size`, the topic's `max.message.bytes` decides how large a record may be. */
export async function sizeOptions(
  cluster: Cluster,
  topic: string,
  properties: ReadonlyMap<string, string>,
  isOneRecord: boolean,
): Promise<ProducerOptions> {
  const maxRequestSizeBytes = bytesOf(properties, 'max.request.size', 1);
  const requestedBytes = bytesOf(properties, 'batch.size', 0);
  const limitBytes = isOneRecord ? null : await readBatchLimit(cluster, topic);
  const batchBytes = Math.min(
    requestedBytes ?? (limitBytes === null ? cautiousBatchBytes : largeBatchBytes),
    // Leave room for the batch's header, and for data that compression expands.
    limitBytes === null ? Infinity : Math.floor(0.9 * limitBytes) - 256,
    maxRequestSizeBytes ?? maxRecordSizeBytes,
  );
  return {
    batchSizeBytes: Math.min(batchBytes, cautiousBatchBytes),
    batchSizeBytesOf: () => batchBytes,
    ...(maxRequestSizeBytes === null ? { maxRecordSizeBytes } : { maxRequestSizeBytes }),
  };
}

/** Returns null if the limit cannot be read, as for a user who may only write. */
async function readBatchLimit(cluster: Cluster, topic: string): Promise<number | null> {
  const resources = [{ type: 'topic', name: topic } as const];
  const [described] = await describeConfigs(cluster.probing(), resources, { keys: [limitKey] }).catch(() => []);
  const limitBytes = Number(described?.entries.find(({ name }) => name === limitKey)?.value ?? Number.NaN);
  return Number.isNaN(limitBytes) ? null : limitBytes;
}

function bytesOf(properties: ReadonlyMap<string, string>, name: string, min: 0 | 1): number | null {
  const text = properties.get(name)?.trim() ?? '';
  if (text === '') return null;
  if (/^\d+$/.test(text) && Number(text) >= min) return Number(text);
  throw new UsageError(`${name} is ${JSON.stringify(text)}, but must be a ${min === 1 ? 'positive ' : ''}number of bytes`);
}
