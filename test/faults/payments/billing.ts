/**
 * Runs one of the manual's payment programs, with a fake bank and a consumer of its three topics.
 *
 * The bank rejects the first n % 5 attempts of payment n, so one payment in five ends up in the dead-letter topic. The program
 * is restarted whenever it exits.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Consumer, type Cluster, type ConsumedRecord } from '@jackdaw/client';
import type { LaunchCommand } from '@jackdaw/harness';
import type { Ledger, Seen } from './ledger.ts';
import type { Language } from './programs.ts';

export const delaysMs = [300, 600, 1_200];

export function topicsOf(language: Language) {
  return { payments: `payments-${language}`, retry: `payments-${language}.retry`, dead: `dlq.payments-${language}` };
}

export class Billing {
  readonly language: Language;
  readonly ledger: Ledger = { delaysMs, sent: 0, payments: [], retries: [], deadLetters: [], paid: [], restarts: 0 };
  readonly #command: LaunchCommand;
  readonly #outputFile: string;
  readonly #tries = new Map<number, number>();
  readonly #consumer: Consumer;
  readonly #reading: Promise<void>;
  #child: ChildProcess;
  #isClosed = false;

  constructor(language: Language, options: { command: LaunchCommand; client: Cluster; outputFile: string }) {
    this.language = language;
    this.#command = options.command;
    this.#outputFile = options.outputFile;
    this.#consumer = new Consumer(options.client, { isolationLevel: 'read_committed' });
    this.#consumer.assign(Object.values(topicsOf(language)).map((topic) => ({ topic, partition: 0, start: 0 })));
    this.#reading = this.#read();
    this.#child = this.#start();
    process.on('exit', () => this.#child.kill('SIGKILL'));
  }

  /** Returns the verifying consumer's position in the topic. */
  position(topic: string): number {
    return this.#consumer.position(topic, 0) ?? 0;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#child.kill('SIGKILL')) await once(this.#child, 'exit');
    await this.#consumer.close();
    await this.#reading;
  }

  #start(): ChildProcess {
    const { file, args, env } = this.#command;
    const child = spawn(file, args, { env });
    child.stderr.on('data', (data: Buffer) => appendFileSync(this.#outputFile, data));
    // The program may exit before it reads the bank's reply.
    child.stdin.on('error', () => undefined);
    createInterface(child.stdout).on('line', (line) => {
      appendFileSync(this.#outputFile, `${line}\n`);
      if (line.startsWith('try ')) child.stdin.write(this.#pays(Number(line.slice('try '.length))) ? 'yes\n' : 'no\n');
    });
    child.on('exit', () => {
      if (this.#isClosed) return;
      this.ledger.restarts++;
      this.#child = this.#start();
    });
    return child;
  }

  #pays(payment: number): boolean {
    const before = this.#tries.get(payment) ?? 0;
    this.#tries.set(payment, before + 1);
    const rejections = payment % (delaysMs.length + 2);
    if (rejections > delaysMs.length || before < rejections) return false;
    this.ledger.paid.push(payment);
    return true;
  }

  async #read(): Promise<void> {
    const { payments, retry } = topicsOf(this.language);
    const { ledger } = this;
    while (!this.#isClosed) {
      for (const record of await this.#consumer.poll(1_000)) {
        const list = record.topic === payments ? ledger.payments : record.topic === retry ? ledger.retries : ledger.deadLetters;
        list.push(seen(record));
      }
    }
  }
}

function seen({ value, headers, timestamp }: ConsumedRecord): Seen {
  const numberOf = (bytes: Uint8Array | null | undefined): number => Number(Buffer.from(bytes ?? []).toString());
  const attempt = numberOf(headers.find(({ key }) => key === 'retry-attempt')?.value);
  return { payment: numberOf(value), attempt, writtenMs: timestamp, readMs: Date.now() };
}
