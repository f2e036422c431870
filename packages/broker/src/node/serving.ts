/** Opens a broker to its clients once it is unfenced, its configured users exist, and its startup topics have been created. */
import type { BrokerServices } from '../api/dispatch/broker-services.ts';
import type { ClientListeners } from '../core/net/client-listeners.ts';
import type { WebCore } from '../web/api-port/web-core.ts';
import type { ConsoleCore } from '../web/console/console-core.ts';
import type { NodeEnvironment } from './environment.ts';
import type { PasswordResets } from './password-resets.ts';
import { createStartupTopics } from './startup-topics.ts';

export interface ServingOptions {
  readonly environment: NodeEnvironment;
  readonly services: BrokerServices;
  readonly listeners: ClientListeners;
  readonly console: ConsoleCore;
  readonly web: WebCore | null;
  readonly passwordResets: PasswordResets;
}

export class Serving {
  readonly #options: ServingOptions;
  #startupTopics: Promise<void> | null = null;

  constructor(options: ServingOptions) {
    this.#options = options;
  }

  onUnfenced(): void {
    const { environment, services } = this.#options;
    const { log, options } = environment;
    // The metadata is now current, so any partition directory that it does not list is a stray.
    services.replicas
      .onMetadataCurrent()
      .catch((error: unknown) => log.error(error, 'failed to quarantine stray partition directories'));
    services.configuredUsers.whenSettled(() => {
      if (options.supervision === undefined) this.#createTopicsAndServe();
      else options.supervision.onJoined(() => this.#createTopicsAndServe());
    });
  }

  #createTopicsAndServe(): void {
    const { environment, services } = this.#options;
    const { config, health, timers, log } = environment;
    const topics = config.view.string('jackdaw.create.topics');
    if (topics === null) return this.#serve();
    this.#startupTopics ??= createStartupTopics(topics, {
      create: (topic) => services.topicCreation.createAs(topic),
      isStopping: () => health.isStopping,
      timers,
      log,
    });
    void this.#startupTopics.then(() => this.#serve());
  }

  #serve(): void {
    const { environment, services, listeners, console: consoleCore, web, passwordResets } = this.#options;
    const { lifecycle } = services;
    if (lifecycle.phase !== 'active') return;
    listeners.open();
    environment.health.onServing();
    consoleCore.console?.begin();
    web?.open();
    passwordResets.start();
    services.features.audit.start();
    environment.log.info({ brokerEpoch: lifecycle.brokerEpoch }, 'unfenced: clients are served');
  }
}
