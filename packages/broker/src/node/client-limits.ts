/**
 * Creates the components that limit how much memory clients can make a broker use, sized from its configuration and memory.
 */
import type { LogManager } from '@jackdaw/log';
import type { BrokerServices } from '../api/dispatch/broker-services.ts';
import { RequestAdmission } from '../api/dispatch/request-admission.ts';
import { FetchSessions } from '../core/fetch/fetch-sessions.ts';
import { PatternScheduler } from '../runtime/time/pattern-scheduler.ts';
import { DiskReads } from '../core/fetch/disk-reads.ts';
import { ResponseMemory } from '../core/net/response-memory.ts';
import { ProducerAdmission } from '../core/transactions/producer-admission.ts';
import type { NodeEnvironment } from './environment.ts';

export function clientLimits(
  { platform, limits }: NodeEnvironment,
  image: BrokerServices['image'],
): Pick<BrokerServices, 'fetchSessions' | 'responseMemory' | 'diskReads' | 'patterns' | 'admission'> {
  const { clock, scheduler, random } = platform;
  const responseMemory = new ResponseMemory(platform, limits.ledgerOf('responseMemory'), () => limits.valueOf('batchBytes'));
  return {
    fetchSessions: new FetchSessions({ clock, random, slots: limits.ledgerOf('fetchSessions') }),
    responseMemory,
    diskReads: new DiskReads(),
    patterns: new PatternScheduler(platform, limits.ledgerOf('connections')),
    admission: new RequestAdmission({ limits, clock, scheduler, image, responseMemory }),
  };
}

export function producerAdmissionOf(
  { limits, producerMemory, platform, log }: NodeEnvironment,
  logManager: LogManager,
): ProducerAdmission {
  return new ProducerAdmission({
    limits,
    memory: producerMemory,
    clock: platform.clock,
    logs: () => logManager.logs(),
    onNearlyFull: (reason) => log.warn({ reason }, 'the memory for producer state is nearly full'),
    onRejected: (owner, reason) => log.warnRateLimited({ owner, reason }, 'a producer was rejected: its state does not fit'),
  });
}
