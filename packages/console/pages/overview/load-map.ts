/**
 * Loads the partition map in a single request.
 */
import type { PartitionMap } from '../../src/contract.ts';
import { call } from '../state/api.ts';

/**
 * The maximum number of topics in the partition map. With more, the cells would be too small to point at, so users narrow the map
 * with the search field.
 */
const maxTopics = 10_000;

export async function loadMap(search: string, signal: AbortSignal): Promise<PartitionMap> {
  return await call<PartitionMap>(['partitions'], { query: { search, limit: maxTopics }, signal });
}
