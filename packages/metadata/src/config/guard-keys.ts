/**
 * Configs that enforce a policy through a Java plug-in: topic policies, principal builders, quota callbacks, and certificate or
 * token validators. Jackdaw cannot run plug-ins. Because the operator relies on the policy, the broker fails to start unless
 * `jackdaw.ignored.guards` lists the config. Kafka also fails to start if the class is missing.
 *
 * The Kafka 4 configs are declared in `broker-keys-accepted.ts`, the others in `foreign-keys.ts`.
 */

export interface GuardKey {
  readonly name: string;
  /** Matches values that are safe to ignore, because Jackdaw already behaves the same way. */
  readonly harmless: RegExp;
  /** Message fragments: the consequence of ignoring the config (`lost`) and the remedy. VALUE stands for the config's value. */
  readonly lost: string;
  readonly instead: string;
  /** False if the broker only warns about the key. */
  readonly preventsStartup: boolean;
}

const onlyEmpty = /^$/;
/** Matches an empty value or `Long.MAX_VALUE`, which means unlimited. */
const noQuota = /^(9223372036854775807)?$/;

const rows: readonly (readonly [name: string, harmless: RegExp, lost: string, instead: string])[] = [
  [
    'create.topic.policy.class.name',
    onlyEmpty,
    'new topics are not validated',
    'restrict topic creation with ACLs (docs/operate/security.md#acls), and set default.replication.factor and ' +
      'min.insync.replicas on the brokers',
  ],
  [
    'alter.config.policy.class.name',
    onlyEmpty,
    'config changes are not validated',
    'restrict config changes with ACLs (docs/operate/security.md#acls)',
  ],
  [
    'principal.builder.class',
    /^(org\.apache\.kafka\.common\.security\.authenticator\.DefaultKafkaPrincipalBuilder)?$/,
    'clients get different principals, and therefore different permissions',
    'map certificates to principals with ssl.principal.mapping.rules, and use SASL user names in ACLs',
  ],
  [
    'client.quota.callback.class',
    onlyEmpty,
    'its quotas are not enforced',
    'set user, client and IP quotas with `jackdaw quota set`',
  ],
  [
    'quota.producer.default',
    noQuota,
    'producers have no quota',
    'remove it, and run `jackdaw quota set produce=VALUE --client-defaults` once the cluster is running',
  ],
  [
    'quota.consumer.default',
    noQuota,
    'consumers have no quota',
    'remove it, and run `jackdaw quota set consume=VALUE --client-defaults` once the cluster is running',
  ],
  [
    'ssl.engine.factory.class',
    /^(org\.apache\.kafka\.common\.security\.ssl\.DefaultSslEngineFactory)?$/,
    'its certificate checks are not performed',
    'configure trust with ssl.keystore.*, ssl.truststore.* and ssl.client.auth',
  ],
  [
    'ssl.trustmanager.algorithm',
    /^(PKIX|SunPKIX|SunX509|X\.?509|Ibm(PKIX|X509))?$/i,
    'its certificate checks are not performed',
    'configure trust with ssl.truststore.*',
  ],
  [
    'ssl.provider',
    /^(SunJSSE|OpenJSSE|IBMJSSE2?|Conscrypt)?$/i,
    'Node.js provides TLS',
    'for FIPS, run Node.js with a FIPS-enabled OpenSSL (nodejs.org/api/crypto.html#fips-mode)',
  ],
  [
    'security.providers',
    onlyEmpty,
    'Node.js provides TLS and hashing',
    'for FIPS, run Node.js with a FIPS-enabled OpenSSL (nodejs.org/api/crypto.html#fips-mode)',
  ],
  [
    'enable.fips',
    /^(false)?$/i,
    'Node.js provides TLS and hashing',
    'for FIPS, run Node.js with a FIPS-enabled OpenSSL (nodejs.org/api/crypto.html#fips-mode)',
  ],
  [
    'sasl.oauthbearer.jwt.validator.class',
    /^(org\.apache\.kafka\.common\.security\.oauthbearer\.\w+)?$/,
    'its token checks are not performed',
    'restrict tokens with sasl.oauthbearer.expected.issuer and sasl.oauthbearer.expected.audience',
  ],
  [
    'broker.interceptor.class',
    /^(org\.apache\.kafka\.server\.interceptor\.DefaultBrokerInterceptor)?$/,
    'requests are not intercepted',
    'restrict access with ACLs (docs/operate/security.md#acls)',
  ],
  [
    'confluent.append.record.interceptor.classes',
    onlyEmpty,
    'the records that it would reject are accepted',
    'validate records in the producers, or turn on schema validation (docs/build/schema-registry.md)',
  ],
];

/**
 * Configs that cause only a warning instead of preventing startup. Kafka 4.4 ignores them too, and none of them protects access.
 */
const warningOnly: ReadonlySet<string> = new Set([
  'quota.producer.default',
  'quota.consumer.default',
  'enable.fips',
  'confluent.append.record.interceptor.classes',
]);

export const guardKeys: ReadonlyMap<string, GuardKey> = new Map(
  rows.map(([name, harmless, lost, instead]) => [
    name,
    { name, harmless, lost, instead, preventsStartup: !warningOnly.has(name) },
  ]),
);

/** Returns the policy that a broker or listener config requires but Jackdaw cannot enforce, or null. */
export function missingGuard(name: string, value: string): GuardKey | null {
  const lower = name.toLowerCase();
  const guard = guardKeys.get(lower) ?? (lower.startsWith('listener.name.') ? guardOfListener(lower) : undefined);
  return guard === undefined || guard.harmless.test(value.trim()) ? null : guard;
}

/** Matches by suffix, because the key is prefixed with a listener name and possibly a mechanism. */
function guardOfListener(name: string): GuardKey | undefined {
  return [...guardKeys.values()].find((guard) => name.endsWith(`.${guard.name}`));
}

/** The error message for a setting that cannot be enforced. */
export function guardProblem(guard: GuardKey, value: string): string {
  return `Jackdaw cannot run this Java plug-in, and without it ${guard.lost}; ${guardRemedy(guard, value)}`;
}

/** What to use instead of the setting. */
export function guardRemedy({ instead }: GuardKey, value: string): string {
  return instead.replace('VALUE', /^\d+$/.test(value.trim()) ? value.trim() : 'BYTES');
}
