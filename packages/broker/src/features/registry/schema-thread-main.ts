/**
 * The thread that parses and compares schemas for the registry, one task after another. `npm run build` bundles it into one file.
 */
import { parentPort } from 'node:worker_threads';
import { SchemaWorker, type SchemaWork, type WorkResult } from '@jackdaw/registry';
import { schemaFormats } from './schema-formats.ts';

const worker = new SchemaWorker(schemaFormats);

parentPort?.on('message', (work: SchemaWork) => {
  parentPort?.postMessage(worker.do(work) satisfies WorkResult);
});
