/**
 * The options that kafka-producer-perf-test and kafka-consumer-perf-test share.
 */
import { parseLong } from '../../input/quantities.ts';
import { connectionOptions } from '../connection-options.ts';
import type { ScriptArgs, ScriptOptions } from '../script-args.ts';

export const perfOptions: ScriptOptions = {
  ...connectionOptions,
  'bootstrap-server': { ...connectionOptions['bootstrap-server'], aliases: ['broker-list'] },
  'command-property': { takes: 'values', describe: 'Client properties, each as name=value' },
  topic: { takes: 'value', describe: 'The topic' },
  'num-records': { takes: 'value', describe: 'The number of records' },
  'reporting-interval': { takes: 'value', describe: 'The milliseconds between progress lines; default 5000' },
  'print-metrics': { alternative: "omit it; those are the metrics of Kafka's Java client" },
};

/** Both tools call this a MB. */
export const mebibyte = 1024 * 1024;

/** Without a fallback, the option is required. */
export function positiveInteger(args: ScriptArgs, option: string, fallback?: number): number {
  return fallback === undefined || args.has(option) ? parseLong(args.required(option), `--${option}`, { min: 1 }) : fallback;
}
