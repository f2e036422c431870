/**
 * The workarounds for bugs in particular client libraries. Every rule that recognizes a client belongs in this folder, and has a
 * row in the table of docs/reference/client-workarounds.md, a name that turns it off, and a test that fails without it.
 *
 * A workaround uses only responses that the protocol allows at that point, and never weakens durability, fencing or ACLs.
 */
import type { MetadataDelta } from '@jackdaw/metadata';
import { KafkajsFailover, type KafkajsFailoverOptions } from './kafkajs-failover.ts';
import { KafkajsSends, type KafkajsSendsOptions } from './kafkajs-sends.ts';
import { MetadataDelay, type MetadataDelayOptions } from './metadata-delay.ts';
import { PlatformaticFetches } from './platformatic-fetches.ts';
import { RecentlyFencedBrokers, type RecentlyFencedOptions } from './recently-fenced-brokers.ts';
import type { WorkaroundSwitches } from './switches.ts';

export class ClientWorkarounds {
  readonly switches: WorkaroundSwitches;
  readonly recentlyFenced: RecentlyFencedBrokers;
  readonly kafkajs: KafkajsFailover;
  readonly kafkajsSends: KafkajsSends;
  readonly metadataDelay: MetadataDelay;
  readonly platformatic: PlatformaticFetches;

  constructor(options: RecentlyFencedOptions & KafkajsFailoverOptions & KafkajsSendsOptions & MetadataDelayOptions) {
    this.switches = options.switches;
    this.recentlyFenced = new RecentlyFencedBrokers(options);
    this.kafkajs = new KafkajsFailover(options);
    this.kafkajsSends = new KafkajsSends(options);
    this.metadataDelay = new MetadataDelay(options);
    this.platformatic = new PlatformaticFetches(options);
  }

  /** Must not be called for the old metadata that a broker replays at startup, whose changes would be taken for recent ones. */
  onMetadata(delta: MetadataDelta): void {
    this.recentlyFenced.onMetadata(delta);
    this.kafkajs.onMetadata(delta);
  }
}
