/**
 * Reads, decodes and parses a configuration file, as the loader's first step. Secret files are read the same way.
 */

import { readFileSync, statSync } from 'node:fs';
import { extname } from 'node:path';
import { parsePropertiesFile, withPlainSpaces, type ParsedFile } from '@jackdaw/client/security';

import { parseYamlFile } from './yaml-file.ts';

/** Configuration and secret files are small, so a larger file indicates a wrong path. */
const maxConfigFileBytes = 1024 * 1024;

export function isYamlFile(path: string): boolean {
  return ['.yaml', '.yml'].includes(extname(path).toLowerCase());
}

export function parseConfigFile(path: string, text: string): ParsedFile {
  if (text.includes('\0')) return { ok: false, error: 'it is not a text file: it contains NUL bytes' };
  const plain = withPlainSpaces(text);
  return isYamlFile(path) ? parseYamlFile(plain) : parsePropertiesFile(plain);
}

export function readSmallFile(path: string): string {
  const { size } = statSync(path);
  if (size > maxConfigFileBytes) throw new Error(`it is ${size} bytes long; the limit is ${maxConfigFileBytes}`);
  return decodeText(readFileSync(path));
}

/**
 * Decodes UTF-8, or the UTF-16 that Windows PowerShell writes, which is detected from the byte-order mark or the first
 * character. Falls back to Latin-1, which Java uses for all properties files.
 */
export function decodeText(bytes: Uint8Array): string {
  const [first = 0, second = 0] = bytes;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0 && bytes.length > 1)) {
    return new TextDecoder('utf-16le').decode(bytes);
  }
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return new TextDecoder('utf-16be').decode(bytes);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder('latin1').decode(bytes);
  }
}
