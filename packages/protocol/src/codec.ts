/**
 * The public functions for encoding and decoding message bodies. `headers.ts` adds the frame size and header.
 *
 * The codec for a message version is compiled on first use, which takes about 50 microseconds, and then cached.
 */
import { readerSource, writerSource } from './compile.ts';
import { interpretRead, interpretWrite } from './interpret.ts';
import { ProtocolError } from './protocol-error.ts';
import { Reader } from './reader.ts';
import type { MessageSchema } from './schema.ts';
import { uuidFromBytes } from './uuid.ts';
import { Writer } from './writer.ts';

type Read = (reader: Reader) => unknown;
type Write = (writer: Writer, draft: unknown) => void;
type WriteSteps = (writer: Writer, draft: unknown) => Iterable<void>;

/** One message's compiled codecs, indexed by version. */
interface Compiled {
  readonly reads: Read[];
  readonly writes: Write[];
  readonly writesInSteps: WriteSteps[];
}

const compiled = new WeakMap<MessageSchema, Compiled>();
const noBytes = new Uint8Array(0);
/** A single writer can be shared, because encoding is synchronous and never overwrites bytes that it has returned. */
const sharedWriter = new Writer();

/**
 * Decodes a body from the start of a byte array, or from a reader's position, which then advances. Byte fields are views into
 * the source. Trailing bytes are ignored, as in Kafka; see `decodeWhole`. Malformed input throws only ProtocolError.
 */
export function decodeBody<B, D>(schema: MessageSchema<B, D>, version: number, source: Uint8Array | Reader): B {
  const reader = source instanceof Reader ? source : new Reader(source);
  return readOf(schema, version)(reader) as B;
}

/** Like `decodeBody`, but rejects trailing bytes. */
export function decodeWhole<B, D>(schema: MessageSchema<B, D>, version: number, source: Uint8Array | Reader): B {
  const reader = source instanceof Reader ? source : new Reader(source);
  const body = readOf(schema, version)(reader) as B;
  reader.expectEnd();
  return body;
}

/** Encodes a body, dropping fields that the version does not have. Throws ProtocolError for a value that cannot be encoded. */
export function encodeBody<B, D>(schema: MessageSchema<B, D>, version: number, draft: D): Uint8Array {
  sharedWriter.reset();
  writeBody(schema, version, { writer: sharedWriter, draft });
  return sharedWriter.toBytes();
}

/**
 * Like `encodeBody`, but returns chunks for a vectored write, in which byte fields of 16 KiB or more are not copied. The other
 * chunks are views into a shared buffer, so do not retain them.
 */
export function encodeChunks<B, D>(schema: MessageSchema<B, D>, version: number, draft: D): Uint8Array[] {
  sharedWriter.reset();
  writeBody(schema, version, { writer: sharedWriter, draft });
  return sharedWriter.takeChunks();
}

/** Returns the encoded size of a body. */
export function bodySize<B, D>(schema: MessageSchema<B, D>, version: number, draft: D): number {
  sharedWriter.reset();
  writeBody(schema, version, { writer: sharedWriter, draft });
  const { size } = sharedWriter;
  // Release the writer's references to the message's byte fields.
  sharedWriter.reset();
  return size;
}

/** Appends a body to a writer, for example after a header. */
export function writeBody<B, D>(schema: MessageSchema<B, D>, version: number, to: { writer: Writer; draft: D }): void {
  writeOf(schema, version)(to.writer, to.draft);
}

/** Like `writeBody`, but yields whenever the writer has a chunk ready to send. */
export function bodySteps(
  schema: MessageSchema,
  version: number,
  { writer, draft }: { writer: Writer; draft: unknown },
): Iterable<void> {
  const write = codecsOf(schema).writesInSteps[version] ?? compileWriteInSteps(schema, version);
  return write(writer, draft);
}

function readOf(schema: MessageSchema, version: number): Read {
  return codecsOf(schema).reads[version] ?? compileRead(schema, version);
}

function writeOf(schema: MessageSchema, version: number): Write {
  return codecsOf(schema).writes[version] ?? compileWrite(schema, version);
}

function codecsOf(schema: MessageSchema): Compiled {
  let codecs = compiled.get(schema);
  if (codecs === undefined) {
    codecs = { reads: [], writes: [], writesInSteps: [] };
    compiled.set(schema, codecs);
  }
  return codecs;
}

function compileRead(schema: MessageSchema, version: number): Read {
  expectVersion(schema, version);
  const code = toFunction(['uuidFromBytes', 'noBytes'], readerSource(schema, version));
  const read =
    code === null ? (reader: Reader) => interpretRead(schema, version, reader) : (code(uuidFromBytes, noBytes) as Read);
  codecsOf(schema).reads[version] = read;
  return read;
}

function compileWrite(schema: MessageSchema, version: number): Write {
  expectVersion(schema, version);
  const code = toFunction(['noBytes'], writerSource(schema, version));
  const write = code === null ? interpretWrite(schema, version) : (code(noBytes) as Write);
  codecsOf(schema).writes[version] = write;
  return write;
}

function compileWriteInSteps(schema: MessageSchema, version: number): WriteSteps {
  expectVersion(schema, version);
  const code = toFunction(['noBytes'], writerSource(schema, version, true));
  const inOneStep: WriteSteps = (writer, draft) => {
    writeOf(schema, version)(writer, draft);
    return [];
  };
  const write = code === null ? inOneStep : (code(noBytes) as WriteSteps);
  codecsOf(schema).writesInSteps[version] = write;
  return write;
}

function expectVersion({ name, versions }: MessageSchema, version: number): void {
  if (Number.isInteger(version) && version >= versions[0] && version <= versions[1]) return;
  throw new ProtocolError(`${name} supports versions ${versions[0]} to ${versions[1]}, not ${version}`);
}

/** Compiles source text into a function. Returns null if the runtime forbids code generation. */
function toFunction(parameters: readonly string[], source: string): ((...values: unknown[]) => unknown) | null {
  try {
    return new Function(...parameters, source) as (...values: unknown[]) => unknown;
  } catch (error) {
    if (error instanceof EvalError) return null;
    throw error;
  }
}
