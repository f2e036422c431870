/**
 * Decodes the text files that users provide, as UTF-8 or in the encoding that a byte-order mark names.
 *
 * Decoding never fails, because an invalid byte does no harm in a comment. It becomes U+FFFD, and the file's parser calls
 * {@link encodingProblem} on the parts that it uses.
 */
import { readFileSync } from 'node:fs';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}

export function readTextFile(path: string | URL): string {
  return decodeText(readFileSync(path));
}

/** Describes the first invalid byte in decoded text, or returns null. The message never quotes the text, which may be secret. */
export function encodingProblem(text: string, firstLine = 1): string | null {
  const at = text.replaceAll('\0', '\ufffd').indexOf('\ufffd');
  if (at < 0) return null;
  const line = firstLine + text.slice(0, at).split(/\r\n|\r|\n/).length - 1;
  const cause = text[at] === '\0' ? 'has a NUL byte, as in UTF-16 or a binary file' : 'is not valid UTF-8';
  return `line ${line} ${cause}; save the file as UTF-8`;
}

/** Removes the comments of JAAS, Protobuf and other languages in the style of C, but keeps their line breaks. */
export function withoutComments(text: string): string {
  const stringOrComment = /("(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?)|\/\/.*|\/\*[^]*?(?:\*\/|$)/g;
  return text.replace(stringOrComment, (match, string?: string) => string ?? match.replaceAll(/./g, ''));
}

/** Returns the secret in a file's text, without the newline and blank lines after it. Throws if it has an invalid byte. */
export function secretIn(text: string): string {
  const problem = encodingProblem(text);
  if (problem !== null) throw new RangeError(problem);
  return withoutLastLineBreaks(text);
}

/** Spaces at the end of the last line are kept, because a password may end in one. */
export function withoutLastLineBreaks(text: string): string {
  const end = text.trimEnd().length;
  return text.slice(0, end) + text.slice(end).replace(/[\r\n][^]*/, '');
}
