/** A process that increments a counter in a directory store with conditional writes, and prints each value that it wrote. */
import { writeSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { openStore, StoreError } from '../src/index.ts';

export const counterProgram = fileURLToPath(import.meta.url);

async function countForever(path: string): Promise<void> {
  const store = openStore({ kind: 'directory', path });
  for (;;) {
    const { body, etag } = await store.get('counter');
    const next = Number(body.toString()) + 1;
    try {
      await store.put('counter', Buffer.from(String(next)), { ifMatch: etag });
      writeSync(1, `${next}\n`);
    } catch (error) {
      if (!(error instanceof StoreError) || !['preconditionFailed', 'unavailable'].includes(error.kind)) throw error;
    }
  }
}

if (process.argv[1] === counterProgram) await countForever(process.argv[2] ?? '');
