/**
 * Lists every kind of file that a broker stores in a log directory. `docs/internals/stored-files.md` describes how each is
 * protected. The sweep fails on any unlisted file, so that new kinds of files cannot escape testing.
 */
import { basename } from 'node:path';

interface FileKind {
  readonly pattern: RegExp;
  /**
   * Whether the sweep's workload must produce such a file. Optional kinds are transient, or hold nothing that the broker reads.
   */
  readonly isRequired: boolean;
}

const required = (pattern: RegExp): FileKind => ({ pattern, isRequired: true });
const optional = (pattern: RegExp): FileKind => ({ pattern, isRequired: false });

export const fileKinds: ReadonlyMap<string, FileKind> = new Map([
  ['.log', required(/^\d{20}\.log$/)],
  ['.index', required(/^\d{20}\.index$/)],
  ['.timeindex', required(/^\d{20}\.timeindex$/)],
  ['.txnindex', required(/^\d{20}\.txnindex$/)],
  ['.txnindex.crc', required(/^\d{20}\.txnindex\.crc$/)],
  ['.size', optional(/^\d{20}\.size$/)],
  ['.hasaborts', optional(/^\d{20}\.hasaborts$/)],
  ['.snapshot', required(/^\d{20}\.snapshot$/)],
  ['.log.swap', required(/^\d{20}\.log\.swap$/)],
  ['.deleted', required(/^\d{20}\..+\.deleted$/)],
  ['.log.cleaned', optional(/^\d{20}\.log\.cleaned$/)],
  ['.salvage', optional(/^(\d{20}\.(\d+|synced|index|txnindex)|journal|lost)\.salvage$/)],
  ['.gap', optional(/^\d{20}\.\d+\.gap$/)],
  ['.former', optional(/^\d{20}\.\d+\.former$/)],
  ['.jackdaw-former-log', optional(/^\.jackdaw-former-log$/)],
  ['.jackdaw-first-segment', optional(/^\.jackdaw-first-segment\./)],
  ['.jackdaw-recreated', optional(/^\.jackdaw-recreated$/)],
  ['.damaged', optional(/^\d{20}\.damaged$/)],
  ['discarded-batches', optional(/^discarded-batches$/)],
  ['.tmp', optional(/\.tmp$/)],
  ['leader-epoch-checkpoint', required(/^leader-epoch-checkpoint$/)],
  ['.jackdaw-arrival-times', optional(/^\.jackdaw-arrival-times$/)],
  ['partition.metadata', required(/^partition\.metadata$/)],
  ['.jackdaw-topic-id', optional(/^\.jackdaw-topic-id\./)],
  ['recovery-point-offset-checkpoint', required(/^recovery-point-offset-checkpoint$/)],
  ['log-start-offset-checkpoint', required(/^log-start-offset-checkpoint$/)],
  ['replication-offset-checkpoint', required(/^replication-offset-checkpoint$/)],
  ['cleaner-offset-checkpoint', required(/^cleaner-offset-checkpoint$/)],
  ['.jackdaw-due-offsets', required(/^\.jackdaw-due-offsets$/)],
  ['.jackdaw-journal', required(/^\.jackdaw-journal-[01]$/)],
  ['.kafka_cleanshutdown', required(/^\.kafka_cleanshutdown$/)],
  ['meta.properties', required(/^meta\.properties$/)],
  ['last-registration.json', required(/^last-registration\.json$/)],
  ['joiner', optional(/^joiner$/)],
  ['min-level-reached', optional(/^min-level-reached$/)],
  ['.lock', optional(/^\.lock(-held)?$/)],
  ['.jackdaw-failed', optional(/^\.jackdaw-failed$/)],
]);

/** Throws if the file is of no known kind. */
export function kindOfFile(path: string): string {
  for (const [kind, { pattern }] of fileKinds) if (pattern.test(basename(path))) return kind;
  throw new Error(`${path} is a new kind of file: add it to sweep/file-kinds.ts and to docs/internals/stored-files.md`);
}
