/**
 * Preloaded into a kafkajs program to inject faults around its EndTxn requests. COMMIT_FAULTS lists a fault for each of the
 * first requests, because a signal from outside would rarely hit those moments.
 */
import { createRequire } from 'node:module';

interface Broker {
  endTxn: (this: Broker, request: unknown) => Promise<unknown>;
}

const { prototype } = createRequire(import.meta.url)('kafkajs/src/broker') as { prototype: Broker };
const { endTxn } = prototype;
const faults = process.env['COMMIT_FAULTS']?.split(',') ?? [];

prototype.endTxn = async function (request) {
  const fault = faults.shift();
  if (fault !== undefined) await new Promise((resolve) => process.stdout.write(`fault: ${fault}\n`, resolve));
  if (fault === 'kill-before') process.kill(process.pid, 'SIGKILL');
  if (fault === 'freeze-before') process.kill(process.pid, 'SIGSTOP');
  if (fault === 'lose-request') throw new Error('the request was lost');
  const response = await endTxn.call(this, request);
  if (fault === 'kill-after') process.kill(process.pid, 'SIGKILL');
  if (fault === 'lose-response') throw new Error('the response was lost');
  return response;
};
