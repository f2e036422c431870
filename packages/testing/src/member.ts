/**
 * One broker of a test cluster. It can be stopped, killed and restarted with the same data and ports.
 */
import { createLogger, loadConfig, startBroker, type Broker, type BrokerServices, type Platform } from '@jackdaw/broker';
import type { ClusterBroker } from './cluster-options.ts';
import type { LogTail } from './log-tail.ts';
import { TimeSkips } from './time-skips.ts';

export type Image = ReturnType<BrokerServices['image']>;

interface MemberOptions {
  readonly id: number;
  /** The host and port of the broker's Kafka listener. */
  readonly address: string;
  readonly settings: Readonly<Record<string, string>>;
  readonly log: LogTail;
  readonly platform: Platform;
}

export class Member implements ClusterBroker {
  readonly id: number;
  readonly address: string;
  readonly log: LogTail;
  readonly #settings: Readonly<Record<string, string>>;
  readonly #platform: Platform;
  #broker: Broker | null = null;
  /** The running broker's services. They are set during startup, before it is serving. */
  #services: BrokerServices | null = null;
  #timeSkips: TimeSkips | undefined;

  constructor(options: MemberOptions) {
    this.id = options.id;
    this.address = options.address;
    this.log = options.log;
    this.#settings = options.settings;
    this.#platform = options.platform;
  }

  get broker(): Broker | null {
    return this.#broker;
  }

  /** The broker's metadata image, or null if it is not running. */
  get image(): Image | null {
    return this.#services?.image() ?? null;
  }

  /** Whether a partition of the schedule topic that this broker leads has due records that have not reached their target. */
  isDelivering(topic: string): boolean {
    const partitions = [...(this.#services?.features.schedules.stats() ?? [])];
    return partitions.some(({ topicName, lateMs }) => topicName === topic && lateMs !== 0);
  }

  skipTime(skippedMs: number): void {
    if (this.#broker !== null && this.#services !== null) (this.#timeSkips ??= new TimeSkips(this.#services)).skip(skippedMs);
  }

  async start(): Promise<void> {
    if (this.#broker !== null) return;
    const sets = Object.entries(this.#settings).map(([key, value]) => `${key}=${value}`);
    const loaded = loadConfig({ env: {}, sets });
    if (!loaded.ok) throw new Error(loaded.errors.join('\n'));
    const logger = createLogger({ nodeId: this.id, level: this.log.level, format: 'json', destination: this.log });
    try {
      this.#broker = await startBroker(loaded.config, {
        logger,
        platform: this.#platform,
        includeProcessMetrics: false,
        onAssembled: (services) => (this.#services = services),
      });
    } catch (error) {
      this.#services = null;
      throw error;
    }
    await this.#broker.whenReady;
  }

  async stop(): Promise<void> {
    await this.#letGo()?.close();
  }

  async kill(): Promise<void> {
    await this.#letGo()?.kill();
  }

  #letGo(): Broker | null {
    const broker = this.#broker;
    this.#broker = null;
    this.#services = null;
    this.#timeSkips?.stop();
    this.#timeSkips = undefined;
    return broker;
  }
}
