/**
 * Bootstraps a secure cluster: generates a CA, broker certificates and an initial user, and the configs that use them.
 *
 * Keys and certificates are embedded as PEM text, so each broker needs only its own config file.
 */
import { randomBytes } from 'node:crypto';
import { issueCertificate, type IssuedCertificate } from '@jackdaw/pki';

export const firstMechanism = 'SCRAM-SHA-512';

const dayMs = 86_400_000;
const authorityDays = 3_650;
/** The longest validity that Apple's TLS clients accept. */
const certificateDays = 825;
/** Certificates are backdated by this much to allow for clock skew. */
const backdateMs = 3_600_000;

export interface FirstLogin {
  readonly username: string;
  readonly password: string;
}

export type SecurityEntries = readonly (readonly [string, string])[];

export function newAuthority(nowMs: number): IssuedCertificate {
  const dates = { notBefore: new Date(nowMs - backdateMs), notAfter: new Date(nowMs + authorityDays * dayMs) };
  return issueCertificate({ commonName: 'Jackdaw cluster authority', usage: 'authority', ...dates });
}

/** Issues a broker certificate, or a client certificate if `hosts` is empty. */
export function newCertificate(
  authority: IssuedCertificate,
  { name, hosts, nowMs }: { readonly name: string; readonly hosts: readonly string[]; readonly nowMs: number },
): IssuedCertificate {
  const dates = { notBefore: new Date(nowMs - backdateMs), notAfter: new Date(nowMs + certificateDays * dayMs) };
  return issueCertificate({ commonName: name, hosts, usage: hosts.length === 0 ? 'client' : 'both', ...dates }, authority);
}

export function newLogin(username: string): FirstLogin {
  return { username, password: randomBytes(24).toString('base64url') };
}

/** Returns the config for a broker that uses SASL_SSL for clients and mutual TLS for other brokers. */
export function brokerSecurity(authority: string, own: IssuedCertificate, login: FirstLogin): SecurityEntries {
  return [
    ['listener.security.protocol.map', 'SASL_SSL:SASL_SSL,CONTROLLER:SSL'],
    ['security.inter.broker.protocol', 'SASL_SSL'],
    ['sasl.enabled.mechanisms', firstMechanism],
    [`listener.name.sasl_ssl.${firstMechanism.toLowerCase()}.sasl.jaas.config`, jaasLine(login)],
    ['ssl.keystore.certificate.chain', own.certificate],
    ['ssl.keystore.key', own.key],
    ['ssl.truststore.certificates', authority],
  ];
}

/**
 * Returns configs that embed a key and certificate. With `authority`, the result is a complete client config. Java clients 2.7
 * to 3.0 accept an unencrypted key inline, but not from a file.
 */
export function certificateEntries(own: IssuedCertificate, authority: string | null): SecurityEntries {
  const shown: SecurityEntries = [
    ['ssl.keystore.type', 'PEM'],
    ['ssl.keystore.certificate.chain', own.certificate],
    ['ssl.keystore.key', own.key],
  ];
  if (authority === null) return shown;
  return [['security.protocol', 'SSL'], ...shown, ['ssl.truststore.type', 'PEM'], ['ssl.truststore.certificates', authority]];
}

/** Returns configs that enable the authorizer and make the given users super users. */
export function authorizerEntries(administrators: readonly string[]): SecurityEntries {
  return [
    ['authorizer.class.name', 'StandardAuthorizer'],
    ['super.users', administrators.map((name) => `User:${name}`).join(';')],
  ];
}

/** Returns client properties that work unchanged with Java clients and `--command-config`. */
export function clientProperties(bootstrapServers: string, authority: string, login: FirstLogin): SecurityEntries {
  return [['bootstrap.servers', bootstrapServers], ...clientLogin(firstMechanism, authority, login)];
}

/** Returns the SASL_SSL properties for a client that authenticates with SCRAM or PLAIN. */
export function clientLogin(mechanism: typeof firstMechanism | 'PLAIN', authority: string, login: FirstLogin): SecurityEntries {
  return [
    ['security.protocol', 'SASL_SSL'],
    ['sasl.mechanism', mechanism],
    ['sasl.jaas.config', jaasLine(login, mechanism === 'PLAIN' ? plainModule : scramModule)],
    ['ssl.truststore.type', 'PEM'],
    ['ssl.truststore.certificates', authority],
  ];
}

const scramModule = 'org.apache.kafka.common.security.scram.ScramLoginModule';
export const plainModule = 'org.apache.kafka.common.security.plain.PlainLoginModule';

function jaasLine({ username, password }: FirstLogin, module = scramModule): string {
  const quoted = (text: string): string => `"${text.replaceAll(/["\\]/g, String.raw`\$&`)}"`;
  return `${module} required username=${quoted(username)} password=${quoted(password)};`;
}
