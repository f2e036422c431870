// Assembles the broker's LZ4 and Snappy decoders, and writes the binary as a TypeScript module. That module is checked in, so
// building and installing need no assembler, and bundles need no extra file. With --check, fails if the module is out of date.
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import loadWabt from 'wabt';
import { root } from './project-files.mjs';

const sourcePath = 'packages/codecs/src/block-decoders.wat';
const modulePath = 'packages/codecs/src/block-decoders-binary.ts';

const { values: options } = parseArgs({ options: { check: { type: 'boolean' } } });
const text = moduleText(await assemble());
if (options.check !== true) {
  writeFileSync(root + modulePath, text);
} else if (readFileSync(root + modulePath, 'utf8') !== text) {
  console.error(`${modulePath} does not match ${sourcePath}. Run: npm run wasm`);
  process.exitCode = 1;
}

/** @returns {Promise<Uint8Array>} */
async function assemble() {
  const parsed = (await loadWabt()).parseWat(sourcePath, readFileSync(root + sourcePath, 'utf8'));
  parsed.validate();
  // The names make the functions recognizable in a CPU profile.
  return parsed.toBinary({ write_debug_names: true }).buffer;
}

/**
 * @param {Uint8Array} binary
 * @returns {string}
 */
function moduleText(binary) {
  const base64 = Buffer.from(binary).toString('base64');
  return [
    '/** The binary of `block-decoders.wat`, in base64. `npm run wasm` generates this file, and `npm run lint` verifies it. */',
    'export const blockDecodersBinary: string = [',
    ...(base64.match(/.{1,120}/g) ?? []).map((line) => `  '${line}',`),
    "].join('');",
    '',
  ].join('\n');
}
