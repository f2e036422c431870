/**
 * The worker thread that converts records with a schema to JSON and back, for the console and for the HTTP gateway. It gets the
 * conversions that may take too long for the event loop.
 */
import { limitTable, type Clock, type Limits, type Timers } from '@jackdaw/base';
import type { ConversionTask, Converted } from '@jackdaw/gateway';
import { ApiError, unavailable } from '@jackdaw/http';
import { schemaThreadLimits } from '../../runtime/platform/schema-thread-limits.ts';
import { TaskThread } from '../../runtime/platform/task-thread.ts';

export type ConversionThread = TaskThread<ConversionTask, Converted>;

const program = new URL('../../../data-thread.cjs', import.meta.url);

export function newConversionThread(clock: Clock, timers: Timers, limits: Limits): ConversionThread {
  const timeout = (): string => `${limits.valueOf('schemaWorkTime')} ms (${limitTable.schemaWorkTime.key})`;
  return new TaskThread({
    clock,
    timers,
    program,
    ...schemaThreadLimits(limits),
    // Copy the bytes, because they are a view into the request's buffer, all of which would be sent to the thread.
    pack: (task) => ({ message: { ...task, bytes: new Uint8Array(task.bytes) }, transfer: [] }),
    tooLong: ({ schema: { id } }) => failure(`converting data with schema ${id} timed out after ${timeout()}`),
    failed: ({ message }) => failure(`this data cannot be converted: ${message}`),
    busy: unavailable,
    stopping: () => unavailable('the broker is stopping'),
  });
}

function failure(problem: string): ApiError {
  return new ApiError(503, 'CONVERSION_FAILED', `${problem}; simplify the schema or the data, or use a Kafka client`);
}
