/**
 * Pre-faults the machine's free memory. A hypervisor may back a VM's pages only on first access, and may reclaim idle ones.
 * That was seen to cost 2 CPU seconds per GiB, charged to the next process that writes. At replication factor 3, it adds 6 s to
 * about 20 s per GB produced. So before each workload, a short-lived process touches the free memory. Linux reuses the most
 * recently freed pages first.
 */
import { spawn } from 'node:child_process';
import { freemem } from 'node:os';

/** The fraction of free memory to touch. The rest is headroom against swapping and the OOM killer. */
const share = 0.6;
const maxMib = 6 * 1024;
const chunkMib = 256;

const program = `
  const kept = [];
  for (let left = Number(process.argv[1]); left > 0; left--) kept.push(Buffer.allocUnsafeSlow(${chunkMib} << 20).fill(1));
`;

/** Touches the free memory and returns the elapsed seconds. A workload with a `scale` below 1 writes less, and needs less. */
export async function touchFreeMemory(scale = 1): Promise<number> {
  const allowedMib = Math.min(freemem(), process.constrainedMemory() || Infinity) / 2 ** 20;
  const chunks = Math.ceil(Math.min(allowedMib * share, maxMib * Math.min(1, scale)) / chunkMib);
  const began = performance.now();
  const child = spawn(process.execPath, ['--eval', program, String(chunks)], { stdio: 'ignore' });
  // Ignore failures: a child that ran out of memory has still touched what it could allocate.
  await new Promise<void>((resolve) => child.on('exit', () => resolve()).on('error', () => resolve()));
  return (performance.now() - began) / 1000;
}
