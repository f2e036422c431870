/** Decodes input that the CLI uses as a whole, so that an invalid byte must be an error. */
import { isUtf8 } from 'node:buffer';
import { decodeText, encodingProblem, withoutComments } from '@jackdaw/client/security';
import { UsageError } from '../failure.ts';

/** Throws a UsageError that names the source and the line if the part of the text that `usedPart` returns is invalid. */
export function validText(bytes: Uint8Array, source: string, usedPart = (text: string): string => text): string {
  const text = decodeText(bytes);
  // In valid UTF-8, a U+FFFD is part of the content, and does not stand for an invalid byte.
  const problem = encodingProblem(usedPart(isUtf8(bytes) ? text.replaceAll('\ufffd', '') : text));
  if (problem !== null) throw new UsageError(`${source}: ${problem}`);
  return text;
}

export function schemaText(bytes: Uint8Array, source: string): string {
  return validText(bytes, source, withoutComments);
}
