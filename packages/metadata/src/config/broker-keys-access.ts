/**
 * Broker configs for the authorizer, delegation tokens and quotas. Names, ranges and defaults match Kafka's unless the
 * description says otherwise.
 */

import { guardKeys } from './guard-keys.ts';
import { readKeyTable } from './key-table.ts';

const access = `
authorizer.class.name string '' - ro low
  Set to StandardAuthorizer, or Kafka's fully qualified class name, to enforce ACLs. If empty, all requests are allowed.
delegation.token.expiry.check.interval.ms long 3600000 >=1 ro low
  How often expired delegation tokens are removed.
delegation.token.expiry.time.ms long 86400000 >=1 ro medium
  How long a delegation token is valid before it must be renewed.
delegation.token.max.lifetime.ms long 604800000 >=1 ro medium
  Maximum lifetime of a delegation token, including renewals.
delegation.token.secret.key password null - ro medium
  Secret from which delegation token HMACs are derived. It must be the same on every node. If unset, delegation tokens are
  disabled.
`;

/**
 * In Kafka these are configs of the authorizer plug-in rather than of the broker, so DescribeConfigs lists them only if they are
 * set.
 */
const authorizer = `
allow.everyone.if.no.acl.found boolean false - ro low
  Whether every principal may access a resource that has no ACLs.
super.users string null - ro low
  Semicolon-separated principals, such as User:admin, that are allowed every operation regardless of ACLs.
`;

const custom = `
jackdaw.ignored.guards list '' [${[...guardKeys.keys()].join(',')}] ro medium
  Java plug-in configs to ignore. Jackdaw cannot run plug-ins, so a config that enforces a policy prevents startup unless it is
  listed here. The policy is then not enforced, and the broker logs a warning every day.
` as const;

/** Broker configs for mirrors and the schema registry. DescribeConfigs lists them only if they are set. */
const featureKeys = `
jackdaw.mirror.allowed.urls list '' - ro medium
  Allowed values for a mirror's sasl.oauthbearer.token.endpoint.url. The broker opens no other URL or file for a mirror. Can also
  be set with -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=URLS in KAFKA_OPTS.
schema.registry.max.bytes long -1 >=-1 cluster low
  Limit on the estimated memory of all subjects and schemas. Users who hold little may exceed it by up to an eighth.
  -1 means 1/16 of the broker's memory.
`;

const logins = `
jackdaw.anonymous.clients.allowed boolean false - ro medium
  Lets a broker that requires no login join a cluster whose brokers have all required one. It changes no listener.
`;

const audit = `
jackdaw.audit.log.enable boolean true - ro low
  Whether audit events are logged, at every log.level except silent.
jackdaw.audit.retention.ms long 31536000000 >=-1 ro low
  Retention of the audit topic. -1 means unlimited.
jackdaw.audit.topic.enable boolean false - ro medium
  Whether audit events are also written to the topic __jackdaw_audit.
`;

const quotas = `
controller.quota.window.num int 11 >=1 ro low
  Number of sample windows for the controller_mutation_rate quota.
controller.quota.window.size.seconds int 1 >=1 ro low
  Length of each sample window for the controller_mutation_rate quota.
quota.window.num int 11 >=1 ro low
  Number of sample windows over which a client's rate is averaged.
quota.window.size.seconds int 1 >=1 ro low
  Length of each sample window for client quotas.
`;

export const accessBrokerKeys = [
  ...readKeyTable([access, custom, quotas], { status: 'honoured' }),
  ...readKeyTable([authorizer, featureKeys, logins, audit], { status: 'honoured', isDynamicOnly: true }),
];
