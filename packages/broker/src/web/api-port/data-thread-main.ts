/**
 * The thread that converts large records for the HTTP gateway, one task after another. `npm run build` bundles it into one file.
 */
import { parentPort } from 'node:worker_threads';
import { expectDefined } from '@jackdaw/base';
import { DataConverter, type ConversionTask, type Converted } from '@jackdaw/gateway';

const converter = new DataConverter('full');

parentPort?.on('message', (task: ConversionTask) => {
  parentPort?.postMessage(expectDefined(converter.convert(task), 'a full converter never gives up') satisfies Converted);
});
