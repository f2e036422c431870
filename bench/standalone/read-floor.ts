/**
 * Measures the lower bound on the cost of serving records in Node. The server only reads a file from the page cache and writes
 * it to a socket, one megabyte per request. It prints the CPU time per GB, for comparison with rows P5 and P20.
 *
 * The client runs in a child process, so its CPU time is not counted.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { installNodeRsCrc32c } from '@jackdaw/codecs';
import { crc32c } from '@jackdaw/protocol';

const responseBytes = 1 << 20;
const responsesPerFile = 512;
const responseCount = 4_096;
const ways = ['from memory', 'from a file', 'from a file, with its CRC checked'] as const;

const [readerPort] = process.argv.slice(2);
if (readerPort === undefined) await measureAll();
else runClient(Number(readerPort));

async function measureAll(): Promise<void> {
  installNodeRsCrc32c();
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-floor-'));
  try {
    const path = join(directory, 'segment');
    writeFileSync(path, Buffer.alloc(responsesPerFile * responseBytes, 'x'), { flush: true });
    for (const way of ways) console.log(`${way}: ${(await cpuSecondsPerGb(path, way)).toFixed(2)} CPU-seconds for each GB`);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function cpuSecondsPerGb(path: string, way: (typeof ways)[number]): Promise<number> {
  const file = await open(path);
  const bytes = Buffer.alloc(responseBytes);
  let served = 0;
  const nextResponse = async (): Promise<Buffer> => {
    if (way !== 'from memory') await file.read(bytes, 0, responseBytes, (served++ % responsesPerFile) * responseBytes);
    if (way === 'from a file, with its CRC checked') crc32c(bytes);
    return bytes;
  };
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on('data', () => void nextResponse().then((response) => socket.write(response)));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const before = process.cpuUsage();
  await once(fork(fileURLToPath(import.meta.url), [String((server.address() as AddressInfo).port)]), 'exit');
  const { user, system } = process.cpuUsage(before);
  server.close();
  await file.close();
  return (user + system) / 1e6 / ((responseCount * responseBytes) / 1e9);
}

function runClient(port: number): void {
  let receivedBytes = 0;
  const callback = (sizeBytes: number): boolean => {
    receivedBytes += sizeBytes;
    if (receivedBytes === responseCount * responseBytes) socket.end();
    else if (receivedBytes % responseBytes === 0) socket.write('?');
    return true;
  };
  const socket = connect({ host: '127.0.0.1', port, noDelay: true, onread: { buffer: Buffer.alloc(responseBytes), callback } });
  socket.write('?');
}
