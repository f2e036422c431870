/** Reports the progress of a long download on stderr. */
import { formatBytes } from '../input/quantities.ts';
import type { Output } from '../output/output.ts';

const intervalMs = 5_000;

/** Returns the function to call with the size of each finished part. */
export function byteProgress(out: Output, verb: string, totalBytes: number): (sizeBytes: number) => void {
  let doneBytes = 0;
  let reportedMs = performance.now();
  return (sizeBytes) => {
    doneBytes += sizeBytes;
    if (performance.now() - reportedMs < intervalMs) return;
    reportedMs = performance.now();
    out.note(`${verb} ${formatBytes(doneBytes)} of ${formatBytes(totalBytes)}`);
  };
}
