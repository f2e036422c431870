/**
 * Simulates a slow or hung disk in a development broker. A `dev` command writes the delay to a file, which the broker reads.
 *
 * Only the brokers that `dev` spawns are told of such a file. No config, environment variable or request can enable the delay.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Platform } from '@jackdaw/broker';
import { CommandError } from '../failure.ts';
import { stateOf } from './process-identity.ts';
import type { DevBroker } from './state-format.ts';

const rereadIntervalMs = 100;

export function diskDelayFile({ dataDir }: DevBroker): string {
  return join(dataDir, '.dev-disk-delay');
}

/** Sets the delay of a running broker's fsyncs. `Infinity` makes them hang, and 0 also releases those that are waiting. */
export function setDiskDelay(broker: DevBroker, delayMs: number): void {
  const { id } = broker;
  if (stateOf(broker.process) === 'stopped') {
    throw new CommandError('NOT_RUNNING', `broker ${id} is not running`, { hint: `start it with \`jackdaw dev start ${id}\`` });
  }
  if (!existsSync(diskDelayFile(broker))) {
    throw new CommandError('UNSUPPORTED', `broker ${id} was started by a release that cannot delay its disk`, {
      hint: `restart it with \`jackdaw dev kill ${id}\` and \`jackdaw dev start ${id}\``,
    });
  }
  writeFileSync(diskDelayFile(broker), String(delayMs));
}

/** Removes any delay. It never throws, because a full or missing directory must not keep a broker from starting or stopping. */
export function resetDiskDelay(broker: DevBroker): void {
  try {
    writeFileSync(diskDelayFile(broker), '0');
  } catch {
    // The broker reports what is wrong with its directory.
  }
}

/** Delays the asynchronous fsyncs of the logs and of the metadata database. */
export function withDiskDelay(platform: Platform, file: string): Platform {
  const { fs } = platform;
  let known = { delayMs: 0, atMs: Number.NEGATIVE_INFINITY };
  const delayMs = (): number => {
    const atMs = performance.now();
    if (atMs - known.atMs >= rereadIntervalMs) known = { delayMs: readDelayMs(file) ?? known.delayMs, atMs };
    return known.delayMs;
  };
  const wait = async (): Promise<void> => {
    const startMs = performance.now();
    const leftMs = (): number => startMs + delayMs() - performance.now();
    for (let ms = leftMs(); ms > 0; ms = leftMs()) await sleep(Math.min(ms, rereadIntervalMs));
  };
  const delayed = (sync: Promise<void>): Promise<void> => (delayMs() === 0 ? sync : sync.then(wait));
  return {
    ...platform,
    fs: {
      ...fs,
      dataSync: (handle) => delayed(fs.dataSync(handle)),
      syncDirectory: (path, turn) => delayed(fs.syncDirectory(path, turn)),
    },
    openDatabase: async (directory, ...listeners) => {
      const database = await platform.openDatabase(directory, ...listeners);
      return {
        mayHaveLostWrites: database.mayHaveLostWrites === true,
        get: (key) => database.get(key),
        entries: (from, to) => database.entries(from, to),
        write: (operations, isSynced) =>
          isSynced ? delayed(database.write(operations, true)) : database.write(operations, false),
        close: () => database.close(),
      };
    },
  };
}

/** Returns null while a command is rewriting the file. */
function readDelayMs(file: string): number | null {
  try {
    const text = readFileSync(file, 'utf8');
    return text === '' ? null : Number(text) || 0;
  } catch {
    return 0;
  }
}
