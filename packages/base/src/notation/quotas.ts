/** The types of client quotas, and how the CLI and the console parse and format their values. */
import { formatBytes, sizeInBytes } from './quantities.ts';

export interface QuotaType {
  /** The short name on the command line. */
  readonly word: string;
  /** Kafka's config key. */
  readonly key: string;
  /** The connection rate applies only to IP addresses, and the other quotas only to users and client ids. */
  readonly isForIp: boolean;
  /** Returns null if the text is invalid. */
  readonly parse: (text: string) => number | null;
  readonly show: (value: number) => string;
  /** Completes the error message `"…" is not `. */
  readonly expected: string;
  readonly example: string;
}

const byteRate = {
  isForIp: false,
  parse: sizeInBytes,
  show: (value: number) => `${formatBytes(value)}/s`,
  expected: 'a number of bytes',
  example: '10MB',
};

const rate = {
  parse: (text: string) => decimalOf(text.replace(/\/s$/, '')),
  show: (value: number) => `${value}/s`,
  expected: 'a valid rate per second',
  example: '5',
};

export const quotaTypes: readonly QuotaType[] = [
  { word: 'produce', key: 'producer_byte_rate', ...byteRate },
  { word: 'consume', key: 'consumer_byte_rate', ...byteRate },
  {
    word: 'request',
    key: 'request_percentage',
    isForIp: false,
    parse: (text) => decimalOf(text.replace(/%$/, '')),
    show: (value) => `${value}%`,
    expected: 'a percentage',
    example: '50%',
  },
  { word: 'changes', key: 'controller_mutation_rate', isForIp: false, ...rate },
  { word: 'connections', key: 'connection_creation_rate', isForIp: true, ...rate },
];

function decimalOf(text: string): number | null {
  return /^\d+(\.\d+)?$/.test(text) ? Number(text) : null;
}
