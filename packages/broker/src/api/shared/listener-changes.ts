/**
 * Validates dynamic changes to a listener's configs on the affected broker, which alone knows its static configuration.
 *
 * As in Kafka, certificates are test-loaded before the change is stored. Clients cannot supply file paths: a broker opens only
 * files that its static configuration names (CVE-2024-31141). Setting the same path again is allowed, because that is how Kafka
 * users trigger a reload.
 */
import { apiError, brokerKeyNamed, configResourceTypes, ConfigView, listenerKeyOf, type ApiError } from '@jackdaw/metadata';
import { expectReplacement } from '../../core/security/certificate-rules.ts';
import { isLocationKey, ListenerSettings } from '../../core/security/listener-settings.ts';
import { checkTlsSettings } from '../../core/security/tls-contexts.ts';
import { TlsSettingError, type TlsIdentity } from '../../core/security/tls-identity.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import type { AlteredResource } from './config-alterations.ts';

/**
 * The security configs that a listener reads only when it opens. Dynamic changes to them are rejected, because they would report
 * success without taking effect.
 */
const startupOnlyKeys: ReadonlySet<string> = new Set([
  'sasl.enabled.mechanisms',
  'sasl.jaas.config',
  'sasl.mechanism.inter.broker.protocol',
  'ssl.client.auth',
  'ssl.endpoint.identification.algorithm',
]);

export function checkListenerChanges(
  { config: { view, nodeId }, identityOf, clock }: Pick<BrokerServices, 'config' | 'identityOf' | 'clock'>,
  { resourceType, resourceName, configs }: AlteredResource,
): ApiError | null {
  if (resourceType !== configResourceTypes.broker) return null;
  // A removal for a broker that is down says nothing about this broker's certificates.
  if (resourceName !== '' && Number(resourceName) !== nodeId) return null;
  for (const { name, value } of configs) {
    if (value === null || brokerKeyNamed(name)?.sensitive !== true || view.references.inDynamic(value).ok) continue;
    // Omit the cause, so that a client that may alter configs cannot probe which files exist on this machine.
    const remedy =
      "its provider must be listed in config.providers in the broker's static configuration, and must have the value";
    return apiError('INVALID_REQUEST', `${name}: cannot resolve a config provider reference; ${remedy}`);
  }
  for (const { name, value } of configs) {
    const key = brokerKeyNamed(name)?.name ?? '';
    if (!startupOnlyKeys.has(key) || value === null) continue;
    const alternative = key.startsWith('sasl.') ? ', or use SCRAM users, which can be changed at run time' : '';
    const remedy = `set it in the broker's config file and restart${alternative}`;
    return apiError('INVALID_REQUEST', `${name} is read only at startup: ${remedy}`);
  }
  const ignored = configs.find(({ name, value }) => value !== null && isIgnoredTlsName(name));
  if (ignored !== undefined) {
    const remedy = 'write it in lower case, as listener.name.<listener>.ssl.<key>';
    return apiError('INVALID_REQUEST', `${ignored.name} would have no effect: ${remedy}`);
  }
  const changes = configs.flatMap(({ name, value }) => {
    const found = listenerKeyOf(name);
    return found === null ? [] : [{ name, value, ...found }];
  });
  for (const { name, value, listener, key } of changes) {
    if (!isLocationKey(key.name) || value === null || new ListenerSettings(view, listener).textByName(key.name) === value)
      continue;
    return apiError(
      'INVALID_REQUEST',
      `${name}: a broker opens only files named in its static configuration; send the PEM text instead`,
    );
  }
  const ofCertificates = new Set(changes.filter(({ key }) => key.name.startsWith('ssl.')).map(({ listener }) => listener));
  const next = ofCertificates.size === 0 ? view : changed(view, changes);
  for (const listener of ofCertificates) {
    const problem = problemOf(new ListenerSettings(next, listener), { before: identityOf(listener), nowMs: clock.wallMs() });
    if (problem !== null) return apiError('INVALID_REQUEST', problem);
  }
  return null;
}

/** A listener looks up a dynamic TLS setting only with its own prefix, in lower case. */
function isIgnoredTlsName(name: string): boolean {
  const found = listenerKeyOf(name);
  if (found === null) return name === 'ssl.enabled.protocols' || name === 'ssl.cipher.suites';
  return found.key.name.startsWith('ssl.') && (found.mechanism !== null || name !== name.toLowerCase());
}

function changed(view: ConfigView, changes: readonly { readonly name: string; readonly value: string | null }[]): ConfigView {
  const { dynamicBroker, dynamicDefault, staticBroker } = view.layers;
  const overrides = new Map(dynamicBroker);
  for (const { name, value } of changes) {
    if (value === null) overrides.delete(name);
    else overrides.set(name, value);
  }
  const next = new ConfigView(staticBroker, view.references);
  next.replaceDynamic({ dynamicBroker: overrides, dynamicDefault });
  return next;
}

function problemOf(
  settings: ListenerSettings,
  { before, nowMs }: { readonly before: TlsIdentity | null; readonly nowMs: number },
): string | null {
  try {
    const after = checkTlsSettings(settings);
    if (before !== null) expectReplacement(settings, { before, after, nowMs });
    return null;
  } catch (error) {
    if (error instanceof TlsSettingError) return `${error.key}: ${error.message}`;
    throw error;
  }
}
