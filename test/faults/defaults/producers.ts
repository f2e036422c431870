/** The default producers of the client libraries, and which of their records the brokers have acknowledged. */
import { join } from 'node:path';
import { expectDefined } from '@jackdaw/base';
import { libraries } from '../../clients/failover/libraries.ts';
import { Program } from '../../clients/failover/program.ts';
import type { Command } from '../../clients/matrix/client.ts';
import { kafkaPython } from '../../clients/matrix/clients/python.ts';
import { withDriver } from '../../clients/live-reset/consumers.ts';

/** `compiled` libraries build librdkafka when they are installed, which takes many minutes. */
export const runtimes = ['node', 'python', 'java', 'go', 'compiled'] as const;

export interface ProducerKind {
  /** Also the name of its topic. */
  readonly name: string;
  /** The name that the failover measurement's programs know the library by. */
  readonly driverName: string;
  readonly runtime: (typeof runtimes)[number];
  readonly install: () => Promise<Command>;
  readonly recordsPerSend: number;
  /** Why no broker can keep this producer from losing records, or null. */
  readonly exemption: string | null;
}

function kindOf(name: string, runtime: ProducerKind['runtime'], exemption: string | null = null): ProducerKind {
  const library = libraries.find((one) => one.name === name);
  const { install, recordsPerSend = 1 } = expectDefined(library, `${name} has an application`);
  return { name, driverName: name, runtime, install, recordsPerSend, exemption };
}

export const producerKinds: readonly ProducerKind[] = [
  kindOf('kafkajs', 'node'),
  kindOf('kafkajs-batches', 'node', 'kafkajs skips partitions when it retries a send to several'),
  kindOf('nestjs', 'node'),
  kindOf('platformatic', 'node'),
  kindOf('confluent-kafka', 'python'),
  kindOf('kafka-python', 'python'),
  // Unlike version 3, it uses acks=1.
  {
    ...kindOf('kafka-python', 'python'),
    name: 'kafka-python-2',
    install: () => withDriver('application.py')(kafkaPython, '2.3.3'),
  },
  kindOf('aiokafka', 'python'),
  kindOf('java', 'java'),
  kindOf('franz-go', 'go'),
  kindOf('sarama', 'go'),
  kindOf('kafka-go', 'go', 'its default is acks=0'),
  kindOf('confluent-javascript', 'compiled'),
  kindOf('node-rdkafka', 'compiled'),
  kindOf('rdkafka', 'compiled'),
];

/** Bounds the backlog that a producer has after an outage. */
const maxPending = 100;
/** A library that reports nothing for this long is restarted, as an application's liveness check would do. */
const maxSilenceMs = 45_000;

export class RunningProducer {
  readonly kind: ProducerKind;
  /** The ids of the records, in the order of their acknowledgements. */
  readonly acknowledged: string[] = [];
  failedSends = 0;
  restarts = 0;
  readonly #command: Command;
  readonly #logFile: string;
  readonly #pending = new Set<string>();
  #program: Program;
  #lastReportMs = performance.now();
  #nextId = 0;

  constructor(kind: ProducerKind, command: Command, bootstrap: string, logDirectory: string) {
    this.kind = kind;
    this.#command = { ...command, args: [...command.args, bootstrap, kind.name, 'none', kind.driverName, 'producer'] };
    this.#logFile = join(logDirectory, `${kind.name}.log`);
    this.#program = this.#start();
  }

  sendNext(): void {
    if (this.#program.crash !== null || performance.now() - this.#lastReportMs > maxSilenceMs) this.#restart();
    if (this.#pending.size >= maxPending) return;
    const ids = Array.from({ length: this.kind.recordsPerSend }, () => `r${this.#nextId++}`);
    for (const id of ids) this.#pending.add(id);
    this.#program.writeLine(ids.join(' '));
  }

  stop(): void {
    this.#program.kill();
  }

  #restart(): void {
    this.stop();
    this.restarts++;
    this.#pending.clear();
    this.#lastReportMs = performance.now();
    this.#program = this.#start();
  }

  #start(): Program {
    return new Program(this.#command, this.#logFile, ([state, id = '']) => {
      this.#lastReportMs = performance.now();
      this.#pending.delete(id);
      if (state === 'sent') this.acknowledged.push(id);
      else this.failedSends++;
    });
  }
}
