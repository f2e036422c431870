/**
 * The record source of `jackdaw consume --share`: a share group, which delivers each record to one member.
 *
 * Printed records are acknowledged before the next poll. Unprinted records are released to other members when the command
 * exits.
 */
import { ShareConsumer, type AcknowledgeType, type Cluster, type ConsumedRecord, type SharedRecord } from '@jackdaw/client';
import { UsageError } from '../failure.ts';
import { filterOptions, selectionOptions } from './filter-options.ts';
import type { RecordSource } from './record-source.ts';
import { shellQuote } from '../invocation.ts';

export interface ShareArgs {
  readonly share: boolean;
  readonly reject: boolean;
  readonly release: boolean;
  readonly group?: string | undefined;
  readonly 'isolation-level'?: string | undefined;
}

export interface ShareChoice {
  readonly groupId: string;
  readonly type: AcknowledgeType;
}

/** Options that filter records. They are rejected with --share, because skipped records would be lost to the other members. */
const skippingOptions = ['partition', 'range', 'latest', ...Object.keys(filterOptions), ...Object.keys(selectionOptions)];
const positionOptions = ['offset', 'from-beginning'] as const;

/** Validates `--share` and its related options. Returns null without `--share`. */
export function shareChoiceOf(args: ShareArgs & Readonly<Record<string, unknown>>): ShareChoice | null {
  const { share, reject, release, group } = args;
  if (!share && (reject || release)) throw new UsageError(`--${reject ? 'reject' : 'release'} needs --share`);
  if (!share) return null;
  if (reject && release) throw new UsageError('--reject and --release are mutually exclusive');
  if (group === undefined) throw new UsageError('--share requires a group', 'specify it with --group');
  const isGiven = (name: string): boolean => args[name] !== undefined && args[name] !== false;
  const choice = skippingOptions.find(isGiven);
  if (choice !== undefined) {
    throw new UsageError(`--${choice} cannot be combined with --share: the group would lose the records that it filters out`);
  }
  const positionOption = positionOptions.find(isGiven);
  if (positionOption !== undefined) {
    throw new UsageError(
      `--${positionOption} cannot be combined with --share: all members share the group's position`,
      `to start a new group at the earliest offset, run \`jackdaw group config set ${shellQuote(group)} ` +
        'share.auto.offset.reset=earliest`',
    );
  }
  if (args['isolation-level'] === 'read_committed') {
    throw new UsageError(
      '--isolation-level cannot be combined with --share: it is a group config',
      `\`jackdaw group config set ${shellQuote(group)} share.isolation.level=read_committed\``,
    );
  }
  return { groupId: group, type: reject ? 'reject' : release ? 'release' : 'accept' };
}

interface ShareSetup extends ShareChoice {
  readonly topics: readonly string[];
  readonly maxMessages: number;
  readonly warn: (text: string) => void;
}

const endlessReleaseWarning =
  'released records come back to this command, and are archived or dead-lettered at the delivery limit; ' +
  'use --max-messages to stop sooner, or omit --share and --group to read without affecting the group';

/** The maximum number of acquired records waiting to be printed. */
const maxHeld = 500;

export function openShare(cluster: Cluster, { groupId, type, topics, maxMessages, warn }: ShareSetup): RecordSource {
  const consumer = new ShareConsumer(cluster, { groupId, topics, acquireMode: 'record_limit' });
  // Acquiring a record raises its delivery count, so the command never acquires more records than it will print.
  let remaining = maxMessages;
  let held: readonly SharedRecord[] = [];
  const acknowledge = async (records: readonly SharedRecord[]): Promise<void> => {
    const failures = await consumer.acknowledge(records, type);
    const [first] = failures;
    if (first !== undefined) warn(`${failures.length} record(s) may be redelivered: ${first.error.message}`);
  };
  return {
    warnings: type === 'release' && maxMessages === Infinity ? [endlessReleaseWarning] : [],
    partitions: [],
    mustPrintAll: true,
    poll: async (timeoutMs) => {
      await acknowledge(held);
      held = [];
      if (remaining > 0) held = await consumer.poll(timeoutMs, Math.min(maxHeld, remaining));
      remaining -= held.length;
      return [...held];
    },
    position: () => undefined,
    interrupt: () => consumer.interrupt(),
    close: async ({ handled, isOutputWhole }) => {
      const printed = new Set<ConsumedRecord>(isOutputWhole ? handled : []);
      await acknowledge(held.filter((record) => printed.has(record)));
      await consumer.close();
    },
  };
}
