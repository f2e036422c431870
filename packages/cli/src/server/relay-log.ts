/**
 * Copies a supervised broker's log to the supervisor's standard output. With a single writer there, the brokers' lines cannot cut
 * into each other, however long they are.
 */
import type { Readable } from 'node:stream';
import type { LineOutput } from '@jackdaw/broker';

/**
 * While the output is stalled, the supervisor stops reading, so that each broker drops and counts its own lines. It reads on once
 * the broker has exited, because a restart waits for the end of the log. An incomplete last line is discarded.
 */
export function relayLog(log: Readable, output: Pick<LineOutput, 'write' | 'onceDrained'>, hasExited: () => boolean): void {
  let incomplete = '';
  log.setEncoding('utf8').on('data', (text: string) => {
    const lines = (incomplete + text).split('\n');
    incomplete = lines.pop() ?? '';
    let isWritten = true;
    for (const line of lines) isWritten = output.write(`${line}\n`);
    if (isWritten || hasExited()) return;
    log.pause();
    output.onceDrained(() => log.resume());
  });
}
