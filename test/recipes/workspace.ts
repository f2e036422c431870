/**
 * The place where one recipe is followed: three broker processes, and a directory in which the page's files are saved and its
 * commands run. The page's text is changed only by {@link Workspace.substitute}.
 */
import assert from 'node:assert/strict';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { environmentWithout, makeDirectory, TestProcess, untilWith, type LaunchCommand } from '@jackdaw/harness';
import { issueCertificate } from '@jackdaw/pki';
import { freePorts } from '@jackdaw/testing';
import { Terminal } from '../docs/terminal.ts';
import { FaultCluster } from '../faults/cluster.ts';

export const timeoutMs = 240_000;
export const until = untilWith({ timeoutMs, intervalMs: 1_000, shouldRetryErrors: true });

const brokerCount = 3;
const dayMs = 86_400_000;

export class Workspace {
  readonly brokers: FaultCluster;
  readonly directory: string;
  /** The admin ports, by broker id minus 1. */
  readonly adminPorts: readonly number[];
  readonly #terminal: Terminal;
  readonly #substitutions = new Map<string, string>();
  readonly #servers: { readonly server: TestProcess; readonly signal: NodeJS.Signals }[] = [];

  private constructor(directory: string, brokers: FaultCluster, adminPorts: readonly number[]) {
    this.directory = directory;
    this.brokers = brokers;
    this.adminPorts = adminPorts;
    this.#terminal = new Terminal(directory, { JACKDAW_BOOTSTRAP_SERVER: brokers.bootstrap.join(','), no_proxy: '*' });
    for (const [i, address] of brokers.bootstrap.entries()) {
      this.substitute(`localhost:${9092 + i}`, address);
      this.substitute(`localhost:${9644 + i}`, `127.0.0.1:${adminPorts[i]}`);
    }
  }

  /** Alert rules need a backup, and a TLS listener on each broker whose certificate expires in a day. */
  static async create(): Promise<Workspace> {
    const directory = makeDirectory('recipes');
    const ports = await freePorts(2 * brokerCount);
    const validity = { notBefore: new Date(Date.now() - dayMs), notAfter: new Date(Date.now() + dayMs) };
    const authority = issueCertificate({ commonName: 'test authority', usage: 'authority', ...validity });
    const server = issueCertificate({ commonName: 'broker', hosts: ['127.0.0.1'], usage: 'both', ...validity }, authority);
    const keystore = join(directory, 'broker.pem');
    writeFileSync(keystore, server.key + server.certificate);
    const brokers = await FaultCluster.start({
      brokers: brokerCount,
      settings: [
        'min.insync.replicas=2',
        `ssl.keystore.location=${keystore}`,
        'jackdaw.backup.enable=true',
        `jackdaw.backup.encryption.key=${'k'.repeat(32)}`,
        `jackdaw.store.url=${join(directory, 'store')}`,
      ],
      launch: ({ nodeId }, command) => ({
        ...command,
        args: command.args.map((arg) =>
          arg
            .replace(/^admin\.port=.*/, `admin.port=${ports[nodeId - 1]}`)
            .replace(/^listeners=.*/, `$&,SSL://127.0.0.1:${ports[brokerCount + nodeId - 1]}`),
        ),
      }),
    });
    return new Workspace(directory, brokers, ports.slice(0, brokerCount));
  }

  /** Replaces an address or a path of the page in all later files and commands. */
  substitute(shown: string, actual: string): void {
    this.#substitutions.set(shown, actual);
  }

  /** Replaces the page's `localhost:PORT` with a free port, and returns the new address. */
  async substitutePort(shownPort: number): Promise<string> {
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    this.substitute(`localhost:${shownPort}`, address);
    return address;
  }

  /** Saves a file in the directory, and returns its path. */
  save(name: string, text: string): string {
    const path = join(this.directory, name);
    writeFileSync(path, this.#substituted(text));
    return path;
  }

  /** Puts a program on the commands' PATH. It runs `command`, followed by its own arguments. */
  provide(name: string, command: readonly string[]): void {
    const quoted = command.map((arg) => `'${arg.replaceAll("'", String.raw`'\''`)}'`).join(' ');
    chmodSync(this.save(`.bin/${name}`, `#!/bin/sh\nexec ${quoted} "$@"\n`), 0o755);
  }

  /** Runs a shell command that must succeed, and returns its output. */
  async run(command: string): Promise<string> {
    const { code, output } = await this.#terminal.run(this.#substituted(command));
    assert.equal(code, 0, `${command}: exit code ${code}, and it printed\n${output}`);
    return output;
  }

  /** Runs a `jackdaw consume` command, and returns the lines of its standard output. */
  async consume(command: string): Promise<string[]> {
    await this.run(`${command} > consumed.txt`);
    return readFileSync(join(this.directory, 'consumed.txt'), 'utf8').split('\n').slice(0, -1);
  }

  /** Starts a shell command that keeps running. {@link close} stops it with the signal. */
  serve(command: string, signal: NodeJS.Signals = 'SIGKILL'): TestProcess {
    const path = [join(this.directory, '.bin'), process.env['PATH']].join(delimiter);
    const env = { ...environmentWithout(/^(KAFKA_|PG)|_proxy$/i), PATH: path };
    const launch: LaunchCommand = { file: 'sh', args: ['-c', `exec ${this.#substituted(command)}`], env };
    const server = new TestProcess(launch, { name: command, cwd: this.directory });
    this.#servers.push({ server, signal });
    return server;
  }

  /** Kills the leader of the topic's first partition. */
  async killLeader(topic: string): Promise<void> {
    await this.brokers.kill(await this.brokers.leaderOf(topic, 0));
  }

  /** The end of each server's output, to explain a failure. */
  get serverOutput(): string {
    return this.#servers.map(({ server }) => `${server.name}:\n${server.output.slice(-3_000)}\n`).join('');
  }

  async close(): Promise<void> {
    for (const { server, signal } of this.#servers.toReversed()) await server.stop(signal, timeoutMs);
    await this.brokers.stopAll('SIGKILL');
  }

  #substituted(text: string): string {
    return [...this.#substitutions].reduce((changed, [shown, actual]) => changed.replaceAll(shown, actual), text);
  }
}
