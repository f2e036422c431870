/**
 * Reads the CLI's version from its package.json.
 */
import { readFileSync } from 'node:fs';

export function readVersion(): string {
  // The path is relative to dist/src, because this module only runs from the build output.
  const text = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  const content: unknown = JSON.parse(text);
  const hasVersion = typeof content === 'object' && content !== null && 'version' in content;
  return hasVersion && typeof content.version === 'string' ? content.version : '0.0.0';
}
