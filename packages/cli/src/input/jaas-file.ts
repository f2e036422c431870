/**
 * Reads a client's login from the JAAS file that KAFKA_OPTS names, as Kafka's tools do.
 */
import { existsSync } from 'node:fs';
import { formatLoginModule, JaasError, jaasFileIn, parseJaasFile } from '@jackdaw/client/security';
import { UsageError } from '../failure.ts';
import { readTextFile } from './encoding.ts';

/** Sets `sasl.jaas.config` from the file's KafkaClient section, if the properties need a password and have none. */
export function addJaasFileLogin(properties: Map<string, string>, jvmOptions: string | undefined): void {
  const valueOf = (name: string): string => properties.get(name)?.trim().toUpperCase() ?? '';
  const needsPassword = valueOf('security.protocol').startsWith('SASL_') && /^(PLAIN$|SCRAM-)/.test(valueOf('sasl.mechanism'));
  const file = jaasFileIn(jvmOptions ?? '');
  if (file === undefined || !needsPassword || properties.has('sasl.jaas.config') || properties.has('sasl.username')) return;
  if (!existsSync(file)) throw new UsageError(`KAFKA_OPTS: file not found: ${file}`);
  try {
    const [login] = parseJaasFile(readTextFile(file)).get('KafkaClient') ?? [];
    if (login === undefined) throw new JaasError('there is no KafkaClient section');
    properties.set('sasl.jaas.config', formatLoginModule(login));
  } catch (error) {
    if (!(error instanceof JaasError)) throw error;
    throw new UsageError(`KAFKA_OPTS: ${file}: ${error.message}`, 'correct the file, or set sasl.jaas.config');
  }
}
