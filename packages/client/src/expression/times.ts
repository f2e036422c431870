/**
 * The function `time()`. Its result can be compared with a number of milliseconds, such as `timestamp`, and with an ISO 8601
 * text, such as an Avro date or timestamp. Times are compared to the nanosecond, and one without a zone is in UTC.
 */
import { parseTimestamp } from '@jackdaw/base';
import type { Environment } from '@marcbachmann/cel-js';
import { conformingPrefix } from './conformance.ts';
import { numberIn, orderings } from './numeric-strings.ts';

class Time {
  readonly ms: bigint | number;
  /** The nanoseconds beyond `ms`. */
  readonly nanos: number;

  constructor(ms: bigint | number, nanos = 0) {
    this.ms = ms;
    this.nanos = nanos;
  }
}

type Operand = Time | string | bigint | number;

export function registerTimes(environment: Environment): void {
  environment.registerType('Time', Time);
  environment.registerFunction('time(string): Time', parseTime);
  environment.registerFunction(`${conformingPrefix}int(Time): int`, ({ ms }: Time) => BigInt(ms));
  environment.registerFunction(`${conformingPrefix}double(Time): double`, ({ ms }: Time) => Number(ms));
  for (const type of ['Time', 'string', 'int', 'double']) {
    // cel-js derives `!=` and the swapped operands from `==`.
    environment.registerOperator(`Time == ${type}`, (a: Time, b: Operand) => compare(a, b) === 0);
    for (const [operator, holds] of orderings) {
      const evaluate = (a: Operand, b: Operand): boolean => holds(compare(a, b), 0);
      environment.registerOperator(`Time ${operator} ${type}`, evaluate);
      if (type !== 'Time') environment.registerOperator(`${type} ${operator} Time`, evaluate);
    }
  }
}

function parseTime(text: string): Time {
  const ms = parseTimestamp(text, { isUtcByDefault: true });
  if (typeof ms === 'string') throw new RangeError(ms);
  // `parseTimestamp` drops the digits beyond milliseconds.
  return new Time(ms, Number(/:\d\d[.,]\d{3}(\d{1,6})/.exec(text)?.[1]?.padEnd(6, '0') ?? 0));
}

/** Returns a negative number, zero or a positive number if `a` is before, at or after `b`. */
function compare(a: Operand, b: Operand): number {
  const [x, y] = [timeOf(a), timeOf(b)];
  if (Number.isNaN(x.ms) || Number.isNaN(y.ms)) return Number.NaN;
  return x.ms < y.ms ? -1 : x.ms > y.ms ? 1 : x.nanos - y.nanos;
}

function timeOf(operand: Operand): Time {
  if (operand instanceof Time) return operand;
  if (typeof operand !== 'string') return new Time(operand);
  const ms = numberIn(operand);
  return ms === null ? parseTime(operand) : new Time(ms);
}
