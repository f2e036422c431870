/**
 * Controls the misbehave.c library in a broker, which delays or fails system calls and shifts the wall clock. Rules take effect
 * immediately and survive a broker restart.
 */
import { closeSync, existsSync, openSync, readSync, writeFileSync, writeSync } from 'node:fs';
import { constants } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { LaunchCommand } from '@jackdaw/harness';
import type { BrokerLayout } from '../sides/side.ts';
import { compileLibrary, withLibrary } from './compile.ts';

const source = fileURLToPath(new URL('../../../../test/faults/preload/misbehave.c', import.meta.url));

/** Rules apply to the files below the data directory. The control file is beside it. */
type Disk = Pick<BrokerLayout, 'dataDir'>;

export interface Rule {
  readonly call: 'write' | 'sync' | 'read';
  /** The error that the call fails with. If omitted, the call is only delayed. */
  readonly error?: 'EIO' | 'ENOSPC';
  /** The range from which each call's delay is drawn. */
  readonly delayMs?: readonly [number, number];
  /** Queues the calls that exceed this rate, as a network volume does. Unlimited by default. */
  readonly maxPerSecond?: number;
  /** The probability that a matching call is affected. Defaults to 1. */
  readonly chance?: number;
  /** The maximum number of calls to affect. Unlimited by default. */
  readonly times?: number;
  /** A substring that the path under the data directory must contain. By default, all paths match. */
  readonly part?: string;
}

/** Blocks every sync until the rule is removed. */
export const hangingSyncs: Rule = { call: 'sync', delayMs: [3_600_000, 3_600_000] };

// The layout of the control file, which must match misbehave.c.
const magic = 0x3130454256414853n;
const calls = { write: 1, sync: 2, read: 3 } as const;
const rulesAt = 16;
const ruleBytes = 128;
const maxRules = 8;
const struckAt = 24;
const partAt = 32;

export function buildMisbehaviour(directory: string): string {
  return compileLibrary(source, directory);
}

/** Returns the broker's command with the library preloaded. */
export function underMisbehaviour(library: string, broker: Disk, command: LaunchCommand): LaunchCommand {
  const control = controlOf(broker);
  if (!existsSync(control)) writeFileSync(control, emptyControl());
  return withLibrary(command, library, { MISBEHAVE_ROOT: broker.dataDir, MISBEHAVE_CONTROL: control });
}

/** Replaces all rules, and resets the count that {@link struckOf} returns. */
export function misbehave(broker: Disk, rules: readonly Rule[]): void {
  if (rules.length > maxRules) throw new RangeError(`${rules.length} rules; ${maxRules} are possible`);
  const file = openSync(controlOf(broker), 'r+');
  for (let i = 0; i < maxRules; i++) {
    const at = rulesAt + i * ruleBytes;
    const rule = rules[i];
    writeSync(file, Buffer.alloc(ruleBytes), 0, ruleBytes, at);
    if (rule === undefined) continue;
    const bytes = encodeRule(rule);
    // Write the call type last, because it activates the rule.
    writeSync(file, bytes, 4, ruleBytes - 4, at + 4);
    writeSync(file, bytes, 0, 4, at);
  }
  closeSync(file);
}

/** Returns the number of calls affected since the rules were set. */
export function struckOf(broker: Disk): number {
  const file = openSync(controlOf(broker), 'r');
  const bytes = Buffer.alloc(rulesAt + maxRules * ruleBytes);
  readSync(file, bytes, 0, bytes.length, 0);
  closeSync(file);
  let struck = 0;
  for (let i = 0; i < maxRules; i++) struck += bytes.readUInt32LE(rulesAt + i * ruleBytes + struckAt);
  return struck;
}

/** Sets the offset between the broker's wall clock and the real time. */
export function shiftClock(broker: Disk, byMs: number): void {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(BigInt(Math.round(byMs)) * 1_000_000n);
  const file = openSync(controlOf(broker), 'r+');
  writeSync(file, bytes, 0, 8, 8);
  closeSync(file);
}

function encodeRule({
  call,
  error,
  delayMs = [0, 0],
  maxPerSecond = 0,
  chance = 1,
  times = 0xffff_ffff,
  part = '',
}: Rule): Buffer {
  const bytes = Buffer.alloc(ruleBytes);
  bytes.writeUInt32LE(calls[call], 0);
  bytes.writeInt32LE(error === undefined ? 0 : constants.errno[error], 4);
  bytes.writeUInt32LE(Math.round(chance * 1_000_000), 8);
  bytes.writeUInt32LE(times, 12);
  bytes.writeUInt32LE(delayMs[0] * 1_000, 16);
  bytes.writeUInt32LE(delayMs[1] * 1_000, 20);
  bytes.writeUInt32LE(maxPerSecond, 28);
  bytes.write(part, partAt, ruleBytes - partAt - 1, 'utf8');
  return bytes;
}

function emptyControl(): Buffer {
  const bytes = Buffer.alloc(rulesAt + maxRules * ruleBytes);
  bytes.writeBigUInt64LE(magic);
  return bytes;
}

function controlOf({ dataDir }: Disk): string {
  return `${dataDir}.misbehave`;
}
