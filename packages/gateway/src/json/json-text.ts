/**
 * Converts between record bytes and JSON, text or base64.
 */
import { isUtf8 } from 'node:buffer';
import type { Slices } from '@jackdaw/base';
import { restCodes, RestError } from '../http/rest-error.ts';
import type { MaybePromise } from '../maybe-promise.ts';
import { JsonCompactor } from './json-check.ts';

const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Removes whitespace, so that equal keys have equal bytes. Returns `value` itself if it has none, and null if it is not valid
 * JSON.
 */
export function compactJson(value: Uint8Array, slices: Slices): MaybePromise<Uint8Array | null> {
  return isUtf8(value) ? runSteps(new JsonCompactor(value), slices) : null;
}

function runSteps(compactor: JsonCompactor, slices: Slices): MaybePromise<Uint8Array | null> {
  for (;;) {
    const result = compactor.step();
    if (result !== 'unfinished') return result;
    if (slices.isOver) return resumeSteps(compactor, slices);
  }
}

async function resumeSteps(compactor: JsonCompactor, slices: Slices): Promise<Uint8Array | null> {
  await new Promise<void>(slices.next);
  return runSteps(compactor, slices);
}

/** Returns null if the bytes are not valid UTF-8. */
export function utf8Text(bytes: Uint8Array): string | null {
  try {
    return strictUtf8.decode(bytes);
  } catch {
    return null;
  }
}

export function base64Of(bytes: Uint8Array): string {
  return bufferOf(bytes).toString('base64');
}

/** Wraps the bytes in a Buffer without copying them. */
export function bufferOf({ buffer, byteOffset, byteLength }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}

/** Decodes base64 strictly. Node alone would silently skip invalid characters. */
export function bytesOfBase64(text: string): Buffer {
  const bytes = Buffer.from(text, 'base64');
  // The padding at the end is optional.
  if (unpadded(bytes.toString('base64')) === unpadded(text)) return bytes;
  throw new RestError(restCodes.badRequest, `${JSON.stringify(text.slice(0, 60))} is not base64`);
}

function unpadded(text: string): string {
  return text.replace(/={1,2}$/, '');
}
