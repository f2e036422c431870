/**
 * Starts an in-process cluster as a test would, and prints the startup time in milliseconds. It is a separate program so that
 * no other benchmark has warmed up its code.
 *
 *   node dist/bench/rows/p08-in-process.js BROKERS
 */
import { startCluster } from '@jackdaw/testing';

const began = performance.now();
const cluster = await startCluster({ brokers: Number(process.argv[2] ?? 1) });
console.log(Math.round(performance.now() - began));
await cluster.stop();
process.exit();
