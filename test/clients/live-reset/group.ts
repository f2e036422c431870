/** Runs the members of a group, restarts those that exit, and collects what they print. */
import { TestProcess } from '@jackdaw/harness';
import type { Command } from '../matrix/client.ts';

const restartDelayMs = 3_000;

export class Group {
  readonly id: string;
  /** The offsets that the members have processed, by partition and in order of arrival. */
  readonly offsets: number[][] = [[], [], [], []];
  /** The errors and callbacks that the members have reported. */
  readonly events = new Set<string>();
  exits = 0;
  readonly #members = new Map<number, TestProcess>();
  #isStopped = false;

  constructor(id: string, command: Command, members: readonly number[] = [1, 2]) {
    this.id = id;
    for (const member of members) this.#start(member, command);
  }

  get errorOutput(): string {
    return [...this.#members.values()].map(({ stderr }) => stderr.slice(-500)).join('\n');
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([...this.#members.values()].map((member) => member.stop('SIGKILL')));
  }

  #start(member: number, command: Command): void {
    if (this.#isStopped) return;
    const args = command.args.map((arg) => arg.replace('MEMBER', String(member)));
    const env = { ...process.env, ...command.env };
    const started = new TestProcess({ file: command.file, args, env }, { name: this.id, cwd: command.cwd ?? '.' });
    this.#members.set(member, started);
    let rest = '';
    started.child.stdout?.on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) this.#onLine(line);
    });
    void started.ended.then(() => {
      if (this.#isStopped) return;
      this.exits++;
      setTimeout(() => this.#start(member, command), restartDelayMs).unref();
    });
  }

  #onLine(line: string): void {
    const [kind, partition, offset] = line.split(' ');
    if (kind === 'record') this.offsets[Number(partition)]?.push(Number(offset));
    else if (kind === 'event') this.events.add(line.slice('event '.length).replaceAll(/\d+/g, 'N').slice(0, 80));
  }
}
