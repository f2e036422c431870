/**
 * Test helpers: a log manager with several in-memory log directories, and a file system that crashes at a chosen call.
 */
import { ManualClock, Prng } from '@jackdaw/base';
import { uuidOf } from '@jackdaw/protocol';
import { defaultLogConfig, type LogConfig } from '../src/log-config.ts';
import type { Fs } from '../src/disk/fs.ts';
import { LogManager } from '../src/manager/log-manager.ts';
import type { LogManagerOptions, PartitionKey } from '../src/manager/log-manager-options.ts';
import type { MoveThrottle } from '../src/moves/log-move.ts';
import { startMs } from './support.ts';

export const directories = ['/one', '/two'];
const prng = new Prng(13);

export function newUuid(): string {
  return uuidOf(Uint8Array.from({ length: 16 }, () => prng.below(256)));
}

/** Like a broker, this applies the topics' `config` only after the logs have been recovered. */
export async function openSeveral(fs: Fs, options: Partial<LogManagerOptions> = {}, config: LogConfig = defaultLogConfig) {
  const manager = await LogManager.open({
    fs,
    clock: new ManualClock(0, startMs),
    directories,
    clusterId: null,
    nodeId: 1,
    defaultConfig: { ...defaultLogConfig, flushMode: config.flushMode },
    maxProducerIdExpirationMs: () => 86_400_000,
    tailCache: { maxTotalBytes: 1 << 20, maxBytesPerLog: 1 << 16 },
    processes: { self: { processId: 1, startTime: 'now', bootId: 'boot' }, isAlive: () => false },
    newUuid,
    defer: setImmediate,
    onDurable: () => {},
    onDirectoryOffline: () => {},
    ...options,
  });
  for (const log of manager.logs()) log.updateConfig(config);
  return manager;
}

export function keyOf(topicName: string): PartitionKey {
  return { topicName, topicId: newUuid(), partition: 0 };
}

/** No throttling: the move only yields to the event loop after each chunk. */
export const unthrottled: MoveThrottle = {
  throttle: () => nextTurn(),
  backOff: () => nextTurn(),
  shouldContinue: () => true,
};

export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

const changes = new Set<string | symbol>([
  'open',
  'write',
  'truncate',
  'dataSync',
  'dataSyncNow',
  'syncDirectory',
  'syncDirectoryNow',
  'makeDirectory',
  'rename',
  'moveDirectory',
  'link',
  'unlink',
  'remove',
  'removeDirectory',
]);

/** Wraps `fs` to call `die` before a mutating call if `isLast` returns true. `die` must make `fs` fail from then on. */
export function dying(fs: Fs, isLast: () => boolean, die: () => void): Fs {
  return new Proxy(fs, {
    get: (target, name) => {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]): unknown => {
        if (changes.has(name) && isLast()) die();
        return Reflect.apply(member, target, args);
      };
    },
  });
}
