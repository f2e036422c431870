/**
 * Holds a Metadata request until a failover has finished. kafkajs and sarama refresh their metadata as soon as a connection
 * closes, which is before the controller has fenced the dead broker, and they give up after a few attempts to reach it.
 */
import type { Timers } from '@jackdaw/base';
import type { WorkaroundName } from '@jackdaw/metadata';
import { ApiKey } from '@jackdaw/protocol';
import { waitUntil } from '../../runtime/time/wait-until.ts';
import type { LostPeers } from '../peers/lost-peers.ts';
import { isKafkajs, isSarama, type ClientTraits } from './recognition.ts';
import type { WorkaroundSwitches } from './switches.ts';

export interface MetadataDelayOptions {
  readonly timers: Timers;
  readonly lostPeers: Pick<LostPeers, 'isFencingExpected'>;
  readonly switches: WorkaroundSwitches;
}

const pollIntervalMs = 10;

export class MetadataDelay {
  readonly #options: MetadataDelayOptions;

  constructor(options: MetadataDelayOptions) {
    this.#options = options;
  }

  /** Returns a promise for which the request must wait, or null. */
  maybeDelay(connection: ClientTraits, version: number): Promise<void> | null {
    const { lostPeers, switches } = this.#options;
    const name = workaroundFor(connection, version);
    return name !== null && lostPeers.isFencingExpected && switches.tryAct(name) ? this.#waitForFencing() : null;
  }

  async #waitForFencing(): Promise<void> {
    const { lostPeers, timers } = this.#options;
    await waitUntil(timers, () => !lostPeers.isFencingExpected, { intervalMs: pollIntervalMs });
  }
}

function workaroundFor(connection: ClientTraits, version: number): WorkaroundName | null {
  if (isSarama(connection)) return 'sarama-metadata';
  return isKafkajs(connection, ApiKey.Metadata, version) ? 'kafkajs-metadata' : null;
}
