/**
 * Broker keys about who may do what and how much: the authorizer, delegation tokens, and quotas. Names,
 * ranges and defaults are Kafka's where the documentation does not say otherwise.
 */

import type { ConfigKey } from './config-key.ts';
import { guardKeys } from './guard-keys.ts';
import { readKeyTable } from './key-table.ts';

const access = `
authorizer.class.name string '' - ro low
  Who decides what clients may do: StandardAuthorizer, also by Kafka's full name of it, goes by access control lists. Empty,
  everybody may do everything.
delegation.token.expiry.check.interval.ms long 3600000 >=1 ro low
  How often delegation tokens that are over are removed.
delegation.token.expiry.time.ms long 86400000 >=1 ro medium
  How long a delegation token is good for until it must be renewed.
delegation.token.max.lifetime.ms long 604800000 >=1 ro medium
  How long a delegation token can be renewed at all.
delegation.token.secret.key password null - ro medium
  What the secrets of delegation tokens are made from, the same on every node. Unset, there are no tokens.
`;

/** Kafka's authorizer has these: they are described only where they are set. */
const authorizer = `
allow.everyone.if.no.acl.found boolean false - ro low
  Whether a resource for which there is no entry at all is open to everybody.
super.users string null - ro low
  Who may do everything, whatever the lists say: principals such as User:admin, separated by semicolons.
`;

const own = `
jackdaw.ignored.guards list '' [${[...guardKeys.keys()].join(',')}] ro medium
  Keys that guard something in Kafka by Java code, which cannot run here. Without an entry here they stop the start. With one the
  broker starts, and what they guard is open: the log says so every day.
`;

/** Described only where they are set. */
const ofFeatures = `
jackdaw.mirror.allowed.urls list '' - ro medium
  The values that sasl.oauthbearer.token.endpoint.url of a mirror may have. The broker opens no other URL or file for a mirror.
  KAFKA_OPTS sets it, too, with -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=URLS.
schema.registry.max.bytes long -1 >=-1 ro low
  Limit of the estimated memory of all subjects and schemas. The last quarter is reserved for users who have less than 1/32 of it.
  -1 is 1/16 of the broker's memory.
`;

const quotas = `
controller.quota.window.num int 11 >=1 ro low
  Windows that the quota of metadata changes (controller_mutation_rate) remembers.
controller.quota.window.size.seconds int 1 >=1 ro low
  Length of each of them.
quota.window.num int 11 >=1 ro low
  Windows over which the rate of a client is averaged.
quota.window.size.seconds int 1 >=1 ro low
  Length of each of them.
`;

export const accessBrokerKeys: readonly ConfigKey[] = [access, own, quotas]
  .flatMap((text) => readKeyTable(text, { status: 'honoured' }))
  .concat(readKeyTable(authorizer + ofFeatures, { status: 'honoured', isDynamicOnly: true }));
