/**
 * Reads, decodes and parses a configuration file, as the loader's first step. Secret files are read the same way.
 */

import { statSync } from 'node:fs';
import { extname } from 'node:path';
import { parsePropertiesFile, readTextFile, withPlainSpaces, type ParsedFile } from '@jackdaw/client/security';

import { parseYamlFile } from './yaml-file.ts';

/** Configuration and secret files are small, so a larger file indicates a wrong path. */
const maxConfigFileBytes = 1024 * 1024;

export function isYamlFile(path: string): boolean {
  return ['.yaml', '.yml'].includes(extname(path).toLowerCase());
}

export function parseConfigFile(path: string, text: string): ParsedFile {
  const plain = withPlainSpaces(text);
  return isYamlFile(path) ? parseYamlFile(plain) : parsePropertiesFile(plain);
}

export function readSmallFile(path: string): string {
  const { size } = statSync(path);
  if (size > maxConfigFileBytes) throw new Error(`it is ${size} bytes long; the limit is ${maxConfigFileBytes}`);
  return readTextFile(path);
}
