/**
 * Decompresses Zstandard in chunks, with libzstd's streaming decoder from the package zstddec. Node 20 has no zstd, and the
 * build that `zstd-wasm.ts` uses has no streaming functions.
 *
 * Only the package's WebAssembly module is used. Its JavaScript wrapper ignores libzstd's errors, and leaks the decoder of a
 * stream that is not read to its end. Here each stream has its own instance, which is garbage collected with it.
 */
import { codecZstd, CorruptCompressedError } from '@jackdaw/protocol';

/** Sizes and addresses are 32-bit integers. */
interface DecoderExports {
  readonly memory: { readonly buffer: ArrayBuffer };
  malloc(size: number): number;
  ZSTD_createDCtx(): number;
  /** Returns 0 at the end of a frame, a positive number within one, and a negated error code. */
  ZSTD_decompressStream(context: number, output: number, input: number): number;
}

/** Declares the WebAssembly global, which is missing from Node's type definitions. */
declare const WebAssembly: {
  Instance: new (compiled: object, imports: Record<string, Record<string, unknown>>) => { exports: unknown };
};

/** The input of one step. It bounds the time of a step whose blocks yield no output. */
const inputBytes = 16 * 1024;
const outputBytes = 256 * 1024;
/** `ZSTD_inBuffer` and `ZSTD_outBuffer` each have an address, a size and a position. */
const bufferFields = 3;

let compiled: Promise<object> | undefined;

/** Each chunk is valid until the next one is requested. Iterating throws `CorruptCompressedError` for malformed input. */
export async function zstdChunks(bytes: Uint8Array): Promise<Iterable<Uint8Array>> {
  const env = { emscripten_notify_memory_growth: () => undefined };
  const { exports } = new WebAssembly.Instance(await (compiled ??= compile()), { env });
  return decode(exports as DecoderExports, bytes);
}

async function compile(): Promise<object> {
  const { ZSTDDecoder } = await import('zstddec/stream');
  return new Promise((resolve, reject) => {
    const takeModule = (result: { readonly module: object }): void => resolve(result.module);
    Object.assign(new ZSTDDecoder(), { _init: takeModule }).init().catch(reject);
  });
}

function* decode(zstd: DecoderExports, bytes: Uint8Array): Generator<Uint8Array> {
  const context = zstd.ZSTD_createDCtx();
  const [from, to, buffers] = [zstd.malloc(inputBytes), zstd.malloc(outputBytes), zstd.malloc(2 * bufferFields * 4)];
  // The views must be made again after each call, which may have moved the memory by growing it.
  const fields = (): Uint32Array => new Uint32Array(zstd.memory.buffer, buffers, 2 * bufferFields);
  for (let position = 0; ;) {
    const input = bytes.subarray(position, position + inputBytes);
    new Uint8Array(zstd.memory.buffer).set(input, from);
    fields().set([to, outputBytes, 0, from, input.length, 0]);
    const result = zstd.ZSTD_decompressStream(context, buffers, buffers + bufferFields * 4);
    if (result < 0) throw new CorruptCompressedError(codecZstd, `libzstd error ${-result}`);
    const [, , written = 0, , , read = 0] = fields();
    position += read;
    yield new Uint8Array(zstd.memory.buffer, to, written);
    if (position < bytes.length) continue;
    if (result === 0) return;
    if (written < outputBytes) throw new CorruptCompressedError(codecZstd, 'the last frame is truncated');
  }
}
