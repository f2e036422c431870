/**
 * The entry point of `ScanThread`'s worker, which handles one scan request at a time. `npm run build` bundles it into one file.
 */
import { readFileSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import { MessageChannel, parentPort } from 'node:worker_threads';
import { errorMessageOf } from '@jackdaw/base';
import { withIdPrefix, type SchemaFrame } from '@jackdaw/client';
import { compileExpression, ExpressionError } from '@jackdaw/client/expression';
import { installNodeRsCrc32c, nodeCodecs } from '@jackdaw/codecs';
import { DecompressedTooLargeError } from '@jackdaw/protocol';
import { Scanner, type ScannedPart, type ScanRequest } from '@jackdaw/console';
import { DataConverter, type ConversionTask } from '@jackdaw/gateway';
import { collectGarbage } from '../../runtime/platform/collect-garbage.ts';

export interface ScanResult {
  readonly parts: ScannedPart[];
  /** The reason why the scan failed, or null on success. */
  readonly error: string | null;
  /** The HTTP status for `error`. */
  readonly status?: 400 | 422;
  /** The CPU time that the scan used. */
  readonly busyMs: number;
}

export interface ScanMessage extends ScanRequest {
  /** `BatchMemory` does not see this thread's buffers, so the thread collects its garbage when they exceed this size. */
  readonly maxUncollectedBytes: number;
}

installNodeRsCrc32c();
const scanner = new Scanner(nodeCodecs, release, decode, () => performance.now(), compileExpression);
const converter = new DataConverter('full');
const { port1: nowhere, port2: closed } = new MessageChannel();
closed.close();
/** Smaller buffers are left to the garbage collector. */
const largeBytes = 64 * 1024;

parentPort?.on('message', (request: ScanMessage) => {
  const beganMs = processorMs();
  const result = runScan(request);
  parentPort?.postMessage({ ...result, busyMs: processorMs() - beganMs } satisfies ScanResult);
  for (const { bytes } of request.parts) release(bytes);
  if (getHeapStatistics().external_memory > request.maxUncollectedBytes) collectGarbage('full');
});

function decode(frame: SchemaFrame, registered: object): Uint8Array | null {
  // The cast is safe: `registered` is the schema that `consoleSchemas` looked up, which the console passes through untyped.
  const schema = registered as ConversionTask['schema'];
  return converter.convert({ schema, to: 'read', bytes: withIdPrefix(frame, schema) })?.bytes ?? null;
}

/**
 * Frees a buffer immediately by transferring it to a closed port. The garbage collector would let 60 MB accumulate, which the
 * process would keep even after the thread exits.
 */
function release({ buffer }: Uint8Array): void {
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength < largeBytes) return;
  try {
    nowhere.postMessage(null, [buffer]);
  } catch {
    // A very large zstd batch stays in WebAssembly memory, which cannot be transferred. Only a collection frees it.
  }
}

/**
 * Returns this thread's CPU time, which on a busy machine is far below the elapsed time. Outside Linux, it returns the elapsed
 * time.
 */
function processorMs(): number {
  try {
    return Number(readFileSync('/proc/thread-self/schedstat', 'latin1').split(' ', 1)[0]) / 1e6;
  } catch {
    return performance.now();
  }
}

function runScan(request: ScanRequest): Omit<ScanResult, 'busyMs'> {
  try {
    return { parts: scanner.scan(request), error: null };
  } catch (error) {
    if (error instanceof ExpressionError) return { parts: [], error: error.message, status: 400 };
    if (error instanceof DecompressedTooLargeError) {
      const problem =
        error.reason === 'output'
          ? `has more than ${error.maxBytes} bytes after decompression, the limit for HTTP`
          : `is too large for HTTP: its ${error.message}`;
      return { parts: [], error: `a batch of ${request.topic} ${problem}; read it with a Kafka client`, status: 422 };
    }
    return { parts: [], error: errorMessageOf(error) };
  }
}
