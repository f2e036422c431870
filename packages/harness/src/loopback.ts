/** Checks for a second loopback address. Linux has all of 127.0.0.0/8, but macOS has only 127.0.0.1 unless an alias is added. */
import { once } from 'node:events';
import { createServer } from 'node:net';

/** Returns the `skip` option for a test that uses 127.0.0.2: a reason if this machine lacks that address, and otherwise false. */
export async function skipWithoutSecondLoopback(): Promise<string | false> {
  const server = createServer();
  try {
    await once(server.listen(0, '127.0.0.2'), 'listening');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EADDRNOTAVAIL') return 'needs the address 127.0.0.2';
    throw error;
  }
  await once(server.close(), 'close');
  return false;
}
