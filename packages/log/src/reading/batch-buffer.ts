/** Allocates the buffer into which a stored batch is read. */
import type { Fs } from '../disk/fs.ts';

/** Twice the default of `max.message.bytes`. Reading a larger batch may have to wait for memory. */
export const maxOrdinaryBatchBytes = 2 * 1024 * 1024;

export async function batchBuffer(fs: Fs, sizeBytes: number): Promise<Uint8Array> {
  const mayWait = sizeBytes > maxOrdinaryBatchBytes && fs.allocate !== undefined;
  return mayWait ? await fs.allocate(sizeBytes) : Buffer.allocUnsafeSlow(sizeBytes);
}
