/**
 * One library's application: a producer, and three consumer groups.
 *
 * Two groups read the producer's busy topic, one with a single member and one with two. The third reads a topic that is idle
 * while a fault happens.
 */
import { join } from 'node:path';
import type { Command } from '../matrix/client.ts';
import { Deliveries, type Damage, type SentRecord, type Window } from './deliveries.ts';
import type { Library } from './libraries.ts';
import { Program } from './program.ts';

export const busyPartitions = 6;
export const idlePartitions = 3;
export const idleTopic = 'idle';

const groupKinds = { single: 1, pair: 2, idle: 1 } as const;
export type GroupKind = keyof typeof groupKinds;

/** The committed offset of each partition, by group id. */
export type CommittedOffsets = ReadonlyMap<string, ReadonlyMap<number, number>>;

export interface GroupOutcome extends Damage {
  readonly group: GroupKind;
  /** `stalled` means that records no longer arrive, and `uncommitted` that they arrive but are not committed. */
  readonly state: 'recovered' | 'crashed' | 'stalled' | 'uncommitted';
}

export interface ApplicationOptions extends Pick<Library, 'name' | 'recordsPerSend'> {
  readonly command: Command;
  readonly bootstrap: string;
  readonly logDirectory: string;
  readonly idleRecords: ReadonlyMap<string, SentRecord>;
  /** Returns a new group id that starts with the prefix. */
  readonly newGroupId: (prefix: string) => string;
}

interface Group {
  readonly kind: GroupKind;
  readonly id: string;
  readonly members: readonly Program[];
  readonly deliveries: Deliveries;
}

export class Application {
  readonly name: string;
  readonly #options: ApplicationOptions;
  readonly #sent = new Map<string, SentRecord>();
  readonly #groups = new Map<GroupKind, Group>();
  #unsent: string[] = [];
  #nextId = 0;
  #producer: Program;
  /** A producer gets one record, and no more until it has responded. It would otherwise start with a backlog. */
  #producerState: 'new' | 'starting' | 'ready' = 'new';

  constructor(options: ApplicationOptions) {
    this.name = options.name;
    this.#options = options;
    this.#producer = this.#startProducer();
    for (const kind of Object.keys(groupKinds) as GroupKind[]) this.#startGroup(kind);
  }

  get groupIds(): string[] {
    return Array.from(this.#groups.values(), ({ id }) => id);
  }

  get hasStarted(): boolean {
    return this.#producerState === 'ready' || this.#producer.crash !== null;
  }

  sendNext(): void {
    if (this.#producerState === 'starting') return;
    this.#unsent.push(`r${this.#nextId++}`);
    if (this.#unsent.length < (this.#options.recordsPerSend ?? 1)) return;
    for (const id of this.#unsent) this.#sent.set(id, { sentMs: performance.now(), state: 'pending' });
    this.#producer.writeLine(this.#unsent.join(' '));
    this.#unsent = [];
    if (this.#producerState === 'new') this.#producerState = 'starting';
  }

  outcomes(window: Window, committed: CommittedOffsets): GroupOutcome[] {
    return Array.from(this.#groups.values(), (group) => {
      const state = this.#stateOf(group, window, committed);
      return { group: group.kind, state, ...group.deliveries.damageIn(window, state === 'recovered') };
    });
  }

  /** Replaces what did not recover. A new group is used, because new members would wait for the sessions of the old ones. */
  replaceBroken(outcomes: readonly GroupOutcome[]): void {
    const broken = outcomes.filter(({ state }) => state !== 'recovered').map(({ group }) => group);
    if (this.#producer.crash !== null || (broken.includes('single') && broken.includes('pair'))) {
      this.#producer.kill();
      for (const [id, { state }] of this.#sent) if (state === 'pending') this.#sent.delete(id);
      this.#producer = this.#startProducer();
    }
    for (const kind of broken) this.#startGroup(kind);
  }

  stop(): void {
    this.#producer.kill();
    for (const { members } of this.#groups.values()) for (const member of members) member.kill();
  }

  #stateOf({ kind, id, members, deliveries }: Group, window: Window, committed: CommittedOffsets): GroupOutcome['state'] {
    const programs = kind === 'idle' ? members : [...members, this.#producer];
    if (programs.some(({ crash }) => crash !== null)) return 'crashed';
    const isPending = ({ state, sentMs }: SentRecord): boolean => state === 'pending' && sentMs <= window.endMs;
    const isProducerStuck = kind !== 'idle' && [...this.#sent.values()].some(isPending);
    if (isProducerStuck || !deliveries.hasDeliveredAfter(window.endMs)) return 'stalled';
    return deliveries.hasCommittedAfter(window.endMs, committed.get(id) ?? new Map()) ? 'recovered' : 'uncommitted';
  }

  #startProducer(): Program {
    this.#producerState = 'new';
    return this.#start('producer', this.name, 'none', ([state, id = '']) => {
      this.#producerState = 'ready';
      const record = this.#sent.get(id);
      if (record !== undefined) record.state = state === 'sent' ? 'sent' : 'failed';
    });
  }

  #startGroup(kind: GroupKind): void {
    for (const member of this.#groups.get(kind)?.members ?? []) member.kill();
    const { name } = this;
    const id = this.#options.newGroupId(`${name}-${kind}`);
    const deliveries =
      kind === 'idle' ? new Deliveries(this.#options.idleRecords, idlePartitions) : new Deliveries(this.#sent, busyPartitions);
    const members = Array.from({ length: groupKinds[kind] }, () =>
      this.#start('consumer', kind === 'idle' ? idleTopic : name, id, ([, partition, offset, recordId = '']) => {
        deliveries.add(recordId, Number(partition), Number(offset), performance.now());
      }),
    );
    this.#groups.set(kind, { kind, id, members, deliveries });
  }

  #start(role: 'producer' | 'consumer', topic: string, groupId: string, onReport: (words: readonly string[]) => void): Program {
    const { command, bootstrap, logDirectory } = this.#options;
    const { name } = this;
    const logFile = join(logDirectory, `${role === 'producer' ? `${name}-producer` : groupId}.log`);
    return new Program({ ...command, args: [...command.args, bootstrap, topic, groupId, name, role] }, logFile, onReport);
  }
}
