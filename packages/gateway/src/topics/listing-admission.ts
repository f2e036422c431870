/** Makes a long listing wait for memory and for its turn before it is built. */
import { Slices } from '@jackdaw/base';
import type { Call } from '../http/call.ts';

/** An estimate for a row's objects and its JSON. */
const bytesPerRow = 1024;
const maxListingBytes = 12 * 1024 * 1024;
/** Shorter listings never wait. */
const minRows = 100;

/** Returns the slices in which to build the listing. */
export async function admitListing({ scope, host }: Call, rows: number): Promise<Slices> {
  const slices = new Slices('a listing for HTTP', host, { owner: scope.owner });
  if (rows < minRows) return slices;
  await scope.admit(Math.min(maxListingBytes, rows * bytesPerRow));
  await new Promise<void>(slices.next);
  return slices;
}
