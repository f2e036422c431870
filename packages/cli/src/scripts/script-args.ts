/**
 * Parses a command line the way that Kafka's tools do, which differs from the rest of the CLI: an option has one or two dashes,
 * may contain dots, and takes the next argument as its value even if that starts with a dash.
 */
import { pushAll } from '@jackdaw/base';
import { UsageError } from '../failure.ts';
import { parseLong } from '../input/quantities.ts';
import { nearestOption } from '../input/suggest.ts';

export type ScriptOption =
  | {
      /** An `optional` value is taken only if it does not start with a dash, and so are all `values` after the first. */
      readonly takes: 'nothing' | 'value' | 'values' | 'optional';
      readonly describe: string;
      readonly aliases?: readonly string[];
    }
  /** An option of Kafka's tool that Jackdaw cannot honor. `alternative` says what to do instead. */
  | { readonly alternative: string; readonly aliases?: readonly string[] };

/** The options by name, without dashes. */
export type ScriptOptions = Readonly<Record<string, ScriptOption>>;

export class ScriptArgs {
  /** The arguments that belong to no option. */
  readonly operands: readonly string[];
  /** The names of the given options, in order and with repetitions. */
  readonly names: string[] = [];
  readonly #values = new Map<string, string[]>();

  /** Throws UsageError. */
  constructor(argv: readonly string[], options: ScriptOptions) {
    const operands: string[] = [];
    const rest = [...argv];
    for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
      const [, given, attached] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(arg) ?? [];
      if (arg === '--') pushAll(operands, rest.splice(0));
      else if (given === undefined) operands.push(arg);
      else this.#addOption(findOption(given, options), attached, rest);
    }
    this.operands = operands;
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  /** Returns the values of an option that may be repeated. */
  values(name: string): readonly string[] {
    return this.#values.get(name) ?? [];
  }

  /** Returns the value of an option that must not be repeated. */
  value(name: string): string | undefined {
    const values = this.values(name);
    if (values.length > 1) throw new UsageError(`--${name} is given ${values.length} times, but takes only one value`);
    return values[0];
  }

  required(name: string): string {
    const value = this.value(name);
    if (value === undefined) throw new UsageError(`Missing required argument "[${name}]"`, `add --${name}`);
    return value;
  }

  integer(name: string): number | undefined {
    const value = this.value(name);
    if (value === undefined) return undefined;
    if (/^[+-]?\d+$/.test(value)) return parseLong(value, `--${name}`);
    throw new UsageError(`--${name}: "${value}" is not an integer`);
  }

  #addOption([name, option]: readonly [string, ScriptOption], attached: string | undefined, rest: string[]): void {
    if ('alternative' in option) throw new UsageError(`--${name} is not supported`, option.alternative);
    if (option.takes === 'nothing' && attached !== undefined)
      throw new UsageError(`--${name} takes no value, but was given "${attached}"`);
    const needsValue = option.takes === 'value' || option.takes === 'values';
    const takesNext = needsValue || (option.takes === 'optional' && rest[0]?.startsWith('-') === false);
    const value = attached ?? (takesNext ? rest.shift() : undefined);
    if (value === undefined && needsValue) throw new UsageError(`--${name} requires a value`);
    this.names.push(name);
    const values = [...this.values(name), ...(value === undefined ? [] : [value])];
    if (option.takes === 'values') while (rest[0]?.startsWith('-') === false) pushAll(values, rest.splice(0, 1));
    this.#values.set(name, values);
  }
}

function findOption(given: string, options: ScriptOptions): readonly [string, ScriptOption] {
  const found = Object.entries(options).find(([name, { aliases }]) => name === given || aliases?.includes(given));
  if (found !== undefined) return found;
  const nearest = nearestOption(given, Object.keys(options));
  throw new UsageError(
    `${given} is not a recognized option`,
    nearest === undefined ? 'see --help' : `did you mean --${nearest}?`,
  );
}
