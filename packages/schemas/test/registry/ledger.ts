/** A test registry with an in-memory topic, which writes and replays decisions and can simulate compaction. */
import type { Decision, Steps } from '../../src/registry/decision.ts';
import type { RegistryRecord } from '../../src/registry/records.ts';
import { register } from '../../src/registry/register.ts';
import type { SchemaVersion } from '../../src/registry/schema-version.ts';
import type { SchemaRequest } from '../../src/registry/schema-request.ts';
import type { RegistryState } from '../../src/registry/registry-state.ts';
import { newState } from './word-format.ts';

export class Ledger {
  readonly state: RegistryState = newState();
  readonly records: RegistryRecord[] = [];

  write<Result>(decision: Decision<Result>): Result {
    this.append(...decision.records);
    return decision.result;
  }

  append(...records: readonly RegistryRecord[]): void {
    this.records.push(...records);
    for (const record of records) this.state.replay(record);
  }

  register(subject: string, text: string, more: Partial<SchemaRequest> = {}): SchemaVersion {
    return this.write(allSteps(register(this.state, schemaRequest(subject, text, more))));
  }

  /** Returns the state of a broker that reads the topic after compaction has also removed the tombstones. */
  compacted(): RegistryState {
    const last = new Map<string, RegistryRecord>();
    for (const record of this.records) {
      last.delete(record.key);
      if (record.value !== null) last.set(record.key, record);
    }
    const state = newState();
    for (const record of last.values()) state.replay(record);
    return state;
  }
}

export function schemaRequest(subject: string, text: string, more: Partial<SchemaRequest> = {}): SchemaRequest {
  const nothing = { references: [], metadata: null, ruleSet: null, version: null, id: null };
  return { subject, text, type: 'AVRO', isNormalized: false, isForced: false, mayRead: () => true, ...nothing, ...more };
}

export function allSteps<Result>(steps: Steps<Result>): Result {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

/** Returns a comparable snapshot of the state, excluding the highest id. */
export function snapshotOf(state: RegistryState): unknown {
  return {
    subjects: state.subjects.map((subject) => [
      subject,
      state.versions(subject).map(({ version, id, isDeleted, content: { text } }) => ({ version, id, isDeleted, text })),
    ]),
    configs: [...state.configs].toSorted(byName),
    modes: [...state.modes].toSorted(byName),
    contexts: [...state.contexts].sort(),
  };
}

function byName([a]: readonly [string | null, unknown], [b]: readonly [string | null, unknown]): number {
  return (a ?? '') < (b ?? '') ? -1 : 1;
}
