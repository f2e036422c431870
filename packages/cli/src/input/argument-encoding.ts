/**
 * Rejects arguments that are not valid UTF-8. Node replaces such bytes with U+FFFD, which would silently change a record, a
 * password or a name.
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { UsageError } from '../failure.ts';

export function expectValidEncoding(argv: readonly string[]): void {
  const index = argv.findIndex((word) => word.includes('\ufffd'));
  if (index < 0 || isTypedAsShown()) return;
  throw new UsageError(
    `argument ${index + 1} is not valid UTF-8`,
    "set the terminal's encoding to UTF-8. To produce other bytes, pass them on standard input",
  );
}

/**
 * Whether a U+FFFD in the arguments was really typed, and is not Node's replacement for invalid bytes. That is always so on
 * Windows, which passes UTF-16. On Linux the original bytes are checked. Other systems cannot tell, so the result is false.
 */
function isTypedAsShown(): boolean {
  if (process.platform === 'win32') return true;
  try {
    return isUtf8(readFileSync('/proc/self/cmdline'));
  } catch {
    return false;
  }
}
