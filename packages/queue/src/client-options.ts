/** Validates the connection options that queues and workers share, and converts them to the Kafka client's. */
import { parseBootstrap, type ClientOptions, type SaslOptions as ClientSaslOptions } from '@jackdaw/client';
import { installNodeRsCrc32c, nodeCodecs } from '@jackdaw/codecs';
import type { QueueOptions, SaslOptions } from './api.ts';
import { checkFunction, checkOptionNames, shown } from './check-arguments.ts';

export const connectionOptionNames: readonly string[] = ['brokers', 'tls', 'sasl', 'clientId'];

const mechanisms: readonly string[] = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'];
const maxClientIdLength = 1_000;

export function toClientOptions({ brokers, tls = false, sasl, clientId = 'jackdaw-queue' }: QueueOptions): ClientOptions {
  checkBrokers(brokers);
  checkTls(tls);
  if (typeof clientId !== 'string' || clientId.length > maxClientIdLength) {
    throw new TypeError(`clientId must be a string of at most ${maxClientIdLength} characters, not ${shown(clientId)}.`);
  }
  installNodeRsCrc32c();
  return {
    bootstrapServers: brokers,
    clientId,
    codecs: nodeCodecs,
    rejectsOldClusters: true,
    ...(tls !== false && { tls: tls === true ? {} : tls }),
    ...(sasl !== undefined && { sasl: toClientSasl(sasl) }),
  };
}

function checkBrokers(brokers: unknown): void {
  const list: unknown[] = Array.isArray(brokers) ? brokers : [brokers];
  if (!list.every((broker) => typeof broker === 'string')) {
    throw new TypeError(`brokers must be an address such as 'localhost:9092', or a list of them, not ${shown(brokers)}.`);
  }
  parseBootstrap(typeof brokers === 'string' ? brokers : list);
}

function checkTls(tls: unknown): void {
  if (typeof tls === 'boolean' || (typeof tls === 'object' && tls !== null)) return;
  throw new TypeError(`tls must be true, false or the options of tls.connect, not ${shown(tls)}.`);
}

function toClientSasl(sasl: SaslOptions): ClientSaslOptions {
  const given: unknown = sasl;
  // The error message omits the value, because it may be a password.
  if (typeof given !== 'object' || given === null)
    throw new TypeError('sasl must be an object with a mechanism and credentials.');
  if (!mechanisms.includes(sasl.mechanism)) {
    throw new TypeError(`sasl.mechanism is ${shown(sasl.mechanism)}. Use one of ${mechanisms.join(', ')}.`);
  }
  if (sasl.mechanism === 'OAUTHBEARER') {
    checkOptionNames(sasl, 'sasl', ['mechanism', 'token']);
    checkFunction(typeof sasl.token === 'string' ? 'a token' : sasl.token, 'sasl.token');
    return { mechanism: sasl.mechanism, token: async () => await sasl.token() };
  }
  checkOptionNames(sasl, 'sasl', ['mechanism', 'username', 'password']);
  for (const name of ['username', 'password'] as const) {
    if (typeof sasl[name] !== 'string') throw new TypeError(`sasl.${name} must be a string, not ${typeof sasl[name]}.`);
  }
  return sasl;
}
