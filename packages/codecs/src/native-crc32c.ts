/**
 * Installs CRC-32C from @node-rs/crc32, which is fifteen times faster than JavaScript on a 16 KiB batch.
 *
 * The package is held at 1.10.7, which reaches 20 GB/s on Linux x64. There, 1.10.8 makes a function call for every CRC
 * instruction. It reaches 4 GB/s, as does `zlib.crc32c`, and costs a busy broker a seventh more CPU time. Benchmark each new
 * version before you upgrade.
 *
 * The package ships a prebuilt binary per platform. Without one, the JavaScript implementation stays in use. Called once at
 * startup.
 */
import { createRequire } from 'node:module';

import { installNativeCrc32c, type NativeCrc32c } from '@jackdaw/protocol';

/** The standard CRC check input. Its checksum verifies that the native function really computes CRC-32C. */
const checkInput = Buffer.from('123456789');
const checkValue = 0xe3069283;

/** Installs the native implementation if it loads and passes the check. Returns whether it was installed. */
export function installNodeRsCrc32c(): boolean {
  const native = loadNative();
  if (native === undefined || native(checkInput) >>> 0 !== checkValue) return false;
  installNativeCrc32c(native);
  return true;
}

function loadNative(): NativeCrc32c | undefined {
  try {
    const loaded = createRequire(import.meta.url)('@node-rs/crc32') as { crc32c: NativeCrc32c };
    return loaded.crc32c;
  } catch {
    // The package is missing or has no binary for this platform. Fall back to JavaScript.
    return undefined;
  }
}
