/**
 * What runs in the thread of `ScanThread`: takes a request, answers it, waits for the next. `npm run build` makes one file of it.
 */
import { readFileSync } from 'node:fs';
import { MessageChannel, parentPort } from 'node:worker_threads';
import { gunzipSync } from 'node:zlib';
import { codecGzip, DecompressedTooLargeError, type Codecs } from '@jackdaw/protocol';
import { Scanner, type ScannedPart, type ScanRequest } from '@jackdaw/console';
import { nodeCodecs } from '../codecs/codecs.ts';
import { installNodeRsCrc32c } from '../codecs/native-crc32c.ts';

export interface ScanAnswer {
  readonly parts: ScannedPart[];
  /** What is wrong with the records; null: nothing. */
  readonly error: string | null;
  /** The HTTP status for `error`. */
  readonly status?: number;
  /** On the processor. */
  readonly busyMs: number;
}

installNodeRsCrc32c();
const scanner = new Scanner({ ...nodeCodecs, decompress }, release);
const { port1: nowhere, port2: closed } = new MessageChannel();
closed.close();
/** The collector finds smaller ones in time. */
const largeBytes = 64 * 1024;

parentPort?.on('message', (request: ScanRequest) => {
  const beganMs = processorMs();
  const answer = answerTo(request);
  parentPort?.postMessage({ ...answer, busyMs: processorMs() - beganMs } satisfies ScanAnswer);
  for (const { bytes } of request.parts) release(bytes);
});

/** Inflates a large gzip batch into one buffer of its declared size. Joining chunks would need twice the memory. */
function decompress(...[codec, bytes, maxBytes]: Parameters<Codecs['decompress']>): Uint8Array {
  const declaredBytes = codec === codecGzip && bytes.length > 4 ? Buffer.from(bytes.subarray(-4)).readUInt32LE() : 0;
  if (declaredBytes < largeBytes || declaredBytes > maxBytes) return nodeCodecs.decompress(codec, bytes, maxBytes);
  try {
    return gunzipSync(bytes, { maxOutputLength: declaredBytes, chunkSize: declaredBytes + 1 });
  } catch {
    // The size is that of the last of several gzip members, or the data is damaged.
    return nodeCodecs.decompress(codec, bytes, maxBytes);
  }
}

/**
 * Frees bytes at once: what is handed over to nobody is gone. The collector would let 60 MB of them come together, and the memory
 * would stay with the broker after the thread has ended.
 */
function release({ buffer }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength >= largeBytes) nowhere.postMessage(null, [buffer]);
}

/** What this thread has used: on a busy machine much less than has passed. Only Linux tells. */
function processorMs(): number {
  try {
    return Number(readFileSync('/proc/thread-self/schedstat', 'latin1').split(' ', 1)[0]) / 1e6;
  } catch {
    return performance.now();
  }
}

function answerTo(request: ScanRequest): Omit<ScanAnswer, 'busyMs'> {
  try {
    return { parts: scanner.scan(request), error: null };
  } catch (error) {
    if (error instanceof DecompressedTooLargeError) {
      const problem = `a batch of ${request.topic} has more than ${error.maxBytes} bytes after decompression`;
      return { parts: [], error: `${problem}, the limit for HTTP; read it with a Kafka client`, status: 422 };
    }
    return { parts: [], error: error instanceof Error ? error.message : String(error) };
  }
}
