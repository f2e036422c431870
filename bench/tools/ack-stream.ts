/**
 * Runs Kafka's verifiable-producer at a steady rate and collects its acknowledgement times, to measure outages while brokers
 * are killed.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { adopt, until } from '@jackdaw/harness';
import { javaArguments } from '../../test/peer/java.ts';
import { BenchError } from '../run/bench-error.ts';

const recordsPerSecond = 200;
const pollMs = 20;

export class AckStream {
  readonly #child: ChildProcess;
  /** The acknowledgement times in milliseconds, on the client's wall clock. */
  readonly #acks: number[] = [];
  /** For each acknowledged record, the earliest time at which the producer's fixed rate allowed it to be sent. */
  readonly #dueTimes: number[] = [];
  #startedAtMs = 0;
  #stderrTail = '';

  constructor(bootstrap: string, topic: string) {
    const args = ['--bootstrap-server', bootstrap, '--topic', topic, '--throughput', String(recordsPerSecond), '--acks', '-1'];
    const javaArgs = javaArguments('tool', 'org.apache.kafka.tools.VerifiableProducer', args);
    this.#child = adopt(spawn('java', javaArgs, { stdio: ['ignore', 'pipe', 'pipe'] }));
    this.#child.stderr?.on('data', (chunk: Buffer) => (this.#stderrTail = (this.#stderrTail + chunk.toString()).slice(-500)));
    if (this.#child.stdout !== null) createInterface({ input: this.#child.stdout }).on('line', (line) => this.#onLine(line));
  }

  get count(): number {
    return this.#acks.length;
  }

  /**
   * Waits until `count` records that were sent at or after `sinceMs` have been acknowledged. Earlier records do not count,
   * because a client with a backlog can report hundreds of acknowledgements from a broker that has already failed.
   */
  async whenAcked(sinceMs: number, count: number, timeoutMs: number): Promise<void> {
    const isAcked = (): boolean => {
      if (this.#dueTimes.filter((atMs) => atMs >= sinceMs).length >= count) return true;
      if (this.#child.exitCode !== null) throw new BenchError(`verifiable-producer ended: ${this.#stderrTail}`);
      return false;
    };
    await until(`${count} acknowledgements`, isAcked, { timeoutMs, intervalMs: pollMs });
  }

  /** Returns the longest gap between consecutive acknowledgements that ends at or after `sinceMs`. */
  longestGapMs(sinceMs: number): number {
    return longestGapMs(this.#acks, sinceMs);
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, 'exit');
    this.#child.kill('SIGKILL');
    await ended;
  }

  #onLine(line: string): void {
    const atMs = Number(/"timestamp":(\d+)/.exec(line)?.[1]);
    if (line.includes('"startup_complete"')) this.#startedAtMs = atMs;
    if (!line.includes('"producer_send_success"')) return;
    // The producer numbers its records from 0, and sends the number as the value.
    const index = Number(/"value":"(\d+)"/.exec(line)?.[1]);
    this.#acks.push(atMs);
    this.#dueTimes.push(this.#startedAtMs + (index * 1000) / recordsPerSecond);
  }
}

/** Returns the longest gap between consecutive times that ends at or after `sinceMs`. `times` must be ascending. */
export function longestGapMs(times: readonly number[], sinceMs: number): number {
  let longest = 0;
  for (let i = 1; i < times.length; i++) {
    const at = times[i] as number;
    if (at >= sinceMs) longest = Math.max(longest, at - (times[i - 1] as number));
  }
  return longest;
}
